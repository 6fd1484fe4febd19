name: A quota keeps nodes idle
nodes:
  - { name: node, count: 4, capacity: { gpu: 8 } }
defaults:
  queue: root.vision
  size: { gpu: 8 }
  runTime: 1h
applications:
  - { name: detect, members: 2 }
  - { name: segment, at: 10m, members: 2 }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - name: vision
              resources: { max: { gpu: 16 } }
            - name: speech
              resources: { max: { gpu: 16 } }
