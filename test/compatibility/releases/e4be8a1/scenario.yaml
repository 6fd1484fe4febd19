name: a reclaim that takes a queue below its guarantee
settings: { profile: batch, checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - { name: lab, resources: { guaranteed: { gpu: 9 } } }
            - name: prod
              resources: { guaranteed: { gpu: 15 } }
              limits: [{ users: ["*"], maxresources: { gpu: 8 } }]
nodes:
  - { name: node, count: 3, capacity: { gpu: 8 } }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - { name: old, members: 1, runTime: 3h }
  - { name: young, members: 2, at: 50m, runTime: 1h }
  - { name: owner, members: 1, queue: root.prod, at: 51m, count: 3, every: { exponential: 1m }, runTime: 10m }
