name: a quota that is reached while the cluster is full
settings: { profile: batch, checkpointInterval: 10m }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - { name: lab, resources: { max: { gpu: 8 } } }
            - { name: prod, resources: { guaranteed: { gpu: 8 } } }
nodes:
  - { name: node, count: 4, capacity: { gpu: 4 } }
defaults: { queue: root.lab, size: { gpu: 4 } }
applications:
  - { name: train, members: 2, queue: root.prod, runTime: 2.5h }
  - { name: sweep, members: 1, count: 4, every: { exponential: 5m }, runTime: 0.75h, runTimeLimit: 1.5h }
