# Every configuration key and kind of value that a1d5cd7 added. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
  client_file: client.properties
mirrors:
  - name: asia
    source: {bootstrap_servers: ["127.0.0.1:9093"], client_file: client.properties}
    topics: [orders]
    rate_max: 10MB
    follow_log_start: on
    seeding: auto
    acls: true
    quotas: true
  - name: us
    source: {bootstrap_servers: ["127.0.0.1:9094"]}
    topics: [payments]
    topic_prefix: us.
    follow_log_start: off
    seeding: always
    acls: false
    quotas: false
  - name: eu
    source: {bootstrap_servers: ["127.0.0.1:9095"]}
    topics: [invoices]
    topic_prefix: eu.
    seeding: never
limits:
  idle_timeout: 1d
