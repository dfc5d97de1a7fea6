config:
  destination:
    bootstrap_servers: ["kafka.dest.example:9092"]
  mirrors:
    - name: asia
      source: {bootstrap_servers: ["kafka.asia.example:9092"]}
      topics: [orders, 'payments\..*']
secrets: {env: [mirrorpid]}
resources:
  requests: {cpu: 250m, memory: 128Mi}
  limits: {memory: 256Mi}
networkPolicy: {enabled: true}
