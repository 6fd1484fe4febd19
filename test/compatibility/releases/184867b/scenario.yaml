name: a gang that reserves quota behind a long job, and users with numeric and bracketed names
settings: { profile: batch, checkpointInterval: 1h }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          queues:
            - { name: lab, submitacl: "1001,builder[bot]", resources: { max: { gpu: 16 } } }
nodes:
  - { name: node, count: 3, capacity: { gpu: 8 } }
defaults: { queue: root.lab, size: { gpu: 8 } }
applications:
  - { name: long, user: "1001", members: 1, runTime: 40h }
  - { name: wide, user: "1001", members: 2, at: 1h, runTime: 1h }
  - { name: build, user: "builder[bot]", members: 1, at: 20h, count: 3, every: { exponential: 1h }, runTime: 30h }
