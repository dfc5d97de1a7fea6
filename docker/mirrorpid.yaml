# The configuration of compose.yaml's mirrorpid.
version: 1
destination:
  bootstrap_servers: ["destination:9092"]
state:
  replication_factor: 1  # there is one broker

# The merges bring `orders` of both clusters into `all-orders`. A source id can be any unique name. These are the
# cluster ids, which share a region, so the producers of one source get salts.
merges:
  - name: eu-merge
    source_id: 4L6g3nShT-eMCtK--X86sw
    source: {bootstrap_servers: ["eu:9092"]}
    topics: [orders]
    into: all-orders
  - name: us-merge
    source_id: 5L6g3nShT-eMCtK--X86sw
    source: {bootstrap_servers: ["us:9092"]}
    topics: [orders]
    into: all-orders

# The mirrors copy `orders` of both to `eu.orders` and `us.orders`.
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
