# A launcher and three workers that start together, and are preempted together.
# The operator sets the pods' schedulerName.
apiVersion: kubeflow.org/v2beta1
kind: MPIJob
metadata:
  name: solve
spec:
  mpiReplicaSpecs:
    Launcher:
      replicas: 1
      template:
        metadata:
          labels: { yunikorn.apache.org/queue: root.lab }
        spec:
          containers:
            - name: launcher
              image: registry.example.com/solver
              command: [mpirun, -n, "3", solve]
              resources:
                requests: { cpu: "1" }
    Worker:
      replicas: 3
      template:
        metadata:
          labels: { yunikorn.apache.org/queue: root.lab }
        spec:
          containers:
            - name: worker
              image: registry.example.com/solver
              resources:
                requests: { cpu: "1" }
