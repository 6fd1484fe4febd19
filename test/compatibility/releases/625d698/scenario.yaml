name: a guarantee of GPUs covers the launcher of a workload, but no other CPU job
settings: { checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - { name: lab, resources: { guaranteed: { gpu: 4 } } }
            - { name: prod, resources: { guaranteed: { gpu: 4 } } }
nodes:
  - { name: n, count: 1, capacity: { gpu: 8, vcore: 32 } }
defaults: { queue: root.lab, runTime: 4h }
applications:
  - { name: convert, members: 1, size: { vcore: 12 } }
  - { name: workers, members: 2, at: 1m, size: { gpu: 2, vcore: 4 }, tags: { ganger/workload: train } }
  - { name: launcher, members: 1, at: 2m, size: { vcore: 12 }, tags: { ganger/workload: train } }
  - { name: urgent, members: 1, at: 90m, queue: root.prod, runTime: 1h, size: { gpu: 1, vcore: 8 } }
  - { name: task, members: 1, at: 5h, count: 3, every: { exponential: 5m }, queue: root.prod, size: { gpu: 4 } }
