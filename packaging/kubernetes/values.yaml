# Values for the official Helm chart (nats/nats 2.14): three servers of nats-rs with JetStream. docs/topics/kubernetes.md has the
# commands and the reasons.

config:
  cluster:
    enabled: true
    replicas: 3
  jetstream:
    enabled: true
    fileStore:
      pvc:
        size: 10Gi
      # The chart's default is the whole volume. The Raft log needs up to 1 GiB besides, and 5 % must stay free.
      maxSize: 8Gi
  merge:
    # The commands meta, raft and server need a system user. Clients without credentials still use the global account.
    accounts:
      $SYS:
        users:
          - user: admin
            password: << $SYSTEM_PASSWORD >>
    # nats-server rejects this key.
    # log_format: json

container:
  image:
    # Set the registry to which you have pushed the image.
    repository: nats-rs
    tag: 0.8.0
  env:
    SYSTEM_PASSWORD:
      valueFrom:
        secretKeyRef:
          name: nats-system
          key: password
  merge:
    securityContext: &restricted
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    # A rolling update or an eviction continues only when this server has caught up, so that another one may stop. A restart
    # would not speed that up, so it may take a day.
    startupProbe:
      httpGet:
        path: /readyz
      initialDelaySeconds: 0
      periodSeconds: 5
      failureThreshold: 17280
    # The chart's path stays. With /readyz, a lost quorum would take all servers out of the service.
    readinessProbe:
      initialDelaySeconds: 0
    livenessProbe:
      httpGet:
        path: /livez

reloader:
  merge:
    securityContext: *restricted

podTemplate:
  topologySpreadConstraints:
    kubernetes.io/hostname:
      maxSkew: 1
      whenUnsatisfiable: DoNotSchedule
  merge:
    metadata:
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8222"
        prometheus.io/param_prefix: nats
        prometheus.io/param_detail: consumers
    spec:
      # For the whole pod, because the reloader must have the server's user to signal it.
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault

# The server has /metrics itself.
promExporter:
  enabled: false

# The image has the tools.
natsBox:
  enabled: false
