# Changes apply at once; an invalid file is ignored. Check it with: npx ganger validate queues.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: yunikorn-configs
  namespace: ganger
data:
  queues.yaml: |
    partitions:
      - name: default
        nodesortpolicy:           # fill nodes, so that whole ones stay free for large pods
          type: binpacking
          resourceweights: { nvidia.com/gpu: 10, vcore: 1, memory: 1 }
        placementrules:
          - name: provided        # the queue that a pod names, if its namespace may use it
          - name: tag             # else one for its namespace, created on demand
            value: namespace
            create: true
        queues:
          - name: root
            submitacl: "*"        # all users may submit
            properties:
              submit.namespaces: $own          # but each namespace only to its own queue
              preemption.maxgraceperiod: 10m   # caps the grace periods of victims, and holds
            childtemplate:
              properties: { priority.policy: fence }   # priorities count only within a queue
            queues:
              - name: lab
                properties:
                  submit.namespaces: default, lab
                  priority.policy: fence
                resources:
                  max: { vcore: 16, memory: 64Gi }
