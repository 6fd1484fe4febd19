name: Enough nodes, but not in one rack
nodes:
  - name: node
    count: 6
    capacity: { gpu: 8 }
    domains: { rack: 3 }
defaults:
  queue: root.lab
  size: { gpu: 8 }
  runTime: 1h
applications:
  - name: serve
    members: 2
    topology: { preferred: rack }
  - name: tune
    members: 2
    topology: { preferred: rack }
  - name: train
    at: 10m
    members: 2
    topology: { required: rack }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - name: lab
