# Every key of `switch` in 47118d9, where it cannot stand beside `mirrors`. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
state: off
switch:
  peer:
    bootstrap_servers: ["127.0.0.1:9093"]
    hidden_apis: [71]
    tls: {ca_file: ca.pem, cert_file: own.pem, key_file: own.key, lend_certificate: true}
    client_file: client.properties
    client: {security.protocol: SSL}
  topics: [orders, 'payments\..*']
  exclude: ['payments\.test']
  rate_max: 10MB
  memory_max: 64MiB
  session_timeout: 10s
  follow_log_start: on
  log_start_delay: 30d
  replication_factor: 3
  seeding: auto
  pipelining: off
  acls: true
  quotas: true
sources:
  - name: apps  # without a cluster_id
    listen: 127.0.0.1:19092
    nodes: {advertise: 127.0.0.1, first_port: 19100, count: 10}
