name: A queue reclaims its guarantee
nodes:
  - { name: node, count: 4, capacity: { gpu: 8 } }
defaults:
  size: { gpu: 8 }
  runTime: 1h
applications:
  - { name: detect, queue: root.vision, members: 2 }
  - { name: segment, queue: root.vision, members: 2 }
  - name: transcribe
    queue: root.speech
    at: 20m
    members: 2
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - name: vision
              resources: { guaranteed: { gpu: 16 } }
            - name: speech
              resources: { guaranteed: { gpu: 16 } }
              properties: { preemption.delay: 15m }
