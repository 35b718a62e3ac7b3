# Each release runs one node with one identity. See docs/how-to/containers.md#run-on-kubernetes.

image:
  repository: "" # required: where you pushed the image built from configs/Dockerfile
  tag: "" # default: the chart's appVersion
  digest: "" # sha256:...; overrides the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The passphrase that encrypts the keystore. The chart never generates or stores it.
passphrase:
  existingSecret: "" # required
  key: passphrase

# Generate keys if the volume is empty. Turn this off after the first start, so that a lost volume stops the
# pod instead of giving it a new identity and unspent budgets.
initialize: true

# Contents of node.yaml (docs/reference/configuration.md). Ports, probes and the grace period derive from it.
config:
  # organization:
  #   name: Hospital A # required
  network:
    listen: [/ip4/0.0.0.0/tcp/4001]
    # Addresses that other members dial. Default: the Service's name, which resolves only inside the cluster.
    announce: []
  health:
    host: 0.0.0.0 # "::" in an IPv6 cluster
    port: 7421
  policy:
    # Copy this list into your values to add a technique, such as study or psi. A chart upgrade never extends it.
    techniques: [federated_learning, query, differential_privacy, vertical_learning, secure_mpc]
  jobs:
    drainSeconds: 120 # set it above your longest round

# Secure WebSockets, which members behind a web proxy need. The Service forwards `port` to 8443 in the pod.
tls:
  existingSecret: "" # a kubernetes.io/tls Secret; renewals need no restart
  host: "" # the name in the certificate, which the node announces
  port: 443

# The web proxy for outbound connections. See docs/how-to/firewalls.md.
proxy:
  existingSecret: "" # holds a URL such as http://USER:PASSWORD@proxy.example.org:3128
  key: url
  noProxy: [] # e.g. [.cluster.local, 10.0.0.0/8]

# A PEM file with private certificate authorities, which is read at startup.
certificateAuthorities:
  existingConfigMap: ""
  key: ca.crt

# The pod's identity, such as for reading S3 on EKS. The pod never gets a token for the Kubernetes API.
serviceAccount:
  create: false
  name: "" # default: the release's name if it is created, and otherwise the namespace's default account
  annotations: {} # needs create, e.g. { eks.amazonaws.com/role-arn: "arn:aws:iam::ACCOUNT:role/NAME" }

# Accept no connections from members, and create no Service for them. List relays in config.network.relay.use.
outboundOnly: false

# Additional Secrets, each mounted at /etc/althing/secrets/NAME.
secrets: []

persistence:
  size: 20Gi
  storageClass: "" # default: the cluster's
  accessMode: ReadWriteOnce # prefer ReadWriteOncePod if the CSI driver supports it
  existingClaim: ""

# Volumes for datasets. Mount them read-only.
extraVolumes: []
extraVolumeMounts: []
extraEnv: []

# This Service exposes only the peer-to-peer ports, never health or metrics.
service:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

clusterDomain: cluster.local

podDisruptionBudget:
  enabled: true
  # With 1, an eviction drains and reschedules the node. With 0, evictions wait until you delete the pod.
  maxUnavailable: 1

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

networkPolicy:
  enabled: false
  peersFrom: [] # NetworkPolicyPeers; empty allows all
  metricsFrom: [] # empty denies all
  extraIngress: []
  egress: [] # empty allows all; otherwise only these rules and DNS

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 6Gi } # allow more than config.policy.maximumMemoryMiB per training thread

# Give the pod a user namespace (hostUsers: false). Sent code needs it: see configs/sent-code/values.yaml.
userNamespace: false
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
