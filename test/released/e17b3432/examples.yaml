- from: configs/node.example.yaml
  kind: node.yaml
  text: >
    # yaml-language-server: $schema=./node.schema.json

    # Example node configuration. Only organization.name is required, and the
    values shown are the defaults unless

    # a comment says otherwise. `althing init` writes a minimal node.yaml to the
    data directory.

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
    # The environment variables HTTPS_PROXY and NO_PROXY set a proxy. See
    docs/how-to/firewalls.md.

    # outbound:

    #   certificateAuthorities: [/etc/althing/hospital-ca.pem]


    # Trainers on other machines of your organization, such as a Slurm cluster.
    Off by default.

    # trainers:

    #   listen:

    #     host: 10.1.2.2 # an address in your internal network

    #     port: 7422 # always TLS; without `tls`, the node generates a
    certificate


    rpc:
      http: # off by default: the node listens only on the Unix socket in the data directory
        host: 127.0.0.1 # any address other than loopback requires tls
        port: 7420
        # tls:
        #   certificate: /etc/althing/tls/fullchain.pem
        #   key: /etc/althing/tls/privkey.pem

    log:
      level: info # fatal, error, warn, info, debug, trace, silent

    # Your organization's own limits. They apply regardless of what other
    members decide.

    policy:
      maximumEpsilon: 10
      maximumDelta: 1.0e-6
      techniques: [federated_learning, query, differential_privacy, vertical_learning, secure_mpc] # `althing init` adds study and local_training
      dataSets: all # or a list of names
      maximumParameters: 30000000
      maximumMemoryMiB: 4096 # per job, estimated from its model and data
      autoApproveJobs: false
      autoApproveMembers: false

    # Default privacy budget for a newly registered dataset.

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
      backend: onnx # or tfjs
      threads: 1
      # sampleThreads: 2 # for a large sample of a private additive model; by default one for each core, up to 8

    jobs:
      running: 100 # maximum number of concurrent jobs; the rest wait in a queue
      # taskSeconds: 3600 # time limit for one task on a worker thread; by default a day for local training, and 300 otherwise
      drainSeconds: 0 # how long shutdown waits for rounds in progress

    health:
      host: 127.0.0.1
      port: 7421
- from: configs/jobs/breast-cancer-encrypted.yaml
  kind: encrypted regression job
  specificationHash: 5ee12ee667d634e2b5ca62d56525ba7478b10220bc542788a0e8db38dbc8e49c
  text: >
    # Two-party vertical logistic regression with homomorphic encryption. The
    hospital that submits the job holds

    # the diagnoses, and a laboratory holds measurements of the same patients.
    Each organization registers its own

    # columns and a key column under the same dataset name.

    # See docs/how-to/vertical-learning.md.

    #

    #   althing data add patients ours.csv --schema ours.yaml

    #   althing job submit configs/jobs/breast-cancer-encrypted.yaml


    name: breast-cancer-encrypted

    technique: homomorphic_encryption

    data:
      set: patients
      records: 500 # minimum size of the intersection
      # from: [PEER, PEER] # the submitter and the laboratory, if the job has more than two participants
    keys:
      fields: [{ kind: text }] # ignores case, accents, spaces and punctuation
    model:
      kind: logistic_regression # predicts the second class in the submitter's schema
    training:
      steps: 100
      batch: 256
    privacy:
      mechanism: none # each party learns the exact gradients for its own columns
- from: configs/jobs/breast-cancer-exact.yaml
  kind: boosted splines job
  specificationHash: 25111065f8549f206d67b4838bc080e79887311402735908dcf4cbd159f0dec8
  text: >
    # Trains the default model without noise on 569 tumors. The charter must
    allow exact results.

    # See docs/how-to/train-without-noise.md.

    #

    #   althing testnet --job configs/jobs/breast-cancer-exact.yaml


    name: breast-cancer-exact

    technique: federated_learning

    data:
      set: breast-cancer # its schema is in the built-in catalog
    model:
      kind: boosted_splines # what a job without noise gets if it names no model
    privacy:
      mechanism: none # secure aggregation only: participants see exact pooled sums
- from: configs/jobs/breast-cancer-vertical-trees.yaml
  kind: vertical trees job
  specificationHash: 859582e89137ccd9d9f0f84e3b635377ff68f3428267de7c3a530a8b4357f045
  text: >
    # Vertical federated learning with boosted trees. The organizations hold
    different measurements of the same

    # patients, and the submitter holds the diagnoses. Each organization
    registers its own columns and a key

    # column under the same dataset name.

    # See docs/how-to/vertical-learning.md.

    #

    #   althing data add patients ours.csv --schema ours.yaml

    #   althing job submit configs/jobs/breast-cancer-vertical-trees.yaml


    name: breast-cancer-vertical-trees

    technique: vertical_learning

    data:
      set: patients
      records: 500 # number of records from the intersection to train on
      classes: [benign, malignant] # must match the submitter's schema
    keys:
      fields: [{ kind: text }] # ignores case, accents, spaces and punctuation
    model:
      kind: boosted_trees
      trees: 25 # per organization
      depth: 2
    privacy:
      mechanism: site_gaussian # each organization adds all the noise for its own rows
      epsilon: 2 # per row at any one organization, for the whole job
      delta: 1.0e-6
      labelEpsilon: 1.4 # the others see each label once, flipped with a probability of about 0.2
    aggregation:
      minimumSurvivors: 3 # wait for all three participants
      contributionTimeoutMs: 60000 # time for an organization to grow all of its trees
- from: configs/jobs/breast-cancer-vertical.yaml
  kind: vertical_learning job
  specificationHash: 303bb52edef3a8775f07529dee11111da98931a57ccb44fa04d0271edff84893
  text: >
    # Vertical federated learning with a split model. Three organizations hold
    different measurements of the same

    # patients, and the submitter holds the diagnoses. Each organization
    registers its own columns and a key

    # column under the same dataset name.

    # See docs/how-to/vertical-learning.md.

    #

    #   althing data add patients ours.csv --schema ours.yaml

    #   althing job submit configs/jobs/breast-cancer-vertical.yaml


    name: breast-cancer-vertical

    technique: vertical_learning

    data:
      set: patients
      records: 500 # minimum size of the intersection
      classes: [benign, malignant] # must match the submitter's schema
    keys:
      fields: [{ kind: text }] # ignores case, accents, spaces and punctuation
    model:
      kind: split_logistic_regression # or split_network
    training:
      epochs: 8
      batch: 64
      learningRate: 1
    privacy:
      mechanism: distributed_gaussian # noise is added at the cut layer, before secure aggregation
      epsilon: 8 # per record, for the whole job
      delta: 1.0e-6
      activationNorm: 1 # L2 bound on a record's activations at the cut layer
      errorNorm: 1 # L2 bound on the error that is propagated back for a record
      gradientNorm: 1 # L2 bound on a record's gradient in an organization's part of the model
    aggregation:
      minimumSurvivors: 3
- from: configs/jobs/breast-cancer.yaml
  kind: federated_learning job
  specificationHash: 60df103e393001f6467ded6222a3d995ee4f806495e5712e235a4fcafa94db51
  text: >
    # Classifies breast tumors as benign or malignant from measurements of cell
    nuclei (569 records). The job

    # trains with DP-SGD and secure aggregation. To run it in your own
    federation, register a dataset named

    # breast-cancer at every organization and use `althing job submit`.

    # The learning rate, momentum and clipping norm were tuned on this public
    dataset. Tuning on private data

    # costs privacy, so tune on a similar public dataset or use `althing tune`.

    # See docs/how-to/write-a-job.md.

    #

    #   althing testnet --data breast-cancer


    name: breast-cancer

    technique: federated_learning

    data:
      set: breast-cancer # its schema is in the built-in catalog
    model:
      kind: logistic_regression
    training:
      algorithm: fedsgd # one aggregated gradient per round
      rounds: 30
      serverLearningRate: 0.5
      momentum: 0.9
      # A public estimate, so that no record count is revealed: 0.5 x the testnet's 364 training records.
      expectedBatch: 182
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
      epsilon: 8 # per record, for the whole job
      delta: 1.0e-6
      clippingNorm: 2 # L2 bound on each per-example gradient
      samplingRate: 0.5 # probability that a record is sampled in a round
- from: configs/jobs/digits-8x8.yaml
  kind: federated_learning job
  specificationHash: 253b696d2b98a67ef4c162af5d6d08dd7c4b0dacdd8332d778be0967add1c01f
  text: >
    # Classifies 8x8 grayscale images of handwritten digits (1,797 records, 10
    classes). The job trains with

    # DP-SGD and secure aggregation. To run it in your own federation, register
    a dataset named digits-8x8 at

    # every organization and use `althing job submit`.

    # The learning rate, momentum and clipping norm were tuned on this public
    dataset. Tuning on private data

    # costs privacy, so tune on a similar public dataset or use `althing tune`.

    # See docs/how-to/write-a-job.md.

    #

    #   althing testnet --data digits-8x8


    name: digits-8x8

    technique: federated_learning

    data:
      set: digits-8x8 # its schema is in the built-in catalog
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd # one aggregated gradient per round
      rounds: 30
      serverLearningRate: 2
      momentum: 0.7
      # A public estimate, so that no record count is revealed: 0.5 x the testnet's 1,150 training records.
      expectedBatch: 575
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
      epsilon: 8 # per record, for the whole job
      delta: 1.0e-6
      clippingNorm: 2 # L2 bound on each per-example gradient
      samplingRate: 0.5 # probability that a record is sampled in a round
