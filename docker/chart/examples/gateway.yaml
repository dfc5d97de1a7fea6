# Copying tools in other networks reach all sources and brokers through port 443 of a Gateway. This needs:
# - Gateway API 1.5, and a Gateway with the listener {name: kafka, port: 443, protocol: TLS, tls: {mode: Passthrough}},
#   whose `allowedRoutes` admit this namespace;
# - a DNS record *.hub.example with the Gateway's address;
# - a certificate for *.hub.example, and the CA of each source's tool:
#     kubectl create secret tls hub-tls --cert hub.pem --key hub.key
#     kubectl create secret generic client-cas --from-file=eu-ca.pem --from-file=us-ca.pem
# Without a Gateway, replace `tlsRoute` with `service: {type: LoadBalancer}`, and give the record that Service's address.
config:
  destination:
    bootstrap_servers: ["kafka.dest.example:9092"]
    cluster_id: q1Sh-9_ISia_zwGINzRvyQ  # what `mirrorpid check --connect` prints for the destination
  sources:
    - name: eu
      cluster_id: MkU3OEVBNTcwNTJENDM2Qg  # what kafka-cluster.sh cluster-id prints for this source
      listen: 0.0.0.0:9443
      nodes: {advertise: "eu-{node}.hub.example:443"}  # the Service gets this port
      tls:
        server_names: [eu.hub.example]  # the tool's bootstrap server is eu.hub.example:443
        cert_file: /etc/mirrorpid-secrets/hub-tls/tls.crt
        key_file: /etc/mirrorpid-secrets/hub-tls/tls.key
        client_ca_file: /etc/mirrorpid-secrets/client-cas/eu-ca.pem
    - name: us
      cluster_id: 5L6g3nShT-eMCtK--X86sw
      listen: 0.0.0.0:9443
      nodes: {advertise: "us-{node}.hub.example:443"}
      tls:
        server_names: [us.hub.example]
        cert_file: /etc/mirrorpid-secrets/hub-tls/tls.crt
        key_file: /etc/mirrorpid-secrets/hub-tls/tls.key
        client_ca_file: /etc/mirrorpid-secrets/client-cas/us-ca.pem
secrets: {files: [hub-tls, client-cas]}
tlsRoute:
  parentRefs: [{name: public, namespace: gateways, sectionName: kafka}]
networkPolicy: {enabled: true, clientNamespaces: [gateways]}  # where the Gateway's pods run
