# Every configuration key and kind of value that 152a72f added. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: "ssl://127.0.0.1:9092, 127.0.0.1:9091"
  tls: {ca_file: ca.pem, min_version: TLSv1.3, lend_certificate: Yes}
limits: {merge_memory_max: 1.5GiB}
log: {level: WARNING, format: Json}
state: {topic: __mirrorpid_state}
merges:
  - name: eu
    source_id: eu
    source: {bootstrap_servers: ["PLAINTEXT://127.0.0.1:9093"]}
    topics: [orders]
    batches: JOIN
    chained: Skip
    memory_max: 64Mi
    rate_max: 10 MB/s
    start: 2026/12/01
  - {name: us, source: {bootstrap_servers: ["127.0.0.1:9094"]}, topics: [orders], start: "2026-12-01 08:00 +01:00"}
mirrors:
  - {name: a, source: {bootstrap_servers: ["127.0.0.1:9097"]}, topics: [a], hold_offsets: 5min}
  - {name: b, source: {bootstrap_servers: ["127.0.0.1:9098"]}, topics: [b], hold_offsets: 1h30m}