- from: configs/jobs/digits-adaptive-clipping.yaml
  kind: federated_learning job
  specificationHash: 8e8ae5dff869d5a74bc023e39a3e5950f679393de2e3ba18df038a050474dd83
  text: >
    # DP-SGD with adaptive clipping. The clipping norm tracks the median
    gradient norm, which is estimated from a

    # noisy count. Epsilon includes the cost of that count.

    # See docs/explanation/differential-privacy.md.

    #

    #   althing testnet --job configs/jobs/digits-adaptive-clipping.yaml


    name: digits-adaptive-clipping

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: multilayer_perceptron
      hidden: [32]
      activation: tanh
    training:
      algorithm: fedsgd
      rounds: 30
      optimizer: adam # its step size is independent of the gradient scale, and thus of the clipping norm
      serverLearningRate: 0.02
      momentum: 0.9 # Adam's beta1
      expectedBatch: 350 # 0.3 x about 1,150 training records
      evaluateEveryRounds: 5
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clipping: adaptive
      clippingNorm: 1 # initial value
      targetQuantile: 0.5 # aim to leave half of the gradients unclipped
      samplingRate: 0.3
      noiseSchedule: linear # less noise in later rounds, which need finer steps
      noiseRatio: 0.7
- from: configs/jobs/digits-adaptive-noise.yaml
  kind: federated_learning job
  specificationHash: 5d62c1ce584f999ddaff0e06ee88e37a44985ed4c6e13da920d0559ea9597f45
  text: >
    # DP-SGD with an adaptive noise schedule. Each round's noise depends on the
    losses released in earlier rounds.

    # A privacy filter keeps the total within epsilon for any sequence of
    choices.

    # See docs/explanation/privacy-accounting.md.

    #

    #   althing testnet --job configs/jobs/digits-adaptive-noise.yaml


    name: digits-adaptive-noise

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 40
      serverLearningRate: 2
      expectedBatch: 350 # 0.3 x about 1,150 training records
      evaluateEveryRounds: 2 # evaluations drive the noise schedule
    privacy:
      mechanism: distributed_gaussian
      epsilon: 4
      delta: 1.0e-6
      clippingNorm: 1
      samplingRate: 0.3
      noiseSchedule: adaptive # reduces the noise whenever the loss plateaus
      noiseRatio: 0.5 # ratio of the lowest noise level to the highest
- from: configs/jobs/digits-buffered.yaml
  kind: federated_learning job
  specificationHash: 6c3ef1ca5a86d95bfa52153602dd8f7cb1c7da9a23b751c88c6940f3d0ed758c
  text: >
    # Buffered asynchronous training. Participants train at their own pace, and
    each round aggregates the first

    # three updates that are ready. A stale update is weighted by 1 / sqrt(1 +
    missed rounds). An update that

    # missed more than four rounds is discarded and recomputed.

    # See docs/explanation/large-federations.md#buffered-asynchronous-rounds.

    #

    #   althing testnet --job configs/jobs/digits-buffered.yaml


    name: digits-buffered

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      schedule: buffered
      bufferSize: 3
      maximumStaleness: 4
      rounds: 40
      serverLearningRate: 1.5
      momentum: 0.5
      # 0.5 x the 690 training records that three of the testnet's five nodes hold.
      expectedBatch: 345
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8 # assumes participation in every round; a node is charged only for rounds that use its update
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
- from: configs/jobs/digits-clear.yaml
  kind: federated_learning job
  specificationHash: 21215e72ef8a88eaa56a6e31c328f4dd0d24e1ce815035157a20ef39e4ba4970
  text: >
    # Byzantine-robust training with plaintext aggregation. Every participant
    sees every update and computes the

    # coordinate-wise median, which tolerates one malicious participant in five.
    Only the evaluation uses secure

    # aggregation. The charter must allow jobs without differential privacy.

    # See docs/explanation/byzantine-robustness.md#plaintext-aggregation.

    #

    #   althing testnet --job configs/jobs/digits-clear.yaml


    name: digits-clear

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedavg
      rounds: 15
      localLearningRate: 0.2
      localBatch: 32
    privacy:
      mechanism: none
    aggregation:
      updateNormBound: 4
    robustness:
      mode: plaintext
      rule: coordinate_median
      attackers: 1
      clientMomentum: 0.5
- from: configs/jobs/digits-clustered.yaml
  kind: federated_learning job
  specificationHash: c992b1cb79a3ea166cea93e78a38bea4ab20dd966b1aa2bab54d6e635ad4a300
  text: >
    # Clustered federated learning with two global models. After the joint
    rounds, each participant trains the

    # model that fits its data best. Both models share one secure aggregation,
    which hides each participant's

    # choice.

    # See docs/explanation/non-iid-data.md.

    #

    #   althing testnet --job configs/jobs/digits-clustered.yaml


    name: digits-clustered

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: multilayer_perceptron
      hidden: [32]
    training:
      algorithm: fedavg
      rounds: 20
      localEpochs: 2
      localBatch: 32
      localLearningRate: 0.2
    privacy:
      mechanism: none
    personalization:
      method: clustered
      clusters: 2
      jointRounds: 5
    robustness:
      mode: none # clustering does not support the default norm bound
- from: configs/jobs/digits-compressed.yaml
  kind: federated_learning job
  specificationHash: 8775f9557a80451c69878b5a8d5d3adad2e5a9e20f308dba5126a3bed888045a
  text: >
    # DP-SGD with compressed updates, at about a fifth of the bytes. A random
    rotation lets each coordinate fit in

    # a few bits, and all participants send the same half of the coordinates in
    each round. The bit width depends

    # on the noise and the number of participants.

    # See docs/explanation/large-federations.md#compression.

    #

    #   althing testnet --job configs/jobs/digits-compressed.yaml


    name: digits-compressed

    technique: federated_learning

    data:
      set: digits-8x8 # its schema is in the built-in catalog
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 30
      serverLearningRate: 2
      momentum: 0.7
      expectedBatch: 575 # 0.5 x the testnet's 1,150 training records
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 2 # bounds the whole gradient, including coordinates that are not sent
      samplingRate: 0.5
    compression:
      rotation: hadamard
      coordinates: random # chosen from public randomness in each round
      share: 0.5
- from: configs/jobs/digits-correlated-noise.yaml
  kind: federated_learning job
  specificationHash: cd81fc5a31923ecdd386e0d1b247204469244337155f75826d86e8de5a9f5c52
  text: >
    # DP-FTRL, which uses correlated noise instead of amplification by sampling.
    Each record is used once every

    # eight rounds. Only its own node knows when, but the guarantee does not
    rely on that. Later rounds cancel

    # most of the noise of earlier ones.

    # See docs/explanation/differential-privacy.md.

    #

    #   althing testnet --job configs/jobs/digits-correlated-noise.yaml


    name: digits-correlated-noise

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 32 # four cycles, so each record is used four times
      serverLearningRate: 1
      momentum: 0.9
      expectedBatch: 180 # an eighth of about 1,150 training records, plus a margin
      evaluateEveryRounds: 8
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 1
      correlation: banded # or tree
      minimumSeparation: 8 # rounds between two uses of a record
- from: configs/jobs/digits-ditto-private.yaml
  kind: federated_learning job
  specificationHash: a2ace15a24a3b905ee00cb846f37c77b015d1499e53da5bfc6048272a8a812e7
  text: >
    # Personalization with Ditto. The global model has record-level differential
    privacy. Each organization also

    # trains a personal model on its own data, without noise and regularized
    toward the global model. No release

    # depends on the personal model, so it costs no budget, but it must not
    leave the organization.

    # See docs/explanation/non-iid-data.md.

    #

    #   althing testnet --job configs/jobs/digits-ditto-private.yaml


    name: digits-ditto-private

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 30
      serverLearningRate: 2
      momentum: 0.7
      expectedBatch: 575
      localLearningRate: 0.5 # for the personal model
      localBatch: 32
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      samplingRate: 0.5
      clippingNorm: 2
    personalization:
      method: ditto
      weight: 0.05
