# Every configuration key and kind of value that 9017bb2 added, except those of `switch`. This file must stay valid as
# it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
sources:
  - name: asia
    cluster_id: asia  # a name, without a region
    listen: 127.0.0.1:19092
    nodes: {advertise: 127.0.0.1, first_port: 19100, count: 10}
merges:
  - name: eu
    source: {bootstrap_servers: ["127.0.0.1:9093"]}
    topics: [orders, 'users\..*']
    paused: ['users\.test']
    accept: [shared_keys, shared_registry]
mirrors:
  - name: us
    source: {bootstrap_servers: ["127.0.0.1:9094"]}
    topics: [payments]
    groups: []
    linger: 50ms
    accept: [open_copy, may_skip]
