name: a gang that loses a node, while other jobs wait for its queue's only application slot
settings: { profile: batch, checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - { name: root, submitacl: "*", queues: [{ name: lab, maxapplications: 1 }] }
nodes:
  - { name: node, count: 3, capacity: { gpu: 8 } }
  - { name: spot, capacity: { gpu: 8 } }
faults:
  - { node: spot, at: 45m, for: 90m }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - { name: train, members: 4, disruption: gang, runTime: 4h, runTimeLimit: 6h }
  - { name: task, members: 1, at: 5m, count: 3, every: { exponential: 10m }, runTime: 1h }