- from: configs/jobs/digits-gossip-private.yaml
  kind: federated_learning job
  specificationHash: 4720951cf834960abacaa8010d0e5ac25749e29b63e384ecc3438c725feb0c32
  text: >
    # Gossip learning with differential privacy, without a coordinator or a
    global model. Each node adds its own

    # noise and charges its budget before it sends a model to its neighbors.
    This costs much more accuracy than

    # distributed differential privacy, which requires secure aggregation
    (digits-8x8.yaml).

    # See docs/reference/experimental.md#gossip.

    #

    #   althing testnet --job configs/jobs/digits-gossip-private.yaml


    name: digits-gossip-private

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      schedule: gossip
      gossip:
        degree: 4 # neighbors per node; must be even
      algorithm: fedavg
      rounds: 20
      localEpochs: 1
      localLearningRate: 4
      localBatch: 300 # public; set it above samplingRate x the largest participant's record count
    privacy:
      mechanism: site_gaussian
      epsilon: 8 # per record, for all models that a node releases
      delta: 1.0e-6
      clippingNorm: 1
      samplingRate: 0.5
    aggregation:
      phaseTimeoutMs: 5000
      updateNormBound: 10
- from: configs/jobs/digits-gossip.yaml
  kind: federated_learning job
  specificationHash: 5c7442846cedd92da8a7b3a3fb6274d4ea873aa405722393e09e1834ede6ef87
  text: >
    # Gossip learning, without a coordinator or a global model. Each node
    averages its model with its neighbors on

    # a sparse random graph. Gossip has no secure aggregation, so neighbors see
    each other's models. The charter

    # must allow jobs without differential privacy. For a version with noise,
    use digits-gossip-private.yaml.

    # See docs/reference/experimental.md#gossip.

    #

    #   althing testnet --job configs/jobs/digits-gossip.yaml


    name: digits-gossip

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      schedule: gossip
      gossip:
        degree: 4 # neighbors per node; must be even
      algorithm: fedavg
      rounds: 30
      localEpochs: 2
      localLearningRate: 0.5
      localBatch: 32
    privacy:
      mechanism: none
    aggregation:
      phaseTimeoutMs: 5000 # how long an exchange waits for unresponsive neighbors
      updateNormBound: 10 # bounds the update from one round of local training
- from: configs/jobs/digits-norm-bound.yaml
  kind: federated_learning job
  specificationHash: f8a7023352a9b31cd4962703f9eaea7bc33da65e187d6911323b080a65513a4e
  text: >
    # FedAvg with an enforced norm bound. An update that exceeds the public
    bound is dropped, and its sender is

    # excluded from the job. The charter must allow jobs without differential
    privacy.

    # See docs/explanation/byzantine-robustness.md#norm-bounding.

    #

    #   althing testnet --job configs/jobs/digits-norm-bound.yaml


    name: digits-norm-bound

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: multilayer_perceptron
      hidden: [32]
    training:
      algorithm: fedavg
      rounds: 20
      localEpochs: 2
      localBatch: 32
      localLearningRate: 0.1
    privacy:
      mechanism: none
    aggregation:
      updateNormBound: 5 # initial bound; later rounds adapt it to the updates
    robustness:
      mode: norm_bound
      clientMomentum: 0.5
- from: configs/jobs/digits-organizations.yaml
  kind: federated_learning job
  specificationHash: 31fcb16c9db62195175b1a90ed63da5764860f122e4fd2dfe1a5c0db146fc6b7
  text: >
    # Client-level differential privacy, which protects an organization's entire
    contribution instead of one

    # record. It is meant for federations with hundreds of members. With only a
    few, the noise is so large that

    # the model learns little, so this file only shows the syntax.

    # See docs/explanation/differential-privacy.md.

    #

    #   althing testnet --job configs/jobs/digits-organizations.yaml


    name: digits-organizations

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedavg # several local steps; the whole update is clipped
      rounds: 5
      localEpochs: 1
      localBatch: 32
      localLearningRate: 0.1
      evaluateEveryRounds: 5
    privacy:
      mechanism: distributed_gaussian
      unit: client
      epsilon: 3 # per organization; the budget is charged about 7 per record
      delta: 1.0e-6
      clippingNorm: 0.5 # L2 bound on an organization's update
- from: configs/jobs/digits-own-layers.yaml
  kind: federated_learning job
  specificationHash: af523a3706642163847df49bc113eaba6d6a8d1794f56199b3b21ff22863782d
  text: >
    # Personalization with FedPer. Each organization keeps its last layer local,
    which also makes the aggregated

    # update smaller. With fedrep, the local layer is trained first. With fedbn,
    the normalization layers stay

    # local instead.

    # See docs/explanation/non-iid-data.md.

    #

    #   althing testnet --job configs/jobs/digits-own-layers.yaml


    name: digits-own-layers

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: multilayer_perceptron
      hidden: [32]
    training:
      algorithm: fedavg
      rounds: 20
      localEpochs: 2
      localBatch: 32
      localLearningRate: 0.2
    privacy:
      mechanism: none
    personalization:
      method: fedper
      ownLayers: 1
- from: configs/jobs/digits-reputation.yaml
  kind: federated_learning job
  specificationHash: 4cb9c7b984ff683178dc8a3e62aaf9b3b505a81ed79677faa257db5fda34b1b3
  text: >
    # Byzantine-robust training with reputation scores, without differential
    privacy. Updates must satisfy a

    # public norm bound. A participant whose updates keep pulling against the
    global model, or ahead of it, is

    # left out of the mean. The commands below add an attacker that negates its
    update, either within the bound

    # (bit-flip) or scaled by four (sign-flip).

    # See docs/explanation/byzantine-robustness.md#reputation.

    #

    #   althing testnet --nodes 7 --job configs/jobs/digits-reputation.yaml
    --attack bit-flip

    #   althing testnet --nodes 7 --job configs/jobs/digits-reputation.yaml
    --attack sign-flip


    name: digits-reputation

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedavg
      rounds: 15
      localEpochs: 1
      localBatch: 32
      localLearningRate: 0.5
    privacy:
      mechanism: none
    aggregation:
      updateNormBound: 4 # initial bound; later rounds adapt it to the updates
    robustness:
      mode: reputation
      attackers: 2 # f, here out of seven; must be less than half of the participants
      clientMomentum: 0.8
- from: configs/jobs/digits-scaffold.yaml
  kind: federated_learning job
  specificationHash: 8be6f291c4d3a35d26e54ccc35b77985ef598c399ec6f058eb6056630092e2ce
  text: >
    # SCAFFOLD for non-IID data. Control variates keep local training from
    drifting toward each organization's own

    # label distribution. Ditto adds a personal model for each organization. The
    charter must allow jobs without

    # differential privacy.

    # See docs/explanation/non-iid-data.md.

    #

    #   althing testnet --job configs/jobs/digits-scaffold.yaml


    name: digits-scaffold

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: multilayer_perceptron
      hidden: [32]
    training:
      algorithm: scaffold # fedavg, fedprox and fednova accept the same keys
      rounds: 20
      localEpochs: 3
      localBatch: 32
      localLearningRate: 0.1
    privacy:
      mechanism: none
    personalization:
      method: ditto # the personal model stays local; export it with `althing model export JOB --personal`
      weight: 0.1
      epochs: 2
- from: configs/jobs/digits-secret-sharing.yaml
  kind: federated_learning job
  specificationHash: 4caeaa76ea6b520355662aa101ef14e925e8715752052b5111a21b94de15b2ef
  text: >
    # Multi-Krum under MPC. The participants secret-share their updates, select
    the four that are closest to one

    # another, and reveal their mean. This tolerates one malicious participant
    in five without revealing

    # individual updates. The charter must allow jobs without differential
    privacy.

    # See docs/explanation/byzantine-robustness.md#robust-aggregation-under-mpc.

    #

    #   althing testnet --job configs/jobs/digits-secret-sharing.yaml


    name: digits-secret-sharing

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedavg
      rounds: 15
      localLearningRate: 0.2
      localBatch: 32
    privacy:
      mechanism: none
    aggregation:
      updateNormBound: 4
    robustness:
      mode: secret_sharing
      rule: multi_krum
      attackers: 1
      clientMomentum: 0.5
- from: configs/jobs/digits-selection.yaml
  kind: federated_learning job
  specificationHash: e607bacc723fc227a1654e09309770d44ded5595b7b397986ce57aabc0576aca
  text: >
    # Client selection. Each round invites the four participants that were
    selected least often and aggregates the

    # first three updates, so one straggler does not delay it. Every participant
    computes the selection from the

    # previous round's certified beacon. The coordinator has no say in it.

    # See docs/explanation/large-federations.md#client-selection.

    #

    #   althing testnet --job configs/jobs/digits-selection.yaml


    name: digits-selection

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 30
      serverLearningRate: 2
      momentum: 0.7
      # 0.5 x the 690 training records that three of the testnet's five nodes hold.
      expectedBatch: 345
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8 # assumes participation in every round: the selection is public, so it does not amplify privacy
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
    selection:
      strategy: fair
      size: 3
      overselection: 0.33
