# Strimzi's resources that `import config` of 355acb8 converts. They must stay convertible as they are.
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnector
metadata: {name: eu-source}
spec:
  class: org.apache.kafka.connect.mirror.MirrorSourceConnector
  config:
    source.cluster.alias: eu
    source.cluster.bootstrap.servers: 127.0.0.1:9093
    target.cluster.alias: hub
    target.cluster.bootstrap.servers: 127.0.0.1:9092
    key.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    value.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    topics: orders
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnector
metadata: {name: eu-checkpoints}
spec:
  class: org.apache.kafka.connect.mirror.MirrorCheckpointConnector
  config:
    source.cluster.alias: eu
    source.cluster.bootstrap.servers: 127.0.0.1:9093
    target.cluster.alias: hub
    target.cluster.bootstrap.servers: 127.0.0.1:9092
    topics: orders
    groups: billing
    sync.group.offsets.enabled: true
