# Each Secret under `secrets.files` becomes a folder, with a key NAME.properties for each user:
#   kubectl create secret generic logins-a --from-file=billing.properties --from-file=shop.properties
secrets:
  files: [logins-a, logins-b]
config:
  destination:
    bootstrap_servers: ["kafka-a.example:9092"]
    cluster_id: q1Sh-9_ISia_zwGINzRvyQ  # what `mirrorpid check --connect` prints for the destination
    logins: /etc/mirrorpid-secrets/logins-a
  state: off
  switch:
    peer:
      bootstrap_servers: ["kafka-b.example:9092"]
      logins: /etc/mirrorpid-secrets/logins-b
  sources:
    - name: apps
      listen: 0.0.0.0:19092
      nodes: {first_port: 19100, count: 6}
      identify:
        passwords: [/etc/mirrorpid-secrets/logins-a]