- from: configs/jobs/digits-tree.yaml
  kind: federated_learning job
  specificationHash: cb08fba4cf68f6ab5081b2feedcd010849f2d1cf9d306137ac29f9c4273abe01
  text: >
    # Hierarchical secure aggregation. Twelve participants form three cohorts of
    four, each with its own session

    # and coordinator. The cohort sums are added along a tree that all
    participants verify. Each cohort's sum is

    # visible, so the noise is calibrated for one cohort. At this size that only
    costs accuracy: use cohorts when

    # a federation is too large for one session.

    # See docs/explanation/large-federations.md#cohort-trees.

    #

    #   althing testnet --nodes 12 --job configs/jobs/digits-tree.yaml


    name: digits-tree

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 20
      serverLearningRate: 2
      momentum: 0.7
      expectedBatch: 575 # 0.5 x the testnet's 1,150 training records
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
    aggregation:
      cohortSize: 4 # minimum size; the beacon assigns participants to cohorts
      phaseTimeoutMs: 5000
- from: configs/jobs/encrypted-mean.yaml
  kind: encrypted sums job
  specificationHash: f08585df6ace08b9893a603a315dfb584697aac2c32ac0b80e24b696613a3009
  text: >
    # A differentially private mean, summed with homomorphic encryption under a
    key that no single party holds. It

    # works with two or more organizations, and an input stays encrypted even if
    all other parties collude.

    # See docs/how-to/mpc.md#compute-sums-without-an-honest-majority.

    #

    #   althing job submit configs/jobs/encrypted-mean.yaml


    name: encrypted-mean

    technique: homomorphic_encryption

    data:
      set: breast-cancer
    program:
      name: mean
      column: radius_mean
      bounds: [5, 30]
      where:
        - column: diagnosis
          equals: malignant
    privacy:
      mechanism: distributed_gaussian
      epsilon: 1
      delta: 1.0e-6
- from: configs/jobs/garbled-extremes.yaml
  kind: secure_mpc job
  specificationHash: 867df1efb5636705dd1de0c80e00734c7806734ba85ed418b704087310eb295c
  text: >
    # Finds the five largest values of a column across two or three
    organizations with garbled circuits, without

    # revealing who holds them.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/garbled-extremes.yaml


    name: garbled-extremes

    technique: secure_mpc

    protocol: garbled_circuits

    data:
      set: breast-cancer # its schema is in the built-in catalog
    program:
      name: extremes
      column: area_mean
      bounds: [100, 2600] # use public knowledge, not the data
      top: 5
    privacy:
      mechanism: none # the result is exact, so the charter and every participant's policy must allow it
- from: configs/jobs/garbled-largest-groups.yaml
  kind: secure_mpc job
  specificationHash: 1a1ef326883a18d64024a92a3e880f53c37ff92902c3a9586d987d0e8d60e191
  text: >
    # Finds the bin with the most records across two or three organizations with
    garbled circuits, without

    # revealing any count.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/garbled-largest-groups.yaml


    name: garbled-largest-groups

    technique: secure_mpc

    protocol: garbled_circuits

    data:
      set: breast-cancer # its schema is in the built-in catalog
    program:
      name: largest_groups
      by:
        - column: area_mean
          edges: [0, 400, 600, 800, 1200, 2600]
    privacy:
      mechanism: none # the result is exact, so the charter and every participant's policy must allow it
- from: configs/jobs/garbled-largest-site.yaml
  kind: secure_mpc job
  specificationHash: e0506f3c3a7aa3f7a30238b4d9ccc25c24cac0fbbf45ed8749647e440b4d957b
  text: >
    # Finds which of three organizations has the largest mean with garbled
    circuits. No mean is revealed, not even

    # the largest.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/garbled-largest-site.yaml


    name: garbled-largest-site

    technique: secure_mpc

    protocol: garbled_circuits

    data:
      set: breast-cancer # its schema is in the built-in catalog
    program:
      name: largest_site
      compared: { measure: mean, column: area_mean, bounds: [100, 2500] } # use public knowledge, not the data
    privacy:
      mechanism: none # the result is exact, so the charter and every participant's policy must allow it
- from: configs/jobs/garbled-median.yaml
  kind: secure_mpc job
  specificationHash: 728a763eed62037edc8ee4cf245a37fede98c907a1442892c6783ed65b3711dd
  text: >
    # Computes the median of a column across two organizations with garbled
    circuits. No other value and no record

    # count is revealed.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/garbled-median.yaml


    name: garbled-median

    technique: secure_mpc

    protocol: garbled_circuits

    data:
      set: breast-cancer # its schema is in the built-in catalog
      # from: [PEER, PEER] # with three members: the two data holders; the third only computes
    program:
      name: median
      column: area_mean
      bounds: [100, 2500] # use public knowledge, not the data
      recordsPerSite: 500 # at least the public size of the larger dataset
    privacy:
      mechanism: none # the result is exact, so the charter and every participant's policy must allow it
- from: configs/jobs/letter-recognition-utility.yaml
  kind: federated_learning job
  specificationHash: 78dbbe71b1afff279e4a9ac1e18430ff0e2c205878bffe3e37b4b9bf28dd49e5
  text: >
    # Utility-based client selection (Oort). Each round selects four of five
    participants: three by reported loss

    # and one uniformly at random. A loss report is one public byte, noised
    locally and charged to the budget. It

    # needs a few hundred test records to be informative. A participant can lie
    to get one of the three slots, but

    # cannot influence the fourth.

    # See docs/explanation/large-federations.md#client-selection.

    #

    #   althing testnet --job configs/jobs/letter-recognition-utility.yaml


    name: letter-recognition-utility

    technique: federated_learning

    data:
      set: letter-recognition
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 20
      serverLearningRate: 16
      momentum: 0.9
      # 0.3 x the 10,240 training records that four of the testnet's five nodes hold.
      expectedBatch: 3072
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.3
    selection:
      strategy: utility
      size: 4
      exploration: 0.25
- from: configs/jobs/letter-recognition.yaml
  kind: federated_learning job
  specificationHash: 93382e73bd80fb885a3abdbb5a9999e684906d6b7d1708812313dac6f9ab1bc6
  text: >
    # Classifies capital letters from 16 image features (20,000 records, 26
    classes). The job trains with DP-SGD

    # and secure aggregation. To run it in your own federation, register a
    dataset named letter-recognition at

    # every organization and use `althing job submit`.

    # The learning rate, momentum and clipping norm were tuned on this public
    dataset. Tuning on private data

    # costs privacy, so tune on a similar public dataset or use `althing tune`.

    # See docs/how-to/write-a-job.md.

    #

    #   althing testnet --data letter-recognition


    name: letter-recognition

    technique: federated_learning

    data:
      set: letter-recognition # its schema is in the built-in catalog
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd # one aggregated gradient per round
      rounds: 40
      serverLearningRate: 16
      momentum: 0.9
      # A public estimate, so that no record count is revealed: 0.3 x the testnet's 12,800 training records.
      expectedBatch: 3840
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
      epsilon: 8 # per record, for the whole job
      delta: 1.0e-6
      clippingNorm: 2 # L2 bound on each per-example gradient
      samplingRate: 0.3 # probability that a record is sampled in a round
- from: configs/jobs/mnist10k-convolutional.yaml
  kind: federated_learning job
  specificationHash: 7dff40741ff850d63328a7fafee61f46cb15b28f0ea56c5cd29dbd55a284aade
  text: >
    # Classifies MNIST digits with a small convolutional network designed for
    DP-SGD.

    # The architecture and learning rate were tuned on this public dataset.
    Tuning on private data costs privacy,

    # so tune on a similar public dataset or use `althing tune`.

    # See docs/reference/model-formats.md.

    #

    #   althing testnet --job configs/jobs/mnist10k-convolutional.yaml


    name: mnist10k-convolutional

    technique: federated_learning

    data:
      set: mnist10k # its schema is in the built-in catalog
    model:
      kind: compact_convolutional # 26,000 parameters; group normalization and tanh tolerate noise well
      inputShape: [28, 28, 1] # height, width, channels
    training:
      algorithm: fedsgd
      rounds: 60
      serverLearningRate: 0.5
      momentum: 0.9
      # A public estimate, so that no record count is revealed: 0.2 x the testnet's 6,400 training records.
      expectedBatch: 1280
      evaluateEveryRounds: 5
    privacy:
      mechanism: distributed_gaussian
      server_side: true # validates that no party ever holds a sum without its noise
      epsilon: 8
      delta: 1.0e-6
      clipping: automatic # normalizes every gradient, so the clipping norm needs no tuning
      clippingNorm: 1
      samplingRate: 0.2
    aggregation:
      phaseTimeoutMs: 20000 # convolutional rounds need more time
