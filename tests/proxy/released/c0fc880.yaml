# Every configuration key and kind of value that c0fc880 added. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
sources:
  - name: asia
    cluster_id: 4L6g3nShT-eMCtK--X86sw
    listen: 127.0.0.1:19092
    nodes: {advertise: "asia-{node}.hub.example:443"}
    tls: {cert_file: own.pem, key_file: own.key, key_password: secret, server_names: [asia.hub.example]}
  - name: us
    cluster_id: MkU3OEVBNTcwNTJENDM2Qg
    listen: 127.0.0.1:19092
    nodes: {advertise: "us-{node}.hub.example"}
    tls: {cert_file: own.pem, key_file: own.key, key_password: secret, server_names: [us.hub.example]}
merges:
  - name: eu
    source: {bootstrap_servers: ["127.0.0.1:9093"]}
    topics: [orders]
    linger: 50ms
  - name: africa
    source: {bootstrap_servers: ["127.0.0.1:9094"]}
    topics: [orders]
    linger: 0
