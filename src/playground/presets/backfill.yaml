name: A short job passes a reservation
nodes:
  - { name: node, count: 4, capacity: { gpu: 8 } }
defaults:
  size: { gpu: 8 }
applications:
  - name: first
    members: 2
    runTime: 1h
    runTimeLimit: 1h
  - name: wide
    at: 5m
    members: 4
    runTime: 30m
    runTimeLimit: 30m
  - name: short
    at: 15m
    members: 1
    runTime: 20m
    runTimeLimit: 30m
  - name: cautious
    at: 20m
    members: 1
    runTime: 20m
    # The scheduler knows only this limit.
    runTimeLimit: 4h
