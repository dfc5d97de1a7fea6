# Every configuration key and kind of value that 47118d9 added, but for `switch`. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
mirrors:
  - name: asia
    source:
      bootstrap_servers: ["127.0.0.1:9093"]
      client:
        security.protocol: SASL_SSL
        sasl.mechanism: AWS_MSK_IAM
        sasl.aws.region: eu-west-1
        sasl.aws.sts.region: eu-central-1
        sasl.aws.access.key.id: id
        sasl.aws.secret.access.key: secret
        sasl.aws.session.token: token
        sasl.aws.role.arn: arn:aws:iam::123456789012:role/mirror
        sasl.aws.role.session.name: mirror
        sasl.aws.role.external.id: external
    topics: [orders]
    log_start_delay: 6h
    replication_factor: 3
    pipelining: on
  - name: us
    source:
      bootstrap_servers: ["127.0.0.1:9094"]
      client: {security.protocol: SASL_SSL, sasl.mechanism: AWS_MSK_IAM, sasl.aws.region: us-east-1, sasl.aws.profile: us}
    topics: [payments]
    topic_prefix: us.
    log_start_delay: 0
    pipelining: off
