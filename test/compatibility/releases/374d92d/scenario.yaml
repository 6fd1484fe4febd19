name: a gang among jobs without limits, and a user at a limit on a full cluster
settings: { profile: batch, checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - { name: lab }
            - name: prod
              limits: [{ users: ["*"], maxresources: { gpu: 8 } }]
nodes:
  - { name: node, count: 2, capacity: { gpu: 8 } }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - { name: long, members: 1, runTime: 20h }
  - { name: limited, members: 1, queue: root.prod, at: 1m, count: 3, every: { exponential: 1m }, runTime: 3h }
  - { name: wide, members: 2, at: 7h, runTime: 1h }
  - { name: late, members: 1, at: 1170m, runTime: 3h }
