# Every configuration key and kind of value that 355acb8 added. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
sources:
  - name: asia
    cluster_id: 4L6g3nShT-eMCtK--X86sw
    batches: rebuild
    listen: 127.0.0.1:19092
    nodes: {advertise: 127.0.0.1, first_port: 19100, count: 10}
  - name: us
    cluster_id: MkU3OEVBNTcwNTJENDM2Qg
    batches: keep
    listen: 127.0.0.1:19093
    nodes: {advertise: 127.0.0.1, first_port: 19200, count: 10}
merges:
  - name: eu
    source: {bootstrap_servers: ["127.0.0.1:9093"]}
    topics: [orders]
    into: "eu.{topic}"
    groups: [audit, 'billing-.*']