- from: configs/jobs/mnist10k-five-million.yaml
  kind: federated_learning job
  specificationHash: 0e71520e186f7fba55ca7cfc752ae7c7ce93e5058d112b2da03d0344171efcbb
  text: >
    # Trains a model with 5,000,922 parameters using DP-SGD and compression.
    Each participant transfers less than

    # 10 MB per round, upload and download combined. A round sends a quarter of
    the rotated gradient's

    # coordinates, at the bit width that the noise and cohort size require.

    # See docs/explanation/large-federations.md#compression.

    #

    #   althing testnet --job configs/jobs/mnist10k-five-million.yaml


    name: mnist10k-five-million

    technique: federated_learning

    data:
      set: mnist10k # its schema is in the built-in catalog
    model:
      kind: multilayer_perceptron
      hidden: [2048, 1648]
      activation: tanh
    training:
      algorithm: fedsgd
      rounds: 5
      serverLearningRate: 0.25
      momentum: 0.5
      expectedBatch: 1280 # 0.2 x the testnet's 6,400 training records
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 1
      samplingRate: 0.2
    compression:
      rotation: hadamard
      coordinates: random
      share: 0.25
    aggregation:
      phaseTimeoutMs: 60000 # allows a small machine to compute a gradient of this size
- from: configs/jobs/mnist10k-shallow.yaml
  kind: federated_learning job
  specificationHash: 24d9f23c107dde746c41c6acec7d8d0ecc0bfd613ce3792455a27077e0d4ec20
  text: >
    # Classifies MNIST digits with one convolution, pooled and normalized, under
    a linear output layer.

    # `npm run bench -- mnist` compares this job with Opacus on the pooled
    records.

    # The network and its settings were chosen on this public dataset. Tuning on
    private data costs privacy, so

    # tune on a similar public dataset or use `althing tune`.

    # See docs/explanation/federated-accuracy.md.

    #

    #   althing testnet --job configs/jobs/mnist10k-shallow.yaml


    name: mnist10k-shallow

    technique: federated_learning

    data:
      set: mnist10k # its schema is in the built-in catalog
    model:
      kind: layers # 6,586 parameters
      inputShape: [28, 28, 1] # height, width, channels
      layers:
        - { kind: conv2d, filters: 16, kernelSize: [7, 7], strides: [2, 2], padding: same, useBias: false }
        - { kind: activation, function: relu }
        - { kind: averagePool2d, poolSize: [4, 4], strides: [2, 2] }
        - { kind: groupNorm, groups: 16 }
        - { kind: flatten }
    training:
      algorithm: fedsgd
      rounds: 100 # ten epochs
      serverLearningRate: 0.1 # 0.05 at epsilon 2
      momentum: 0.8
      # Room for 3,400 training records at one organization, enough for a small testnet. A small value lowers
      # the noise. For larger organizations, raise it and the learning rate by the same factor.
      expectedBatch: 340
      evaluateEveryRounds: 25
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 4.9
      samplingRate: 0.1
    aggregation:
      phaseTimeoutMs: 20000 # the first round compiles the network
- from: configs/jobs/mnist10k-small-steps.yaml
  kind: federated_learning job
  specificationHash: e3235d36da9d07d98f4aedaf7d38dea4f1ec4e01af9687f308bf29aef5f13c9f
  text: >
    # Classifies MNIST digits with a small convolutional network, in many small
    DP-SGD steps.

    # `npm run bench -- mnist` compares this job with Opacus on the pooled
    records.

    # The learning rate was chosen on this public dataset. Tuning on private
    data costs privacy, so tune on a

    # similar public dataset or use `althing tune`.

    # See docs/explanation/federated-accuracy.md.

    #

    #   althing testnet --job configs/jobs/mnist10k-small-steps.yaml


    name: mnist10k-small-steps

    technique: federated_learning

    data:
      set: mnist10k # its schema is in the built-in catalog
    model:
      kind: compact_convolutional # 26,106 parameters
      inputShape: [28, 28, 1] # height, width, channels
    training:
      algorithm: fedsgd
      rounds: 200 # ten epochs
      optimizer: adam
      serverLearningRate: 0.008
      momentum: 0.5
      # A public estimate, so that no record count is revealed: 0.05 x the testnet's 6,400 training records.
      expectedBatch: 320
      evaluateEveryRounds: 50
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 1
      samplingRate: 0.05
    aggregation:
      phaseTimeoutMs: 20000 # the first round compiles the network
- from: configs/jobs/mnist10k.yaml
  kind: federated_learning job
  specificationHash: cb9249ad9881b0de027dacc3549b0cd2dca36e9964cf1a05d543f98c7d5ff371
  text: >
    # Classifies 28x28 grayscale images of handwritten digits (10,000 records,
    10 classes). The job trains with

    # DP-SGD and secure aggregation. To run it in your own federation, register
    a dataset named mnist10k at every

    # organization and use `althing job submit`.

    # The learning rate, momentum and clipping norm were tuned on this public
    dataset. Tuning on private data

    # costs privacy, so tune on a similar public dataset or use `althing tune`.

    # See docs/how-to/write-a-job.md.

    #

    #   althing testnet --data mnist10k


    name: mnist10k

    technique: federated_learning

    data:
      set: mnist10k # its schema is in the built-in catalog
    model:
      kind: multilayer_perceptron # 100,180 parameters
      hidden: [126]
      activation: tanh
    training:
      algorithm: fedsgd # one aggregated gradient per round
      rounds: 30
      serverLearningRate: 2
      momentum: 0.5
      # A public estimate, so that no record count is revealed: 0.2 x the testnet's 6,400 training records.
      expectedBatch: 1280
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
      epsilon: 8 # per record, for the whole job
      delta: 1.0e-6
      clippingNorm: 4 # L2 bound on each per-example gradient
      samplingRate: 0.2 # probability that a record is sampled in a round
- from: configs/jobs/mpc-correlation.yaml
  kind: secure_mpc job
  specificationHash: f99a05512648a90d140ede06089e4a138da352c1981bb80814341ad9f0b5207d
  text: >
    # Computes correlations under MPC. The means, variances and covariances stay
    secret-shared.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-correlation.yaml


    name: mpc-correlation

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer
    program:
      name: correlation
      columns:
        - { column: radius_mean, bounds: [5, 30] }
        - { column: texture_mean, bounds: [5, 40] }
        - { column: smoothness_mean, bounds: [0.05, 0.17] }
    privacy:
      mechanism: none
- from: configs/jobs/mpc-group-by.yaml
  kind: secure_mpc job
  specificationHash: 0541b4013d0521dd16644bf37217261be3cdd89ca329aa9029845669e9a57f9a
  text: >
    # Computes the count, mean and standard deviation of a column for each group
    under MPC.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-group-by.yaml


    name: mpc-group-by

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer
    program:
      name: group_by
      by:
        - column: diagnosis
          categories: [benign, malignant]
      column: concavity_mean
      bounds: [0, 0.45]
    privacy:
      mechanism: none
- from: configs/jobs/mpc-histogram.yaml
  kind: secure_mpc job
  specificationHash: 1ae932124679889063b7d34b02582fcb26fb580db75c50d5d8c4c98688367856
  text: >
    # Computes a histogram of all organizations' records under MPC. Cells with
    fewer than 10 records are

    # suppressed.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-histogram.yaml


    name: mpc-histogram

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer
    program:
      name: histogram
      by: # one cell for each combination
        - column: diagnosis
          categories: [benign, malignant]
        - column: radius_mean
          edges: [0, 10, 15, 20, 40] # bin i holds edges[i] <= value < edges[i + 1]
      minimumRecords: 10
    privacy:
      mechanism: none
- from: configs/jobs/mpc-joined-correlation.yaml
  kind: secure_mpc job
  specificationHash: 03977c642f11d3bb63896aab202370d51d1f3638fe5f60293d7144cb6f7063ed
  text: >
    # Correlates a hospital's column with a laboratory's under MPC, over the
    patients that both hold. Each

    # organization registers its own columns and a key column under the same
    dataset name.

    # See docs/how-to/mpc.md#correlate-columns-held-by-different-organizations.

    #

    #   althing job submit configs/jobs/mpc-joined-correlation.yaml


    name: mpc-joined-correlation

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: patients
      records: 500 # number of records from the intersection
      # from: [PEER, PEER] # the data holders; a third organization only computes
    program:
      name: correlation
      columns:
        - column: systolic_pressure # held by the hospital
          bounds: [80, 220]
        - column: cholesterol # held by the laboratory
          bounds: [2, 12]
    privacy:
      mechanism: none
- from: configs/jobs/mpc-linear-regression.yaml
  kind: secure_mpc job
  specificationHash: 567cb60117a1ae893dc8e517c8941c8b14fc0c4f4204812a11cc3a1b734ea5e0
  text: >
    # Fits a least-squares linear regression to all organizations' records under
    MPC.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-linear-regression.yaml


    name: mpc-linear-regression

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer
    program:
      name: linear_regression
      target: { column: concavity_mean, bounds: [0, 0.45] }
      features:
        - { column: radius_mean, bounds: [5, 30] }
        - { column: texture_mean, bounds: [5, 40] }
        - { column: compactness_mean, bounds: [0, 0.35] }
    privacy:
      mechanism: none
