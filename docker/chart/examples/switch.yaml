config:
  destination:
    bootstrap_servers: ["kafka-a.example:9092"]
    cluster_id: q1Sh-9_ISia_zwGINzRvyQ  # what `mirrorpid check --connect` prints for the destination
  state: off
  switch:
    peer: {bootstrap_servers: ["kafka-b.example:9092"]}
  sources:
    - name: apps
      listen: 0.0.0.0:19092
      nodes: {first_port: 19100, count: 6}
replicas: 3
