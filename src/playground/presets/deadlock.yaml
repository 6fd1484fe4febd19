name: Two gangs block each other
settings:
  profile: classic
  # Without a gate, members are placed one by one.
  startGate: "off"
nodes:
  - { name: node, count: 4, capacity: { gpu: 8 } }
defaults:
  size: { gpu: 8 }
  runTime: 20m
  placeholderTimeout: 15m
applications:
  - { name: speech, queue: root.speech, members: 3 }
  - { name: vision, queue: root.vision, members: 3 }
