# Every configuration key of a1aca34. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
  tls: {ca_file: ca.pem, cert_file: own.pem, key_file: own.key, server_name: localhost}
  client: {security.protocol: SSL}
  hidden_apis: [80, 81]
state: {topic: __mirror_state, partitions: 50, replication_factor: 3, write_timeout: 10s, producer_id_expiration: 24h}
sources:
  - name: eu
    cluster_id: MkU3OEVBNTcwNTJENDM2Qg
    listen: 127.0.0.1:19092
    nodes: {advertise: localhost, first_port: 19100, first_node_id: 1, count: 3}
    tls: {cert_file: own.pem, key_file: own.key, client_ca_file: ca.pem, server_names: [localhost]}
  - name: ${RELEASED_SOURCE_NAME:-us}
    cluster_id: lkc-7xz9q
    region: 0x2a
    listen: 127.0.0.1:19093
    nodes:
      map:
        1: localhost:19301
        2: {advertise: "localhost:443", listen_port: 19302}
    tls: {cert_file: own.pem, key_file: own.key, client_ca_file: ca.pem}
admin: {listen: "127.0.0.1:9190"}
log: {level: trace, format: json}
limits: {frame_size_max: 100MiB, in_flight_max: 256, drain_timeout: 30s, connect_timeout: 5s, threads: 0}
