# Two Jobs of two pods that start as one gang, restart together if a pod fails, and are preempted together.
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata:
  name: train
spec:
  failurePolicy: { maxRestarts: 10 }
  replicatedJobs:
    - name: slice
      replicas: 2
      template:
        spec:
          parallelism: 2
          completions: 2
          backoffLimit: 0
          template:
            metadata:
              labels:
                yunikorn.apache.org/app-id: train # joins the Jobs; unique in the namespace
                yunikorn.apache.org/queue: root.lab
              annotations:
                yunikorn.apache.org/task-group-name: workers
                yunikorn.apache.org/task-groups: |
                  [{"name": "workers", "minMember": 4, "minResource": {"cpu": "1"}}]
                yunikorn.apache.org/schedulingPolicyParameters: gangSchedulingStyle=Hard
            spec:
              schedulerName: ganger
              restartPolicy: Never
              containers:
                - name: worker
                  image: busybox:1.37
                  command: [sleep, "3600"]
                  resources:
                    requests: { cpu: "1" }
