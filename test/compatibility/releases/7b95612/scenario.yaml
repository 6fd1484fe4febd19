name: a gang that replaces a lost trainer at the cost of its surplus workers
settings: { checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues: [{ name: lab }]
nodes:
  - { name: a, count: 5, capacity: { gpu: 8 } }
faults:
  - { node: a-1, at: 45m, for: 5h }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - name: elastic
    disruption: member
    runTime: 2h
    groups:
      - { name: trainer, members: 1 }
      - { name: worker, members: 8, minMember: 2, size: { gpu: 4 } }
  - { name: wide, members: 5, at: 8h, runTime: 1h }
  - { name: pair, members: 2, at: 8h30m, runTime: 1h }
  - { name: task, members: 1, at: 9h, count: 3, every: { exponential: 10m }, runTime: 1h }
