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
          - name: provided        # the queue that a pod names, if there is one
          - name: tag             # else one for its namespace, created on demand
            value: namespace
            create: true
        queues:
          - name: root
            submitacl: "*"        # all users may submit to all queues
            queues:
              - name: lab
                resources:
                  max: { vcore: 16, memory: 64Gi }
