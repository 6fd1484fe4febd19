name: two gangs that each lose a node, and block each other
settings: { checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues: [{ name: lab }]
nodes:
  - { name: a1, capacity: { gpu: 8 } }
  - { name: a2, capacity: { gpu: 8 } }
  - { name: a3, capacity: { gpu: 8 } }
  - { name: b1, capacity: { gpu: 8 } }
  - { name: b2, capacity: { gpu: 8 } }
  - { name: b3, capacity: { gpu: 8 } }
faults:
  - { node: a1, at: 45m }
  - { node: b1, at: 45m }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - { name: first, members: 3, disruption: member, runTime: 2h }
  - { name: second, members: 3, disruption: member, at: 1m, runTime: 2h }
  - { name: task, members: 1, at: 8h, count: 3, every: { exponential: 10m }, runTime: 1h }
