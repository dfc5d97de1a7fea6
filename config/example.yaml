# A complete configuration. `mirrorpid check --config FILE` says what is wrong with one, with line and column.
#
# ${NAME} and ${NAME:-default} stand for environment variables, in values but not in keys; $${ stands for ${ itself.
# Inside [...] and {...} they must be quoted, and so must an IPv6 address everywhere: "[::]:19092".
# Durations: 250ms 10s 5m 1h. Sizes: 4096 64KiB 16MiB 1GiB. File names: absolute, or from the working directory.

version: 1  # of this format

# The cluster that is written to.
destination:
  bootstrap_servers: [kafka-1.example:9092, kafka-2.example:9092]
  cluster_id: q1Sh-9_ISia_zwGINzRvyQ  # as `check --connect` prints it; no other cluster is ever written to

  # TLS of the forwarded connections; without this key they are plain.
  # tls:
  #   ca_file: /etc/mirrorpid/destination-ca.pem  # without it: the system's certificate authorities
  #   cert_file: /etc/mirrorpid/client.pem        # for clusters that ask for a client certificate, with key_file
  #   key_file: /etc/mirrorpid/client.key
  #   lend_certificate: true                      # also clients that show no certificate here may act with cert_file
  #   key_password: ${KEY_PASSWORD}               # of an encrypted key; or key_password_file
  #   min_version: 1.3                            # 1.2 without it
  #   ciphers: [TLS_AES_256_GCM_SHA384]           # those of OpenSSL without it
  #   server_name: kafka.example                  # in the brokers' certificates, if not their hosts; see `client` below

  # librdkafka properties of the program's own connections, passed on as they are. Those of forwarded connections log in
  # by themselves: the proxy passes on what their clients send. With `tls` above, the protocol is SASL_SSL. A `server_name`
  # does not reach these connections: ssl.endpoint.identification.algorithm: none is for hosts with another name.
  client:
    security.protocol: SASL_PLAINTEXT
    sasl.mechanism: SCRAM-SHA-512
    sasl.username: ${MIRRORPID_USER}
    sasl.password: ${MIRRORPID_PASSWORD}
  # A client properties file, as for Kafka's tools or kcat. Keys under `client` override it.
  # client_file: /etc/mirrorpid/destination.properties
  # logins: /etc/mirrorpid/logins  # USER.properties for each user of `identify`

  # API keys that clients are not told of; without this key they hear of all that the brokers speak.
  # hidden_apis: [80, 81]

# Where is remembered which producers were given a salt because their id was another's. Without this key the defaults
# below count. The topic is made when it is missing; the principal of `client` above needs Describe, DescribeConfigs, Read
# and Write on it, and Create if it is to make it. `state: off` keeps nothing: then sources must not share a region.
state:
  topic: __mirror_state
  partitions: 50               # never changes once the topic is in use; 1 to 10000
  # replication_factor: 3      # of a topic that is made; without it three, or as many as there are brokers
  write_timeout: 10s           # then a write has failed, and clients are told to try again; 100ms to 5m
  producer_id_expiration: 24h  # as long as the brokers' producer.id.expiration.ms, or longer; 4h to 8760h

# The clusters that are copied from, each with a listener of its own: the listener says whose producers these are.
# Point the copying tool of a source at that source's `listen` instead of at the destination.
sources:
  - name: eu-west                       # unique; letters, digits, '.', '_', '-'
    cluster_id: MkU3OEVBNTcwNTJENDM2Qg  # as kafka-cluster.sh cluster-id prints it
    listen: 0.0.0.0:19092
    transactions: refuse  # the default; `committed` once this source's copying tool has isolation.level=read_committed
    batches: rebuild      # the default; `keep` leaves the batches of compacted and LogAppendTime topics unrepaired
    # Every node of the destination has a port here too: node N listens on first_port + N - first_node_id, on the host
    # of `listen`, and clients are told advertise:port. A node outside of the range cannot be reached.
    nodes:
      advertise: mirrorpid.example
      first_port: 19100
      first_node_id: 0  # the default
      count: 100        # the default
    # Or one port for all nodes, which sources with the same `listen` share. The client's TLS server name then chooses
    # the source and the node, so `tls` and its `server_names` are required. DNS and the certificate need *.hub.example.
    # nodes: {advertise: "eu-{node}.hub.example:443"}  # without a port: that of `listen`; no digit beside {node}
    # tls: {cert_file: /etc/mirrorpid/hub.pem, key_file: /etc/mirrorpid/hub.key, server_names: [eu.hub.example]}

    # Who may connect, and what they may do. Without these keys: everybody, and all that the brokers allow.
    allow_clients: [10.1.0.0/16, "fd00::/8", 127.0.0.1]  # the last for `mirrorpid health`
    connections_max: 1000
    deny_apis: [DeleteTopics, AlterConfigs, IncrementalAlterConfigs]

  - name: us-east
    cluster_id: lkc-7xz9q  # any name will do
    region: 42             # optional: 0 to 4294967295, or hexadecimal; differs from source to source
    listen: "[::]:19093"
    # Or node by node. Where clients come through something that changes the port, both are given.
    nodes:
      map:
        1: mirrorpid.example:19301
        2: {advertise: "balancer.example:443", listen_port: 19302}
    # TLS of what clients connect to; without this key they connect plainly.
    # tls:
    #   cert_file: /etc/mirrorpid/mirrorpid.pem
    #   key_file: /etc/mirrorpid/mirrorpid.key
    #   client_ca_file: /etc/mirrorpid/clients-ca.pem  # asks clients for a certificate of this authority
    #   min_version: 1.3                               # with ciphers, key_password and key_password_file as above
    #   server_names: [mirrorpid.example]  # clients must ask for one of these (SNI); "*." stands for one label

    # Checks the clients here, and logs in for them from the files in destination.logins. One of:
    # identify: {passwords: [/etc/mirrorpid/logins]}
    # identify: {subjects: {"CN=billing,O=Acme": billing}}
    # identify: {everyone: billing}

    # What brokers see of this source's clients, instead of destination.tls.cert_file. It needs tls.client_ca_file or
    # allow_clients.
    # destination_certificate: {cert_file: /etc/mirrorpid/us-east.pem, key_file: /etc/mirrorpid/us-east.key}
    proxy_protocol:
      accept_from: [10.9.0.0/24]  # balancers that put a PROXY header before each connection
      # send: v2                  # to brokers behind something that reads it

