name: a gang that loses a node beside a backlog, and one that waits for an application slot
settings: { profile: batch, checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - { name: lab, maxapplications: 2 }
            - { name: backlog }
nodes:
  - { name: node, count: 3, capacity: { gpu: 8 } }
  - { name: spot, capacity: { gpu: 8 } }
faults:
  - { node: spot, at: 90m, for: 2m }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - { name: train, members: 4, disruption: gang, runTime: 4h, runTimeLimit: 6h }
  - { name: wide, members: 3, at: 10m, runTime: 1h }
  - { name: long, members: 1, at: 1h, count: 2, runTime: 9h }
  - { name: task, queue: root.backlog, members: 1, at: 20m, count: 3, every: { exponential: 10m }, runTime: 2h }
