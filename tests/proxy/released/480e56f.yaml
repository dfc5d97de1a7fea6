# Every configuration key that 480e56f added. This file must stay valid as it is, and with `key_password_file` in place
# of `key_password`.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
  tls:
    cert_file: own.pem
    key_file: own.encrypted.key
    key_password: secret
    min_version: 1.3
    ciphers: [TLS_AES_256_GCM_SHA384]
    lend_certificate: true
state: off
sources:
  - name: eu
    cluster_id: MkU3OEVBNTcwNTJENDM2Qg
    listen: 127.0.0.1:19092
    nodes: {advertise: localhost, first_port: 19100, count: 3}
    tls:
      cert_file: own.pem
      key_file: own.encrypted.key
      key_password: secret
      min_version: 1.2
      ciphers: [TLS_AES_256_GCM_SHA384, ECDHE-ECDSA-AES256-GCM-SHA384]
    allow_clients: [127.0.0.0/8, "::1"]
    deny_apis: [DeleteTopics]
    connections_max: 100
    proxy_protocol: {accept_from: [127.0.0.2], send: v2}
    destination_certificate: {cert_file: own.pem, key_file: own.encrypted.key, key_password: secret}
mirrors:
  - name: asia
    source:
      bootstrap_servers: ["127.0.0.1:9093"]
      client: {security.protocol: SASL_PLAINTEXT, sasl.mechanism: SCRAM-SHA-512, sasl.username: u, sasl.password: p}
    topics: [orders, 'payments\..*']
    exclude: ['payments\.test']
    groups: ['.*']
    topic_prefix: asia.
    group: mirrorpid-asia
    rate_max: 200MiB
    memory_max: 64MiB
    session_timeout: 10s
limits:
  idle_timeout: 15m
  tcp_user_timeout: 5m
  connections_max: 200
  connections_per_address_max: 50
  memory_max: 512MiB
