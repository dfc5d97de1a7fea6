# Every configuration key and kind of value that 783954a added, but for `switch`. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
  logins: logins
sources:
  - name: passwords
    cluster_id: Sy8gAxHabo7Xuay95MhsGQ
    listen: 127.0.0.1:19092
    nodes: {advertise: 127.0.0.1, first_port: 19100, count: 10}
    tls: {cert_file: own.pem, key_file: own.key, key_password: secret}
    identify: {passwords: [logins, passwords]}
  - name: subjects
    cluster_id: S1sL9sqfh8y61eN88v_x9A
    listen: 127.0.0.1:19093
    nodes: {advertise: 127.0.0.1, first_port: 19200, count: 10}
    tls: {cert_file: own.pem, key_file: own.key, key_password: secret, client_ca_file: ca.pem}
    identify:
      subjects: {"CN=billing,O=Acme": billing}
  - name: everyone
    cluster_id: S2KTeZuAl2Z-sN1KUHlbbw
    listen: 127.0.0.1:19094
    nodes: {advertise: 127.0.0.1, first_port: 19300, count: 10}
    allow_clients: [127.0.0.1/32]
    identify: {everyone: billing}
merges:
  - name: eu
    source: {bootstrap_servers: ["127.0.0.1:9093"]}
    topics: [orders]
    into: "eu.{topic}"
    batches: join
    origin_header: origin
    pipelining: on
  - {name: us, source: {bootstrap_servers: ["127.0.0.1:9094"]}, topics: [orders], batches: keep, pipelining: off}
mirrors:
  - {name: a, source: {bootstrap_servers: ["127.0.0.1:9097"]}, topics: [a], hold_offsets: on}
  - {name: b, source: {bootstrap_servers: ["127.0.0.1:9098"]}, topics: [b], hold_offsets: off}