- from: configs/jobs/mpc-logistic-regression.yaml
  kind: secure_mpc job
  specificationHash: 0f32550ee82a1ac00a65b0233a100aabf1f27ef7baa3c1892c167ff34b3cb352
  text: >
    # Fits a logistic regression under MPC and reports the odds ratios of
    malignancy for three features. The

    # records stay secret-shared.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-logistic-regression.yaml


    name: mpc-logistic-regression

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer
    program:
      name: logistic_regression
      positive:
        column: diagnosis
        equals: malignant
      features: # default: all features in the schema
        - { column: radius_mean, bounds: [5, 30] }
        - { column: texture_mean, bounds: [5, 40] }
        - { column: compactness_mean, bounds: [0, 0.35] }
    privacy:
      mechanism: none
- from: configs/jobs/mpc-mean.yaml
  kind: secure_mpc job
  specificationHash: 2cedff873ea99964e2f1810c96f6c01c366180f28cd22bef6fa7fb0daad51e3b
  text: >
    # Computes a differentially private mean of one column. The noise is sampled
    under MPC.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-mean.yaml


    name: mpc-mean

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer
    program:
      name: mean
      column: radius_mean
      bounds: [5, 30]
      where:
        - column: diagnosis
          equals: malignant
    privacy:
      mechanism: distributed_gaussian
      epsilon: 1
      delta: 1.0e-6
- from: configs/jobs/mpc-perceptron.yaml
  kind: secure_mpc job
  specificationHash: dbdbd186674e1fb69b4da930ad2ea878bd625d0d05966e123edcc6375a3e69dd
  text: >
    # Trains a small neural network under MPC to classify tumors as benign or
    malignant. The records stay

    # secret-shared.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-perceptron.yaml


    name: mpc-perceptron

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer # uses all 30 features in the schema
    program:
      name: perceptron
      target:
        column: diagnosis
        categories: [benign, malignant]
      recordsPerSite: 400 # at least the public size of the largest dataset; a node with more refuses the job
      hidden: 4
      steps: 200 # assumes that half of the rows are padding; more padding needs more steps
      batches: 32
    privacy:
      mechanism: none
- from: configs/jobs/mpc-quantiles.yaml
  kind: secure_mpc job
  specificationHash: 3dbe663bf526a84cc8410bcc7580f0079c6866d94a12c0dc2bd04072cdc097e7
  text: |
    # Computes quantiles under MPC. The counts behind them are not revealed.
    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
    #
    #   althing job submit configs/jobs/mpc-quantiles.yaml

    name: mpc-quantiles
    technique: secure_mpc
    protocol: secret_sharing
    data:
      set: breast-cancer
    program:
      name: quantiles
      column: area_mean
      bounds: [100, 2500]
      fractions: [0.1, 0.25, 0.5, 0.75, 0.9]
    privacy:
      mechanism: none
- from: configs/jobs/mpc-scoring.yaml
  kind: secure_mpc job
  specificationHash: 80db269f106d3e67eabcb15066d807419bb3808b1cd930fd47b2c1b5dca6a39a
  text: >
    # Trains a model under MPC and uses it to score tumors with large nuclei,
    which are left out of training. Each

    # organization learns the scores of its own records, and can reconstruct the
    model from them.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-scoring.yaml


    name: mpc-scoring

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer
    program:
      name: scoring
      positive:
        column: diagnosis
        equals: malignant
      where: # selects the training records
        - { column: radius_mean, between: [0, 18] }
      scored:
        where:
          - { column: radius_mean, between: [18.01, 40] }
    privacy:
      mechanism: none
- from: configs/jobs/mpc-sum.yaml
  kind: secure_mpc job
  specificationHash: 8ee80119770a19159850261a741745e844c2242df3ad6bd5116a8dabf179a89c
  text: >
    # Sums one column under MPC. Each organization's subtotal stays
    secret-shared.

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-sum.yaml


    name: mpc-sum

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: breast-cancer # its schema is in the built-in catalog
    program:
      name: sum
      column: area_mean
      bounds: [100, 2500] # use public knowledge, not the data; values outside are clamped
    privacy:
      mechanism: none # the sum is exact, so the charter and every participant's policy must allow it
- from: configs/jobs/mpc-survival.yaml
  kind: secure_mpc job
  specificationHash: 1b6d2a4ccea505e6123f3ba51d91b68fecf8fec6220d54b928274c416b7deaa0
  text: >
    # Computes Kaplan-Meier curves for two treatment arms and a log-rank test
    under MPC. The bundled dataset is

    # synthetic (scripts/simulated-trial.ts).

    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.

    #

    #   althing job submit configs/jobs/mpc-survival.yaml


    name: mpc-survival

    technique: secure_mpc

    protocol: secret_sharing

    data:
      set: simulated-trial
    program:
      name: survival
      time: months
      until: 36
      step: 1 # times are whole months
      event:
        column: outcome
        equals: died # all other records are censored
      by:
        column: arm
        categories: [control, treatment]
    privacy:
      mechanism: none
- from: configs/jobs/mpc-variance.yaml
  kind: secure_mpc job
  specificationHash: c5a69cb7d3f0bfed26730eb23164160ce43a8b25d5fa39f42be1aaa2d204f890
  text: |
    # Computes the variance and mean of one column under MPC.
    # See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
    #
    #   althing job submit configs/jobs/mpc-variance.yaml

    name: mpc-variance
    technique: secure_mpc
    protocol: secret_sharing
    data:
      set: breast-cancer
    program:
      name: variance
      column: texture_mean
      bounds: [5, 40]
    privacy:
      mechanism: none
- from: configs/jobs/psi-multi-pass.yaml
  kind: psi job
  specificationHash: 3e747b48c956c4a75672a6845f696eb02726e6fed29844c551183dd543a2828c
  text: >
    # Privacy-preserving record linkage between two organizations. Multi-pass
    PSI tolerates typos and missing

    # values.

    # See docs/how-to/psi.md#link-records-despite-typos, and
    docs/explanation/psi.md for error rates.

    #

    #   althing job submit configs/jobs/psi-multi-pass.yaml


    name: psi-multi-pass

    technique: psi

    data:
      set: patients # each schema lists its key columns in the order below: key: [given_name, surname, ...]
      maximumRecords: 10000 # upper bound for both datasets; a tight bound finds more pairs
    keys:
      passes: auto
      fields:
        - { kind: given_name }
        - { kind: family_name }
        - { kind: house_number }
        - { kind: street }
        - { kind: street } # the second address line
        - { kind: city }
        - { kind: postcode }
        - { kind: category, name: state }
        - { kind: date }
        - { kind: id, name: social_security_number }
    privacy:
      mechanism: none # links are exact, so the charter and both policies must allow it
- from: configs/jobs/psi.yaml
  kind: psi job
  specificationHash: 804994dc3668c31ac249a87faeb5e6ea1224a193954fa953cc7ddb99d0bfe388
  text: >
    # Private set intersection (PSI) between two organizations, on name and date
    of birth. Each node writes the

    # matching records to its own disk.

    # See docs/how-to/psi.md.

    #

    #   althing job submit configs/jobs/psi.yaml


    name: psi

    technique: psi

    data:
      set: patients # both register this name, with a key column such as "Zoë Müller;3.4.1980"
      # from: [PEER, PEER]   # the two parties, if the federation has more members
      maximumRecords: 1000000 # upper bound for both datasets
    keys:
      separator: ";"
      fields:
        - { kind: text } # ignores case, accents, spaces and punctuation
        - { kind: date, order: day_first }
    # results: { to: [PEER] } # who learns the intersection; default: both

    privacy:
      mechanism: none # the intersection is exact, so the charter and both policies must allow it
- from: configs/jobs/query-example.yaml
  kind: query job
  specificationHash: fa69829c74474b976dc2962ac275f5fead0ca21292aef7a21167e52c1c184e5e
  text: >
    # A differentially private query: a contingency table of tumor size by
    diagnosis. Every participant must have

    # registered a dataset named breast-cancer.

    # See docs/how-to/queries.md.

    #

    #   althing job submit configs/jobs/query-example.yaml


    name: query-example

    technique: query

    data:
      set: breast-cancer # its schema is in the built-in catalog
    query:
      kind: contingencyTable
      by: # take categories and edges from public knowledge, never from the data
        - column: diagnosis
          categories: [benign, malignant]
        - column: radius_mean
          edges: [0, 10, 15, 20, 40] # bin i holds edges[i] <= value < edges[i + 1]
      where: # all conditions must hold; records that do not match are charged too
        - column: texture_mean
          between: [5, 45] # inclusive
      privacy:
        epsilon: 1 # each record falls in one cell, so the table costs the same as one count
        delta: 1.0e-6
      maximumRecordsPerSite: 100000 # public upper bound on each participant's record count
- from: configs/jobs/spambase-boosted-trees.yaml
  kind: job for tables
  text: >
    # Detects spam (4,601 records) with differentially private gradient-boosted
    trees. All other keys use their

    # defaults.

    # See docs/how-to/boosted-trees.md.

    #

    #   althing testnet --job configs/jobs/spambase-boosted-trees.yaml


    name: spambase-boosted-trees

    technique: federated_learning

    data:
      set: spambase # its schema is in the built-in catalog
    model:
      kind: boosted_trees
    training:
      rounds: 60
    privacy:
      mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
      epsilon: 2 # per record, for the whole job including binning
      delta: 1.0e-6
