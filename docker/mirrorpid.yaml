# The configuration of compose.yaml's mirrorpid.
version: 1
destination:
  bootstrap_servers: ["destination:9092"]
state:
  replication_factor: 1  # there is one broker

# The proxy: each cluster's `merge` connects to that cluster's listener. The two ids share a region, so the producers of
# `us` get salts.
sources:
  - name: eu
    cluster_id: 4L6g3nShT-eMCtK--X86sw  # CLUSTER_ID of the service `eu`
    listen: 0.0.0.0:19092
    nodes: {advertise: mirrorpid, first_port: 19100, count: 10}
  - name: us
    cluster_id: 5L6g3nShT-eMCtK--X86sw  # CLUSTER_ID of the service `us`
    listen: 0.0.0.0:19093
    nodes: {advertise: mirrorpid, first_port: 19200, count: 10}

# The mirror: copies `orders` of both to `eu.orders` and `us.orders`.
mirrors:
  - name: eu
    source: {bootstrap_servers: ["eu:9092"]}
    topics: [orders]
    topic_prefix: eu.
  - name: us
    source: {bootstrap_servers: ["us:9092"]}
    topics: [orders]
    topic_prefix: us.

# The status page, and what Prometheus reads.
admin:
  listen: 0.0.0.0:9464
