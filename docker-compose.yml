# A cluster of three controllers, three brokers and a gateway on one machine:
#   docker-compose up -d --build
# It runs in open mode, where any client can do anything, so it publishes ports only on loopback. The `monitoring` profile
# adds Prometheus, Grafana and Jaeger. See docs/operating/containers.md.

x-service: &service
  image: fleetmq:local
  user: '1000:1000'
  read_only: true
  tmpfs: [/tmp]
  init: true
  stop_grace_period: 80s
  restart: unless-stopped
  security_opt: ['no-new-privileges:true']
  cap_drop: [ALL]
  # A container does not start if this exceeds the Docker daemon's own limit, which is low in some sandboxes.
  ulimits:
    nofile: { soft: '${NOFILE:-20000}', hard: '${NOFILE:-20000}' }

x-environment: &environment
  FLEETMQ_SECURITY_MODE: open
  FLEETMQ_LISTEN_OPS_HOST: 0.0.0.0
  # These are passed on only if your shell sets them.
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT:
  OTEL_TRACES_SAMPLER:
  OTEL_TRACES_SAMPLER_ARG:

x-health: &health
  interval: 10s
  timeout: 5s
  retries: 12

x-controller: &controller
  <<: *service
  command: [server, --role, controller]
  healthcheck: { <<: *health, test: [CMD, deploy/healthcheck.sh, '7629'] }

x-controller-environment: &controller-environment
  <<: *environment
  FLEETMQ_DATA_FOLDER: /data
  FLEETMQ_LISTEN_INTERNAL_HOST: 0.0.0.0
  FLEETMQ_QUORUM_PEERS: 1@controller-1:7621,2@controller-2:7621,3@controller-3:7621

x-broker: &broker
  <<: *service
  command: [server, --role, broker]
  depends_on: [controller-1, controller-2, controller-3]
  healthcheck: { <<: *health, test: [CMD, deploy/healthcheck.sh, '7619'] }

x-broker-environment: &broker-environment
  <<: *environment
  FLEETMQ_DATA_FOLDER: /data
  FLEETMQ_LISTEN_CLIENT_HOST: 0.0.0.0
  FLEETMQ_LISTEN_INTERNAL_HOST: 0.0.0.0
  FLEETMQ_CONTROLLERS: &controllers controller-1:7621,controller-2:7621,controller-3:7621

services:
  controller-1:
    <<: *controller
    build: .
    hostname: controller-1
    environment: { <<: *controller-environment, FLEETMQ_NODE_ID: '1' }
    volumes: [controller-1:/data]
  controller-2:
    <<: *controller
    hostname: controller-2
    environment: { <<: *controller-environment, FLEETMQ_NODE_ID: '2' }
    volumes: [controller-2:/data]
  controller-3:
    <<: *controller
    hostname: controller-3
    environment: { <<: *controller-environment, FLEETMQ_NODE_ID: '3' }
    volumes: [controller-3:/data]
  broker-1:
    <<: *broker
    hostname: broker-1
    environment:
      <<: *broker-environment
      FLEETMQ_NODE_ID: '1'
      FLEETMQ_NODE_RACK: rack-1
      FLEETMQ_ADVERTISE_CLIENT_HOST: broker-1
      FLEETMQ_ADVERTISE_INTERNAL_HOST: broker-1
    volumes: [broker-1:/data]
    ports: ['127.0.0.1:7610:7610']
  broker-2:
    <<: *broker
    hostname: broker-2
    environment:
      <<: *broker-environment
      FLEETMQ_NODE_ID: '2'
      FLEETMQ_NODE_RACK: rack-2
      FLEETMQ_ADVERTISE_CLIENT_HOST: broker-2
      FLEETMQ_ADVERTISE_INTERNAL_HOST: broker-2
    volumes: [broker-2:/data]
  broker-3:
    <<: *broker
    hostname: broker-3
    environment:
      <<: *broker-environment
      FLEETMQ_NODE_ID: '3'
      FLEETMQ_NODE_RACK: rack-3
      FLEETMQ_ADVERTISE_CLIENT_HOST: broker-3
      FLEETMQ_ADVERTISE_INTERNAL_HOST: broker-3
    volumes: [broker-3:/data]
  gateway:
    <<: *service
    hostname: gateway
    command: [server, --role, gateway]
    environment:
      <<: *environment
      FLEETMQ_LISTEN_CLIENT_HOST: 0.0.0.0
      FLEETMQ_CONTROLLERS: *controllers
      # Kafka clients continue at the address that a listener advertises, so this machine and the other containers
      # each need a listener: 127.0.0.1:7600 and gateway:9092.
      FLEETMQ_KAFKA_ADVERTISE_CLIENT_HOST: 127.0.0.1
      FLEETMQ_LISTEN_KAFKA_HOST: 0.0.0.0
      FLEETMQ_LISTEN_KAFKA_PORT: '9092'
      FLEETMQ_KAFKA_ADVERTISE_KAFKA_HOST: gateway
    # KAFKA_PORT=9092 adds Kafka's usual port on this machine. That one may be taken, so by default Docker picks a free one.
    ports: ['127.0.0.1:7600:7600', '127.0.0.1:${KAFKA_PORT:-}:7600']
    # A topic that is created before all brokers are up would get fewer replicas.
    depends_on:
      broker-1: { condition: service_healthy }
      broker-2: { condition: service_healthy }
      broker-3: { condition: service_healthy }
    healthcheck: { <<: *health, test: [CMD, deploy/healthcheck.sh, '7609'] }

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    volumes: ['./deploy/prometheus:/etc/prometheus:ro', 'prometheus:/prometheus']
    ports: ['127.0.0.1:9090:9090']
  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.1.0
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/grafana/dashboards:/var/lib/grafana/dashboards:ro
    ports: ['127.0.0.1:3000:3000']
  jaeger:
    profiles: [monitoring]
    image: jaegertracing/jaeger:2.11.0
    restart: unless-stopped
    # The UI, and OTLP over HTTP for applications on this machine.
    ports: ['127.0.0.1:16686:16686', '127.0.0.1:4318:4318']

volumes:
  controller-1: {}
  controller-2: {}
  controller-3: {}
  broker-1: {}
  broker-2: {}
  broker-3: {}
  prometheus: {}