# Topics of several clusters that are collected in one. They need no entry in `sources`.
merges:
  - name: africa
    source_id: africa                 # unique among all sources of the destination; without it the cluster id
    source:
      bootstrap_servers: [kafka.africa.example:9092]
      # schema_registry: https://registry.africa.example:8081  # its ids are translated; `destination` needs one too
    topics: [orders]
    exclude: ['.*-repartition']       # Kafka Streams deletes their records within seconds
    # paused: [orders]                # not copied for now; unlike with `exclude`, the lag stays visible
    into: all-orders                  # or a template like africa.{topic}; without it each topic keeps its name
    batches: join                     # joined small batches carry one ID for the source instead of each producer's
    # linger: 100ms                   # fewer requests for live traffic, which arrives later; without it 35ms
    # groups: ['billing-.*']          # consumer groups whose offsets follow, in topics that have one source
    # partitions: 6                   # partition n goes to n modulo 6; without it to n
    # start: latest                   # of partitions without a position; or earliest, or 2026-12-01T08:00:00Z
    # earlier_copies: continue        # after the copies of another tool; none if there are none; without it ask
    # alter_topics: all               # also topics that no merge has created get the source's partitions and retention
    # listener: {bootstrap_servers: ["mirrorpid.example:19092"]}  # without it the merge maps the IDs itself
    # origin_header: origin           # each record gets this header, with the merge's name
    # translate_schemas: [events-value]  # its schema ids belong to other subjects, such as those of record names
    # ignore_schemas: [clicks-key]    # its bytes only look like a schema id
    # pipelining: off                 # one acknowledged request per batch, for gateways that drop acks=0 requests
    # A mirror's group, rate_max, memory_max, session_timeout and replication_factor apply too.

# Topics that are copied with the same records at the same offsets.
mirrors:
  - name: asia
    source:
      bootstrap_servers: [kafka.asia.example:9092]
      # client: {security.protocol: SASL_SSL}  # as above
      # client_file: /etc/mirrorpid/asia.properties
    topics: [orders, 'payments\..*']  # whole names, as regular expressions
    exclude: ['payments\.test']
    # groups: ['billing-.*']          # consumer groups whose offsets go along; without it all do, with [] none
    topic_prefix: asia.               # of the names at the destination; without it they are the same
    # group: mirrorpid-asia           # that instances share; without it it is made of the destination's cluster id
    rate_max: 200MiB                  # a second; without it there is no limit
    memory_max: 64MiB                 # for records on their way; 8MiB to 64GiB
    session_timeout: 10s              # until another instance takes over; 6s to 5m
    # follow_log_start: on            # delete from the copy what the source has deleted
    # log_start_delay: 6h             # that much later, to leave time for a failover; up to 30d
    # replication_factor: 3           # of new copies; without it the source's or the destination's default
    # start: earliest                 # of new copies; latest or a time leaves out the history
    # seeding: auto                   # of compacted topics; or always, never
    # backfill: auto                  # of histories with many holes; or always, never
    # pipelining: on                  # the faster write path for partitions that holes hold back
    # hold_offsets: on                # offsets wait for all that was written before their commits; or 20m, off
    # linger: 100ms                   # as for a merge
    # accept: [open_copy:news]        # findings that do not stop this mirror, as CODE:SUBJECT
    # acls: true                      # sync the ACLs of the selected topics and groups; false without it
    # quotas: true                    # sync client quotas; false without it

# Instead of `mirrors`, and with `state: off`: lets `mirrorpid switch` move the sources' clients to another cluster.
# switch:
#   peer: {bootstrap_servers: ["kafka-b:9092"]}
#   exclude: ['scratch\..*']
#   delete_copies_after: 24h          # of topics that were deleted at the active cluster; they stay without it

# /metrics /livez /readyz /api/v1/status; without this key there is no endpoint.
admin:
  listen: 0.0.0.0:9190

log:
  level: info   # trace, debug, info, warn, error
  format: text  # or json

# All of these are the defaults.
limits:
  frame_size_max: 100MiB  # of a request; 1KiB to 2GiB less one byte
  in_flight_max: 256      # requests of one connection that wait for their answer; 1 to 100000
  drain_timeout: 30s      # how long a stop waits for answers; up to 1h
  connect_timeout: 5s     # to reach a server of the destination; 100ms to 5s
  idle_timeout: 15m       # of a connection on which nobody waits; 1s to 24h
  tcp_user_timeout: 5m    # so long a peer may take nothing; 1s to 24h
  memory_max: 512MiB      # for what connections hold; 128MiB to 1024GiB
  # merge_memory_max: 128MiB          # for the records of all merges; without it: see docs/deployment.md
  # connections_max: 20000            # without it: as many as the descriptor limit allows
  # connections_per_address_max: 500  # without it there is no limit
  threads: 0              # 0: one a core, or what the container's quota allows; up to 256
