# One release is one node with one identity. See docs/containers.md.

image:
  repository: "" # required: where you pushed the image of configs/Dockerfile
  tag: "" # default: the chart's appVersion
  digest: "" # sha256:..., in place of the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The passphrase that seals the keys. The chart never makes or holds it.
passphrase:
  existingSecret: "" # required
  key: passphrase

# Make keys on an empty volume. Turn it off after the first start: a lost volume then
# stops the pod, instead of giving it a new identity and unspent budgets.
initialize: true

# node.yaml (docs/configuration.md). Ports, probes and the grace period follow from it.
config:
  # organization:
  #   name: Hospital A # required
  network:
    listen: [/ip4/0.0.0.0/tcp/4001]
    # What other members dial. Default: the Service's name, which works inside the cluster only.
    announce: []
  health:
    host: 0.0.0.0 # "::" in an IPv6 cluster
    port: 7421
  jobs:
    drainSeconds: 120 # set it above your longest round

# Names of further Secrets, each mounted at /etc/althing/secrets/NAME.
secrets: []

persistence:
  size: 20Gi
  storageClass: "" # default: the cluster's
  accessMode: ReadWriteOnce # prefer ReadWriteOncePod where the CSI driver has it
  existingClaim: ""

# For data sets; mount them read-only.
extraVolumes: []
extraVolumeMounts: []
extraEnv: []

# Peer-to-peer ports only. Health and metrics are never on this Service.
service:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

clusterDomain: cluster.local

podDisruptionBudget:
  enabled: true
  # 1: an eviction drains the node and moves it. 0: evictions wait until somebody deletes the pod.
  maxUnavailable: 1

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

networkPolicy:
  enabled: false
  peersFrom: [] # NetworkPolicyPeers; empty: everybody
  metricsFrom: [] # empty: nobody
  extraIngress: []
  egress: [] # empty: not restricted; otherwise these rules and DNS

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 6Gi } # above config.policy.maximumMemoryMiB for each training thread

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

podAnnotations: {}
podLabels: {}
nodeSelector: {}
affinity: {}
tolerations: []
priorityClassName: ""
