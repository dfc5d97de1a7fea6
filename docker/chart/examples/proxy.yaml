config:
  destination:
    bootstrap_servers: ["kafka.dest.example:9092"]
    cluster_id: q1Sh-9_ISia_zwGINzRvyQ  # what `mirrorpid check --connect` prints for the destination
  sources:
    - name: eu-west
      cluster_id: MkU3OEVBNTcwNTJENDM2Qg  # what kafka-cluster.sh cluster-id prints for this source
      listen: 0.0.0.0:19092
      nodes: {first_port: 19100, count: 6}
    - name: us-east
      cluster_id: 5L6g3nShT-eMCtK--X86sw
      listen: 0.0.0.0:19093
      nodes: {first_port: 19200, count: 6}
secrets: {env: [mirrorpid]}
networkPolicy: {enabled: true, clientNamespaces: [mirror-tools]}
