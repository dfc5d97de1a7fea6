# An example to begin with. It works nowhere as it is: put the names of your machines here, keep `merges`, `sources` or
# both, then run
#   mirrorpid check --connect --config FILE

version: 1

# The cluster that is written to.
destination:
  bootstrap_servers: [kafka-1.dest.example:9092, kafka-2.dest.example:9092]
  cluster_id: q1Sh-9_ISia_zwGINzRvyQ  # what kafka-cluster.sh cluster-id prints for this cluster

# A cluster that mirrorpid itself copies from.
merges:
  - name: us-east
    source_id: us-east  # unique among all sources of the destination
    source: {bootstrap_servers: [kafka-1.us-east.example:9092]}
    topics: [orders]
    into: all-orders
    batches: join  # joined small batches carry one ID for the source instead of each producer's

# A cluster that another tool copies from. That tool connects to `listen` instead of to the destination.
sources:
  - name: eu-west
    cluster_id: MkU3OEVBNTcwNTJENDM2Qg  # what kafka-cluster.sh cluster-id prints for this source
    listen: 0.0.0.0:19092
    # Node N of the destination has the port first_port + N here. The copying tool reaches this machine as `advertise`.
    nodes: {advertise: mirrorpid.example, first_port: 19100, count: 10}