- from: configs/jobs/spambase-explainable.yaml
  kind: job for tables
  text: >
    # Detects spam (4,601 records) with a differentially private explainable
    boosting machine. All other keys use

    # their defaults.

    # See docs/how-to/boosted-trees.md.

    #

    #   althing testnet --job configs/jobs/spambase-explainable.yaml


    name: spambase-explainable

    technique: federated_learning

    data:
      set: spambase # its schema is in the built-in catalog
    model:
      kind: explainable_boosting
    training:
      rounds: 60
    privacy:
      mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
      epsilon: 2 # per record, for the whole job including binning
      delta: 1.0e-6
- from: configs/jobs/spambase.yaml
  kind: federated_learning job
  specificationHash: 102e2e0dfd5fdb3c416e4594de5de15e521e9deb653561ef732f9fe8e9096df8
  text: >
    # Detects spam from word and character frequencies (4,601 records). The job
    trains with DP-SGD and secure

    # aggregation. To run it in your own federation, register a dataset named
    spambase at every organization and

    # use `althing job submit`.

    # The learning rate, momentum and clipping norm were tuned on this public
    dataset. Tuning on private data

    # costs privacy, so tune on a similar public dataset or use `althing tune`.

    # See docs/how-to/write-a-job.md.

    #

    #   althing testnet --data spambase


    name: spambase

    technique: federated_learning

    data:
      set: spambase # its schema is in the built-in catalog
    model:
      kind: logistic_regression
    training:
      algorithm: fedsgd # one aggregated gradient per round
      rounds: 30
      serverLearningRate: 16
      momentum: 0.8
      # A public estimate, so that no record count is revealed: 0.5 x the testnet's 2,945 training records.
      expectedBatch: 1472
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
      epsilon: 8 # per record, for the whole job
      delta: 1.0e-6
      clippingNorm: 1 # L2 bound on each per-example gradient
      samplingRate: 0.5 # probability that a record is sampled in a round
- from: configs/jobs/study.yaml
  kind: study job
  specificationHash: 079a51adc3dcc9c57195c07492308fb578be6cde8b8075609166e65e54a8c257
  text: >
    # The analysis of a trial under one approval: Table 1, odds ratios, survival
    curves and hazard ratios. The data is

    # bundled and synthetic. See docs/how-to/studies.md.

    #

    #   althing job submit configs/jobs/study.yaml


    name: study

    technique: study

    data:
      set: simulated-trial
      where: age >= 30
    privacy:
      mechanism: none # or distributed_gaussian, with one epsilon for the whole study
    analyses:
      - { kind: table_one, by: arm, columns: [age, outcome] }
      - { kind: glm, family: binomial, formula: outcome ~ arm + age }
      - { kind: kaplan_meier, time: months, event: outcome, by: arm }
      - { kind: cox, formula: "Surv(months, outcome) ~ arm + age" }
- from: configs/jobs/trial-cohort.yaml
  kind: federated_learning job
  specificationHash: 380a43840adfe54991ab3de870ff7b090ea0b83ca01082bf256d3496e013822d
  text: >
    # Trains on a cohort of the bundled, synthetic trial, with a derived label
    and a derived feature.

    # See docs/how-to/cohorts.md.

    #

    #   althing job submit configs/jobs/trial-cohort.yaml


    name: trial-cohort

    technique: federated_learning

    data:
      set: simulated-trial
      where: age >= 50 and (outcome = 'died' or months >= 12) # follow-up covers the first year
      derive:
        died_within_year: { expression: outcome = 'died' and months < 12 }
        treated_age: { expression: "case when arm = 'treatment' then age else 0 end", bounds: [0, 100] }
      label: died_within_year
    model:
      kind: logistic_regression
    training:
      algorithm: fedsgd
      rounds: 30
      serverLearningRate: 0.5
      momentum: 0.9
      expectedBatch: 200 # public, so it allows for the whole dataset
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
- from: configs/tuning/digits-8x8.yaml
  kind: tuning
  text: >
    # Private hyperparameter tuning on one organization's own data. The full
    cost is charged to the dataset's

    # budget before the first trial, and only the best candidate is revealed.

    # See docs/how-to/tune-a-job.md.

    #

    #   althing tune configs/jobs/digits-8x8.yaml configs/tuning/digits-8x8.yaml


    candidates:
      - { serverLearningRate: 0.5, momentum: 0 }
      - { serverLearningRate: 0.5, momentum: 0.5 }
      - { serverLearningRate: 2, momentum: 0.5 }
      - { serverLearningRate: 2, momentum: 0.5, clippingNorm: 4 }
    epsilon: 2 # per record, for the whole search

    delta: 1.0e-6

    meanTrials: 6 # expected number of trials; the actual number is secret

    shape: 1 # geometric distribution

    score: accuracy # the ten digits are equally common; a rare label needs auc
- from: docs/how-to/boosted-trees.md
  kind: differential_privacy trees job
  text: >
    name: readmissions

    technique: differential_privacy # federated_learning to train with other
    members

    data: { set: patients }

    model: { kind: explainable_boosting }

    training: { rounds: 20 } # 100 by default

    privacy: { epsilon: 1 }
- from: docs/how-to/change-the-rules.md
  kind: rules file
  text: |
    privacyFloor:
      allowExactResults: true
- from: docs/how-to/let-a-member-be-away.md
  kind: federation rules
  text: |
    minimumSurvivorFraction: 0.6   # A round can finish with two of three.
    minimumCohort: 2               # A job can start with two.
    jobDefaults:
      waitFor: quorum              # Its start does not wait for the third.
- from: docs/how-to/mpc.md
  kind: secure_mpc job
  specificationHash: 1b6d2a4ccea505e6123f3ba51d91b68fecf8fec6220d54b928274c416b7deaa0
  text: |
    name: mpc-survival
    technique: secure_mpc
    protocol: secret_sharing
    data: { set: simulated-trial }
    program:
      name: survival
      time: months
      until: 36
      event: { column: outcome, equals: died }
      by: { column: arm, categories: [control, treatment] }
    privacy: { mechanism: none }
- from: docs/how-to/prepare-data.md
  kind: data description
  text: |
    name: readmissions
    label: { kind: class, column: readmitted, classes: ["no", "yes"] }
    features:
      scale: symmetric # map the bounds to [-1, 1]
      columns:
        age: { kind: number, unit: years, bounds: [0, 110] }
        weight_kg: { kind: number, unit: kg, bounds: [0, 250], missing: 75 }
        ward: { kind: category, values: [surgery, medicine, pediatrics] }
        smoker: { kind: yes-no, missing: "no" }
        admitted: { kind: date, bounds: [2015-01-01, 2030-12-31] }
    ignore: [patient_id, patient_name]
- from: docs/how-to/prepare-data.md
  kind: mapping
  text: >
    age: { column: Alter, values: { "> 89": 90 } }

    weight_kg: { column: Gewicht_g, factor: 0.001, missingValues: [-99] }

    ward: { column: Station, values: { CHI: surgery, IM1: medicine, IM2:
    medicine } }

    ignore: [Bemerkung]
- from: docs/how-to/psi.md
  kind: psi job
  specificationHash: 438a204343232b9c8468d9ba81285147b036e0df343b343be600478b75d29028
  text: >
    name: link-patients

    technique: psi

    data: { set: patients, maximumRecords: 10000 }

    keys:
      passes: auto
      fields: [{ kind: given_name }, { kind: family_name }, { kind: date }, { kind: postcode }]
    privacy: { mechanism: none }
- from: docs/how-to/queries.md
  kind: questions
  text: |
    epsilon: 1
    queries:
      - kind: mode
        by: { column: lettr, categories: [A, B, C, D, E] }
        weight: 2
      - { kind: quantile, column: width, bounds: [0, 15], fraction: 0.5 }
- from: docs/how-to/select-records.md
  kind: study job
  text: >
    name: pbc-baseline

    technique: study

    data: { set: pbc }

    privacy: { mechanism: none }

    levels: { edema: [0, 0.5, 1] }

    labels:
      chol: Cholesterol
      edema: { label: Edema, levels: { "0": None, "0.5": Controlled, "1": Resistant } }
    analyses:
      - kind: cox
        formula: Surv(futime, died) ~ factor(edema) + age + chol
        where: [age >= 40, stage > 1]
        onePerPerson: { first: day }
- from: docs/how-to/studies.md
  kind: study job
  text: >
    name: recurrence-risk

    technique: study

    data: { set: gbsg2, where: age >= 18 }

    privacy: { mechanism: none }

    analyses:
      - { kind: table_one, by: arm, columns: [age, menopause, grade] }
      - { kind: glm, family: binomial, formula: recurred ~ age + menopause + grade }
      - { kind: kaplan_meier, time: days, event: recurred, by: arm }
      - { kind: cox, formula: "Surv(days, recurred) ~ arm + age + grade" }
