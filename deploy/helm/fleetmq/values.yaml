# docs/operating/containers.md explains how to install the chart. Gateways serve these pages, under the same paths.

image:
  # FleetMQ has no public image yet. Build the repository's Dockerfile, and push it to your registry.
  repository: fleetmq
  tag: local
  pullPolicy: IfNotPresent
  pullSecrets: []

clusterDomain: cluster.local

security:
  # `secured` requires TLS and a login. With `open`, any client that reaches a pod can do anything.
  mode: secured
  # A Secret with `admin.password`, `ca.crt` and `ca.key`, to use instead of a generated one. Tools that render the chart
  # without access to the cluster, such as Argo CD, need it, because they would generate another CA on every render.
  existingSecret: ''

# Continuous backup, which docs/operating/backup.md describes. Only the brokers get these values.
backup:
  # `s3://bucket/prefix` turns it on. A `file:///path` must be on a ReadWriteMany volume in `broker.extraVolumes`.
  url: ''
  # How long deleted data stays restorable, such as `30d`. The default is 7 days.
  retention: ''
  # `endpoint` is the URL of an S3-compatible store other than AWS.
  s3: { endpoint: '', region: '' }
  # A Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ''
  # Gives the brokers a ServiceAccount with these annotations, such as `eks.amazonaws.com/role-arn` for IRSA.
  serviceAccountAnnotations: {}

# Environment variables for every service, such as [{ name: OTEL_EXPORTER_OTLP_ENDPOINT, value: 'http://collector:4318' }].
env: []

# A PodMonitor for the Prometheus Operator, whose CRDs must be installed.
podMonitor:
  enabled: false
  # What your Prometheus selects PodMonitors by, such as { release: kube-prometheus-stack }.
  labels: {}
  # The alerts need a scrape at least once a minute.
  interval: 30s

# For every pod. On OpenShift, which assigns the IDs itself, set the three that are 1000 to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# With `Parallel`, an update can stop a pod while another one is down. Kubernetes cannot change the policy of an existing
# StatefulSet, so the chart keeps that of a running one.
podManagementPolicy: OrderedReady

# Before `helm upgrade` changes anything, a Job checks the settings with the new image, and asks the controllers whether
# the nodes beyond the new `replicas` can stop. It runs with the controllers' nodeSelector and tolerations.
upgradeCheck:
  enabled: true
  # Includes the time to pull the image. Keep it below Helm's --timeout.
  timeoutSeconds: 240
  # The default requests 100m and 256Mi, with a limit of 1 CPU. If every role has a memory limit, it has one of 512Mi.
  resources: {}
  podAnnotations: {}

controller:
  # The first start fixes the quorum. To add controllers later, also set `config.quorum.join` to true.
  replicas: 3
  # Settings from docs/reference/settings.md, such as { log: { level: debug } }.
  config: {}
  # A Secret with `ca.crt`, `tls.crt` and `tls.key` for every pod of the role, such as one from cert-manager. Set it for
  # all three roles or for none. By default, an init container issues each pod's certificate from the CA.
  tlsSecret: ''
  storage: { size: 2Gi, className: '' }
  resources:
    requests: { cpu: 100m, memory: 256Mi }
  # How long a pod must be ready before the next one is created or updated.
  minReadySeconds: 20
  # By default, the pods of a role prefer different nodes.
  affinity: {}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  # For settings that name files, such as `security.oidc.ca`. They are mounted in the service's container.
  extraVolumes: []
  extraVolumeMounts: []

broker:
  # Before you lower this, drain the brokers with the highest IDs.
  replicas: 3
  config: {}
  tlsSecret: ''
  storage: { size: 50Gi, className: '' }
  resources:
    requests: { cpu: 500m, memory: 1Gi }
  # A restarted broker is ready once its replicas are in sync. This pause follows.
  minReadySeconds: 15
  affinity: {}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []

gateway:
  replicas: 2
  config: {}
  tlsSecret: ''
  # The DNS names and IP addresses that clients outside Kubernetes connect to, for the gateways' certificates.
  hosts: []
  service: { type: ClusterIP, port: 7600, annotations: {} }
  kafka:
    # Serves Kafka's protocol on the Service's port, where clients are told to use the Service's DNS name.
    enabled: true
    # For Kafka clients outside Kubernetes, which cannot resolve that name. A `host` adds `port` to the Service, and clients
    # that connect there are told to use this address. The gateways' certificates include it.
    external: { host: '', port: 9092 }
  resources:
    requests: { cpu: 500m, memory: 512Mi }
  affinity: {}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
