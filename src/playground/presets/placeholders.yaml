name: Placeholders hold nodes for a gang
settings:
  profile: classic
  startGate: "off"
  backOff: 5m
nodes:
  - { name: node, count: 3, capacity: { gpu: 8 } }
defaults:
  size: { gpu: 8 }
applications:
  - { name: notebook, members: 1, runTime: 8m }
  - name: train
    at: 1m
    members: 3
    runTime: 10m
    # After this, the gang gives up its placeholders.
    placeholderTimeout: 5m
