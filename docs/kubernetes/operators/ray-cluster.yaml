# A head and three workers that start together. KubeRay sets the pods' schedulerName.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: ray
  labels:
    ray.io/gang-scheduling-enabled: "true"
    yunikorn.apache.org/app-id: ray # for --batch-scheduler=yunikorn; unique in the namespace
spec:
  headGroupSpec:
    template:
      metadata:
        labels: { yunikorn.apache.org/queue: root.lab }
      spec:
        containers:
          - name: ray
            image: rayproject/ray:2.52.0
            resources:
              requests: { cpu: "1", memory: 2Gi }
  workerGroupSpecs:
    - groupName: pool
      replicas: 3
      minReplicas: 3
      maxReplicas: 8
      template:
        metadata:
          labels: { yunikorn.apache.org/queue: root.lab }
        spec:
          containers:
            - name: ray
              image: rayproject/ray:2.52.0
              resources:
                requests: { cpu: "1", memory: 2Gi }
