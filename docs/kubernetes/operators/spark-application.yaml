# A driver that starts only when its three executors fit too.
apiVersion: sparkoperator.k8s.io/v1beta2
kind: SparkApplication
metadata:
  name: pi
spec:
  type: Scala
  mode: cluster
  sparkVersion: 4.1.2
  image: spark:4.1.2
  mainClass: org.apache.spark.examples.SparkPi
  mainApplicationFile: local:///opt/spark/examples/jars/spark-examples.jar
  batchScheduler: yunikorn
  sparkConf:
    spark.kubernetes.scheduler.name: yunikorn # needed only without the operator's webhook
  driver:
    cores: 1
    memory: 1g
    serviceAccount: spark # must be allowed to create pods
    labels: { yunikorn.apache.org/queue: root.lab }
  executor:
    instances: 3
    cores: 1
    memory: 1g
    labels: { yunikorn.apache.org/queue: root.lab }
