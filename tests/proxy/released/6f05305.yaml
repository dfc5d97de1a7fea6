# Every configuration key and kind of value that 6f05305 added, but for `switch`. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
merges:
  - name: eu
    source:
      bootstrap_servers: ["127.0.0.1:9093"]
      client_file: client.properties
      client: {security.protocol: PLAINTEXT}
    topics: [orders, 'payments\..*']
    exclude: ['payments\.test']
    into: all-orders
    partitions: 3
    start: earliest
    chained: auto
    region: 42
    group: merge-eu
    rate_max: 10MB
    memory_max: 64MiB
    session_timeout: 10s
    replication_factor: 3
  - name: us
    source: {bootstrap_servers: ["127.0.0.1:9094"]}
    topics: [orders]
    start: latest
    chained: skip
    listener:
      bootstrap_servers: ["127.0.0.1:19092"]
      client_file: client.properties
      client: {security.protocol: PLAINTEXT}
  - name: asia
    source: {bootstrap_servers: ["127.0.0.1:9095"]}
    topics: [orders]
    start: 2024-12-01T08:00:00+01:00
    chained: copy
  - name: africa
    source:
      bootstrap_servers: ["127.0.0.1:9096"]
      client_file: fips.properties
    topics: [orders]
    start: 2024-12-01
mirrors:
  - {name: a, source: {bootstrap_servers: ["127.0.0.1:9097"]}, topics: [a], start: earliest, backfill: auto}
  - {name: b, source: {bootstrap_servers: ["127.0.0.1:9098"]}, topics: [b], start: latest, backfill: always}
  - {name: c, source: {bootstrap_servers: ["127.0.0.1:9099"]}, topics: [c], start: 2024-12-01, backfill: never}
