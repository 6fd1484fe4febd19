# Two replicas, each a gang of a leader and two workers. The workers are created once their leader is ready.
# A replica restarts whole by default, and is therefore preempted whole.
apiVersion: leaderworkerset.x-k8s.io/v1
kind: LeaderWorkerSet
metadata:
  name: serve
spec:
  replicas: 2
  startupPolicy: LeaderReady
  leaderWorkerTemplate:
    size: 3
    workerTemplate:
      metadata:
        labels: { yunikorn.apache.org/queue: root.lab }
      spec:
        schedulerName: ganger
        containers:
          - name: server
            image: busybox:1.37
            command: [sleep, infinity]
            resources:
              requests: { cpu: "1" }
