# yaml-language-server: $schema=./node.schema.json
# Configuration of one Althing node. Every key but organization.name may be left out; the
# values below are the defaults unless a comment says otherwise. `althing init` writes a
# short one of these into the data directory.

organization:
  name: Example Hospital # no default: as other members see you
  characteristics: {} # what jobs may select participants by, e.g. { region: north, size: medium }

network:
  listen:
    - /ip4/0.0.0.0/tcp/4001
  announce: [] # e.g. [/dns4/althing.example.org/tcp/4001] behind a port forward
  bootstrap: [] # any members' addresses, e.g. [/dns4/node.example.net/tcp/4001]
  limits:
    maximumPayloadMiB: 128
    payloadsInMemory: 8
    payloadMemoryMiB: 192
    messagesPerSecond: 1000
    megabytesPerSecond: 256
    maximumConnections: 300
  relay:
    serve: false
    use: []
  webSocket:
    listen: [] # e.g. [/ip4/0.0.0.0/tcp/4002/ws]

rpc:
  http: # default: only the unix socket in the data directory
    host: 127.0.0.1 # anything but loopback needs tls
    port: 7420
    # tls:
    #   certificate: /etc/althing/tls/fullchain.pem
    #   key: /etc/althing/tls/privkey.pem

log:
  level: info # fatal, error, warn, info, debug, trace, silent

# What your organization accepts, whatever the other members decide.
policy:
  maximumEpsilon: 10
  maximumDelta: 1.0e-6
  techniques: [federated_learning, query, differential_privacy, vertical_learning, secure_mpc]
  dataSets: all # or a list of names
  maximumParameters: 30000000
  maximumMemoryMiB: 4096 # of one job, worked out from its model and data
  autoApproveJobs: false
  autoApproveMembers: false

# Privacy budget a data set gets when it is added.
budgets:
  epsilon: 10
  delta: 1.0e-5

data:
  streaming: # data sets larger than memory
    thresholdMiB: 256 # data files from this size on are read in passes
    batchMemoryMiB: 512 # of one job, for the batches of rounds to come
    engineMemoryMiB: 512 # of the engine that reads, for one pass
    engineThreads: 1

training:
  backend: onnx # or tfjs
  threads: 1

jobs:
  running: 100 # at the same time; further ones are queued and start by themselves
  taskSeconds: 300 # longest that one task of a job may take a worker thread
  drainSeconds: 0 # how long a stop waits for the rounds in flight

health:
  host: 127.0.0.1
  port: 7421
