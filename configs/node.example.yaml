# yaml-language-server: $schema=./node.schema.json
# Example node configuration. Only organization.name is required, and the values shown are the defaults unless
# a comment says otherwise. `althing init` writes a minimal node.yaml to the data directory.
# See docs/reference/configuration.md for all keys.

organization:
  name: Example Hospital # required; shown to other members
  characteristics: {} # attributes for participant selection, e.g. { region: north, size: medium }

network:
  listen:
    - /ip4/0.0.0.0/tcp/4001
  announce: [] # e.g. [/dns4/althing.example.org/tcp/4001] behind a port forward
  bootstrap: [] # addresses of any members, e.g. [/dns4/node.example.net/tcp/4001]
  limits:
    maximumPayloadMiB: 128
    payloadsInMemory: 32
    payloadMemoryMiB: 192
    messagesPerSecond: 1000
    megabytesPerSecond: 256
    maximumConnections: 1200
  relay:
    serve: false
    # forward: false # do not relay between two members whose own link is broken
    use: [] # e.g. [/dns4/relay.example.org/tcp/443/wss/p2p/PEER_ID]; when empty, those of the ticket
  webSocket:
    listen: [] # e.g. [/ip4/0.0.0.0/tcp/4002/ws], or [/ip4/0.0.0.0/tcp/443/wss] with tls
    # tls:
    #   certificate: /etc/althing/tls/fullchain.pem
    #   key: /etc/althing/tls/privkey.pem
# The environment variables HTTPS_PROXY and NO_PROXY set a proxy. See docs/how-to/firewalls.md.
# outbound:
#   certificateAuthorities: [/etc/althing/hospital-ca.pem]

# Trainers on other machines of your organization, such as a Slurm cluster. Off by default.
# trainers:
#   listen:
#     host: 10.1.2.2 # an address in your internal network
#     port: 7422 # always TLS; without `tls`, the node generates a certificate

rpc:
  http: # off by default: the node listens only on the Unix socket in the data directory
    host: 127.0.0.1 # any address other than loopback requires tls
    port: 7420
    # tls:
    #   certificate: /etc/althing/tls/fullchain.pem
    #   key: /etc/althing/tls/privkey.pem

log:
  level: info # fatal, error, warn, info, debug, trace, silent

# Your organization's own limits. They apply regardless of what other members decide.
policy:
  maximumEpsilon: 10
  maximumDelta: 1.0e-6
  techniques: [federated_learning, query, differential_privacy, vertical_learning, secure_mpc] # `althing init` adds study and local_training
  dataSets: all # or a list of names
  maximumParameters: 30000000
  maximumMemoryMiB: 4096 # per job, estimated from its model and data
  autoApproveJobs: false # exact results still wait for a person, unless exactDisclosures is allow
  autoApproveMembers: false

# Default privacy budget for a newly registered dataset. Epsilon is at most 24.
budgets:
  epsilon: 10
  delta: 1.0e-5

data:
  streaming: # for datasets that do not fit in memory
    thresholdMiB: 256 # files of this size or larger are streamed
    batchMemoryMiB: 512 # per job, for the batches of upcoming rounds
    engineMemoryMiB: 512 # for the query engine, per pass over the data
    engineThreads: 1

training:
  threads: 1
  # sampleThreads: 2 # for a large sample of a private additive model; by default one for each core, up to 8

jobs:
  running: 100 # maximum number of concurrent jobs; the rest wait in a queue
  # taskSeconds: 3600 # time limit for one task on a worker thread; by default a day for local training, and 300 otherwise
  drainSeconds: 0 # how long shutdown waits for rounds in progress

health:
  host: 127.0.0.1
  port: 7421
