name: two teams            # optional; the first line of the summary
settings:                  # optional, each key too
  profile: modern
  startGate: fit
  seed: 7
  confirmDelay: [1s, 5s]   # a time, or the least and the greatest
  createDelay: 2s
  backOff: [5m, 15m]
  maxAttempts: 20
  placeholderTimeout: 10m
queues:                    # a whole queues.yaml
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - name: research
              properties: { application.sort.policy: fifo }
              resources: { max: { gpu: 12 } }
            - name: batch
nodes:
  - { name: gpu, count: 2, capacity: { gpu: 8, vcore: 64, memory: 512Gi } }
  - { name: cpu, capacity: { vcore: 32, memory: 128Gi } }
resource: gpu              # what the summary counts
defaults:                  # for every application that does not say otherwise
  queue: root.research
  user: alice
  runTime: 2h
  size: { gpu: 1, vcore: 4, memory: 32Gi }
applications:
  - { name: train, members: 8, count: 3, every: 10m }   # train-1, train-2, train-3
  - { name: probe, members: 1, at: 5m, runTime: 90s }
  - name: sweep
    queue: root.batch
    gang: false            # no placeholders: members are placed as room comes
    members: 4
    at: 30m
    size: { vcore: 2, memory: 4Gi }
  - name: mixed
    style: Soft
    placeholderTimeout: 5m
    groups:
      - { name: driver, members: 1, size: { vcore: 500m, memory: 1Gi } }
      - { name: worker, members: 6, runTime: 1h }
