# Runs the cluster of docker-compose.yml in secured mode. The link keeps it secured in every later shell:
#   ln -s docker-compose.secured.yml docker-compose.override.yml
#   docker-compose up -d --build
# The `setup` service creates the certificates and the administrator's password before any node starts. Each node can read
# only its own key, and none can read the CA's.

x-node: &node
  depends_on:
    setup: { condition: service_completed_successfully }

x-secured: &secured
  FLEETMQ_SECURITY_MODE: secured
  FLEETMQ_SECURITY_TLS_CA: /certs/ca.crt
  FLEETMQ_SECURITY_TLS_CERT: /certs/node.crt
  FLEETMQ_SECURITY_TLS_KEY: /certs/node.key

x-controller: &controller
  <<: *node
  environment:
    <<: *secured
    FLEETMQ_SECURITY_BOOTSTRAP_PASSWORD_FILE: /certs/admin.password

services:
  setup:
    image: fleetmq:local
    build: .
    command: [sh, deploy/compose-setup.sh]
    # New volumes belong to root, and this service hands them to the nodes' user.
    user: '0:0'
    read_only: true
    network_mode: none
    security_opt: ['no-new-privileges:true']
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE]
    volumes:
      - ca:/ca
      - controller-1-certs:/nodes/controller-1
      - controller-2-certs:/nodes/controller-2
      - controller-3-certs:/nodes/controller-3
      - broker-1-certs:/nodes/broker-1
      - broker-2-certs:/nodes/broker-2
      - broker-3-certs:/nodes/broker-3
      - gateway-certs:/nodes/gateway
  controller-1: { <<: *controller, volumes: ['controller-1-certs:/certs:ro'] }
  controller-2: { <<: *controller, volumes: ['controller-2-certs:/certs:ro'] }
  controller-3: { <<: *controller, volumes: ['controller-3-certs:/certs:ro'] }
  broker-1: { <<: *node, environment: *secured, volumes: ['broker-1-certs:/certs:ro'] }
  broker-2: { <<: *node, environment: *secured, volumes: ['broker-2-certs:/certs:ro'] }
  broker-3: { <<: *node, environment: *secured, volumes: ['broker-3-certs:/certs:ro'] }
  gateway: { <<: *node, environment: *secured, volumes: ['gateway-certs:/certs:ro'] }

volumes:
  ca: {}
  controller-1-certs: {}
  controller-2-certs: {}
  controller-3-certs: {}
  broker-1-certs: {}
  broker-2-certs: {}
  broker-3-certs: {}
  gateway-certs: {}
