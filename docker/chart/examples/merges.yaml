config:
  destination:
    bootstrap_servers: ["kafka.dest.example:9092"]
    cluster_id: q1Sh-9_ISia_zwGINzRvyQ  # what `mirrorpid check --connect` prints for the destination
  merges:
    - name: eu
      source_id: eu
      source: {bootstrap_servers: ["kafka.eu.example:9092"]}
      topics: [orders]
      into: all-orders
    - name: us
      source_id: us
      source: {bootstrap_servers: ["kafka.us.example:9092"]}
      topics: [orders]
      into: all-orders
secrets: {env: [mirrorpid]}
resources:
  requests: {cpu: 250m, memory: 128Mi}
  limits: {memory: 384Mi}
networkPolicy: {enabled: true}
