name: a gang that loses a node soon after its start, beside a waiting gang and a backlog
settings: { profile: batch, checkpointInterval: 1h }
nodes:
  - { name: node, count: 3, capacity: { gpu: 8 } }
  - { name: spot, capacity: { gpu: 8 } }
faults:
  - { node: spot, at: 8m, for: 2m }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - { name: train, members: 4, disruption: gang, runTime: 4h, runTimeLimit: 6h }
  - { name: wide, members: 3, at: 1m, runTime: 1h, runTimeLimit: 2h }
  - { name: task, queue: root.backlog, members: 1, at: 5m, count: 3, every: { exponential: 10m }, runTime: 2h }