- from: docs/how-to/survival.md
  kind: study job
  text: >
    name: recurrence

    technique: study

    data: { set: gbsg2 }

    privacy: { mechanism: none }

    analyses:
      - { kind: kaplan_meier, time: time, event: cens, by: horTh, times: [365, 1825] }
      - kind: cox
        formula: Surv(time, cens) ~ horTh + tgrade + pnodes
        proportionalHazardsTest: true
- from: docs/how-to/vertical-learning.md
  kind: data description
  text: |
    name: blood-values
    key: patient
    label: { kind: none }
    features:
      count: 2
      bounds: [[0, 400], [3, 20]]
      scale: symmetric
- from: docs/how-to/vertical-learning.md
  kind: vertical trees job
  specificationHash: 65d09a4ddce7ae237474f97be917ec9ccec5ab1ff2295e025f36df136e4dd554
  text: |
    name: diagnosis-trees
    technique: vertical_learning
    data: { set: patients, records: 500, classes: [benign, malignant] }
    keys:
      fields: [{ kind: text }]
    model: { kind: boosted_trees, trees: 25, depth: 2 }
    privacy: { mechanism: site_gaussian, epsilon: 2, delta: 1.0e-6 }
    aggregation: { minimumSurvivors: 3, contributionTimeoutMs: 60000 }
- from: docs/how-to/write-a-job.md
  kind: federated_learning job
  text: |
    name: readmissions
    technique: federated_learning # the default for a job with a model
    data: { set: patients }
    model: { kind: logistic_regression }
    privacy: { epsilon: 2 }
- from: docs/reference/trainers.md
  kind: data description
  text: |
    name: wards-v1
    label: { kind: class, column: outcome, classes: [home, stays] }
    features: { heldBy: trainer }
- from: docs/reference/jobs/differential-privacy-boosted-trees.md
  kind: differential_privacy trees job
  text: |
    name: readmission-trees
    technique: differential_privacy
    data: { set: patients }
    model: { kind: explainable_boosting } # or boosted_trees
    training: { rounds: 20 }
    privacy: { epsilon: 1 }
- from: docs/reference/jobs/differential-privacy.md
  kind: differential_privacy job
  text: |
    name: readmissions
    technique: differential_privacy
    data: { set: patients }
    model: { kind: logistic_regression }
    privacy: { epsilon: 2 }
- from: docs/reference/jobs/federated-learning-boosted-splines.md
  kind: boosted splines job
  text: |
    name: readmission-exact
    technique: federated_learning
    data: { set: patients }
    model: { kind: boosted_splines }
    privacy: { mechanism: none }
- from: docs/reference/jobs/federated-learning-boosted-trees.md
  kind: job for tables
  text: |
    name: readmission-trees
    technique: federated_learning
    data: { set: patients }
    model: { kind: explainable_boosting } # or boosted_trees
    training: { rounds: 60 }
    privacy: { epsilon: 2 }
- from: docs/reference/jobs/federated-learning.md
  kind: federated_learning job
  text: |
    name: readmissions
    technique: federated_learning
    data: { set: patients }
    model: { kind: logistic_regression }
    privacy: { epsilon: 2 }
- from: docs/reference/jobs/homomorphic-encryption-regression.md
  kind: encrypted regression job
  specificationHash: 8db24db993b08ce787ea032db0673f4b2f8c8d93d385e6f27c9645f4142e9949
  text: >
    name: tumors-encrypted

    technique: homomorphic_encryption

    data: { set: patients, records: 500 } # minimum size of the intersection

    model: { kind: logistic_regression }

    training: { steps: 100, batch: 256 }

    privacy: { mechanism: none } # each party learns the exact gradients for its
    own columns
- from: docs/reference/jobs/homomorphic-encryption-sums.md
  kind: encrypted sums job
  specificationHash: a872264b6e6510b8e28b263c3f011ffe2db019139f65d4b5301f7fc1c398a46b
  text: |
    name: mean-radius
    technique: homomorphic_encryption
    data: { set: breast-cancer }
    program: { name: mean, column: radius_mean, bounds: [5, 30] }
    privacy: { mechanism: distributed_gaussian, epsilon: 1, delta: 1.0e-6 }
- from: docs/reference/jobs/local-training.md
  kind: local_training job
  text: |
    name: readmission-local
    technique: local_training
    data: { set: patients }
    model: { kind: boosted_splines } # may be left out
    privacy: { mechanism: none }
- from: docs/reference/jobs/psi.md
  kind: psi job
  specificationHash: dd51602ceb9fb0868a6d12eb2977f66a5edc6183abc5a3860489ce52416a6beb
  text: |
    name: shared-patients
    technique: psi
    data: { set: patients } # with a key column such as "Zoë Müller;3.4.1980"
    keys:
      separator: ";"
      fields:
        - { kind: text } # ignores case, accents, spaces and punctuation
        - { kind: date, order: day_first }
    privacy: { mechanism: none } # the intersection is exact
- from: docs/reference/jobs/query-trained.md
  kind: evaluation job
  text: |
    name: evaluation
    technique: query
    data: { set: patients }
    model: # replace the job's ID and the hash with your model's
      kind: trained
      job: 66e24ef633f2a1b07c5d9e8f30412a6b7c8d9e0f1a2b3c4d5e6f708192a3b4c5
      hash: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
    evaluation:
      by: { column: sex, categories: [female, male] }
      privacy: { epsilon: 1, delta: 1.0e-6 }
- from: docs/reference/jobs/query.md
  kind: query job
  specificationHash: 2ef1ef0c201e425ffc132080e7177ba2398f85781ae5fb370b1aa8cb97479e25
  text: |
    name: mean-radius
    technique: query
    data: { set: breast-cancer }
    query:
      kind: mean
      column: radius_mean
      bounds: [5, 30] # from public knowledge, never from the data
      privacy: { epsilon: 1, delta: 1.0e-6 }
- from: docs/reference/jobs/secure-mpc-garbled-circuits.md
  kind: secure_mpc job
  specificationHash: 6113af9a31ec476324b821502970c9503712a963f9667e1173ecaaeec91cd389
  text: |
    name: median-area
    technique: secure_mpc
    protocol: garbled_circuits
    data: { set: breast-cancer }
    program:
      name: median
      column: area_mean
      bounds: [100, 2500] # from public knowledge, never from the data
      recordsPerSite: 500 # at least the public size of the larger dataset
    privacy: { mechanism: none }
- from: docs/reference/jobs/secure-mpc-secret-sharing.md
  kind: secure_mpc job
  specificationHash: 7c4f7d1bc3d8a4b26a4759bd621631213eab42081e11695adf1ecffbbf800155
  text: |
    name: mean-radius
    technique: secure_mpc
    protocol: secret_sharing
    data: { set: breast-cancer }
    program: { name: mean, column: radius_mean, bounds: [5, 30] }
    privacy: { mechanism: distributed_gaussian, epsilon: 1, delta: 1.0e-6 }
- from: docs/reference/jobs/study.md
  kind: study job
  specificationHash: 5647b658b5ccab7d024dead146f737073500f5747f62ef1de7fbc4caa08e8772
  text: >
    name: trial

    technique: study

    data: { set: simulated-trial, where: age >= 30 }

    privacy: { mechanism: none } # exact; or distributed_gaussian, with one
    epsilon for the whole study

    analyses:
      - { kind: table_one, by: arm, columns: [age, outcome] }
      - { kind: glm, family: binomial, formula: outcome ~ arm + age }
      - { kind: kaplan_meier, time: months, event: outcome, by: arm }
      - { kind: cox, formula: "Surv(months, outcome) ~ arm + age" }
- from: docs/reference/jobs/vertical-learning-boosted-trees.md
  kind: vertical trees job
  specificationHash: 1ce3e0bf0b73226e3605a639ca5a7c90edd9d3255bc585c044a5fd57cea5541f
  text: >
    name: tumors-trees

    technique: vertical_learning

    data:
      set: patients
      records: 500 # records from the intersection to train on
      classes: [benign, malignant]
    model: { kind: boosted_trees, trees: 25, depth: 2 }

    privacy: { mechanism: site_gaussian, epsilon: 2, delta: 1.0e-6,
    labelEpsilon: 1.4 }
- from: docs/reference/jobs/vertical-learning.md
  kind: vertical_learning job
  specificationHash: e58bfadd633643c694e8e3cb59c5af9ff9f1bfa75e3bead67824db8cb217a82a
  text: |
    name: tumors-split
    technique: vertical_learning
    data:
      set: patients
      records: 500 # minimum size of the intersection
      classes: [benign, malignant]
    model: { kind: split_logistic_regression }
    training: { epochs: 8, batch: 64, learningRate: 1 }
    privacy: { mechanism: distributed_gaussian, epsilon: 8, delta: 1.0e-6 }
