partitions:
  - name: default
    placementrules: [{ name: tag, value: namespace, create: true }]
    queues:
      - name: root
        submitacl: "*"
        properties: { submit.namespaces: $own, preemption.maxgraceperiod: 10m }
        childtemplate:
          properties: { priority.policy: fence }
