# Two clusters, `eu` and `us`, whose records come together in a third one, and what one watches that with. README.md
# says what there is to see. Nothing is kept: `down` forgets all of it.

x-kafka: &kafka
  image: apache/kafka:4.4.0
  restart: unless-stopped
  healthcheck:
    test: ["CMD", "nc", "-z", "localhost", "9092"]
    interval: 3s
    timeout: 5s
    start_period: 3m
    retries: 5

x-kafka-environment: &kafka-environment
  KAFKA_HEAP_OPTS: -Xmx384m
  KAFKA_NODE_ID: 1
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_NUM_PARTITIONS: 3
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
  KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: 1
  KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: 1
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0

# Kafka's own command line tools.
x-tool: &tool
  image: apache/kafka:4.4.0
  restart: unless-stopped
  init: true

services:
  eu:
    <<: *kafka
    environment:
      <<: *kafka-environment
      CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://eu:9092

  us:
    <<: *kafka
    environment:
      <<: *kafka-environment
      CLUSTER_ID: 5L6g3nShT-eMCtK--X86sw
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://us:9092

  destination:
    <<: *kafka
    environment:
      <<: *kafka-environment
      CLUSTER_ID: q1Sh-9_ISia_zwGINzRvyQ
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://destination:9092

  # Each source has a producer that writes orders.
  eu-orders:
    <<: *tool
    command: &orders
      - bash
      - -c
      - >-
        exec /opt/kafka/bin/kafka-producer-perf-test.sh --bootstrap-server $$CLUSTER:9092 --topic orders
        --num-records 2000000000 --throughput 50 --record-size 500 --reporting-interval 60000
    environment: {CLUSTER: eu, KAFKA_HEAP_OPTS: -Xmx64m}
    depends_on: {eu: {condition: service_healthy}}

  us-orders:
    <<: *tool
    command: *orders
    environment: {CLUSTER: us, KAFKA_HEAP_OPTS: -Xmx64m}
    depends_on: {us: {condition: service_healthy}}

  # One process runs the merges and the mirrors of mirrorpid.yaml.
  mirrorpid:
    image: mirrorpid
    build:
      context: ..
      dockerfile: docker/Dockerfile
    restart: unless-stopped
    depends_on: {destination: {condition: service_healthy}}
    ports: ["127.0.0.1:9464:9464"]
    volumes: ["./mirrorpid.yaml:/etc/mirrorpid/mirrorpid.yaml:ro"]
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # Longer than the 30 s in which mirrorpid answers what is in flight, and the 40 s that a merge can need.
    stop_grace_period: 75s

  prometheus:
    image: prom/prometheus:v3.17.0
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./monitoring/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
    healthcheck:
      test: ["CMD", "promtool", "check", "healthy"]
      interval: 5s
      start_period: 1m

  grafana:
    image: grafana/grafana:13.3.2
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./monitoring/grafana-datasource.yaml:/etc/grafana/provisioning/datasources/mirrorpid.yaml:ro
      - ./monitoring/grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/mirrorpid.yaml:ro
      - ./monitoring/dashboard.json:/etc/grafana/dashboards/mirrorpid.json:ro
    environment:
      # Whoever opens it may look, and nobody may change anything.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/mirrorpid.json
      # It asks nothing of the Internet.
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_NEWS_NEWS_FEED_ENABLED: "false"
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:3000/api/health"]
      interval: 5s
      start_period: 2m

networks:
  default:
    name: mirrorpid
