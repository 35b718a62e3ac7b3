- from: configs/federation.example.yaml
  kind: federation rules
  text: >
    # Rules of a federation, as its founder proposes them:

    #

    #   althing federation create demo --rules federation.example.yaml

    #

    # They become part of the founding charter; changing them later takes a
    quorum of the

    # members. Every key may be left out.


    # Share of the members assumed to be malicious or broken at once: f =
    floor(fraction * n).

    # A decision takes floor((n + f) / 2) + 1 signatures.

    assumedCorruptFraction: 0.2

    # No job begins with fewer participants than this.

    minimumCohort: 3

    # Share of a round's participants that must survive for its sum to be
    opened.

    minimumSurvivorFraction: 0.8

    privacyFloor:
      # Largest epsilon and delta that a job may spend of one data set.
      maximumEpsilon: 8
      maximumDelta: 1.0e-5
      requireDifferentialPrivacy: true
    dataRequirements:
      # Records that a participant must bring.
      minimumRecords: 100
    # The key that members hold together (docs/keys.md).

    thresholdKey:
      # Days after which all shares of it are renewed.
      refreshDays: 30
      # Members that can use it together; without this line a quorum less those assumed to be malicious.
      # threshold: 3
- from: configs/node.example.yaml
  kind: node.yaml
  text: >
    # yaml-language-server: $schema=./node.schema.json

    # Configuration of one Althing node. Every key but organization.name may be
    left out; the

    # values below are the defaults unless a comment says otherwise. `althing
    init` writes a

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
- from: configs/jobs/breast-cancer-vertical-trees.yaml
  kind: vertical trees job
  specificationHash: 7862a2f10a3b707e79758d9016f7db9586e1a746aaeff561f5a1d52b3a95df78
  text: >
    # Boosted trees over different measurements of the same patients. The
    organization that submits

    # this job has their diagnoses. Each registers its own columns with a key
    column, under one name:

    #

    #   althing data add patients ours.csv --description ours.yaml     (see
    docs/vertical-trees.md)


    name: breast-cancer-vertical-trees

    technique: vertical_learning

    data:
      set: patients
      records: 500 # so many common records are trained on
      classes: [benign, malignant] # as in the submitter's own description
    keys:
      fields: [{ kind: text }] # capitals, accents, spaces and punctuation do not count
    model:
      kind: boosted_trees
      trees: 25 # of each organization
      depth: 2
    privacy:
      mechanism: site_gaussian # each organization adds all the noise for its own rows
      epsilon: 2 # of a row at any one organization, over the whole job
      delta: 1.0e-6
      labelEpsilon: 1.4 # the others see each diagnosis once, and one in five is flipped
    aggregation:
      minimumSurvivors: 3 # wait for all three
      contributionTimeoutMs: 60000 # time to grow all of an organization's trees
- from: configs/jobs/breast-cancer-vertical.yaml
  kind: vertical_learning job
  specificationHash: b59332aeaa57bd673ede72d1e8f50a15af99cafa53e349028b20ee37e73fb70a
  text: >
    # Three organizations have different measurements of the same patients, and
    the one that submits

    # this job has their diagnoses. Each registers its own columns with a key
    column, under one name:

    #

    #   althing data add patients ours.csv --description ours.yaml     (see
    docs/vertical.md)


    name: breast-cancer-vertical

    technique: vertical_learning

    data:
      set: patients
      records: 500 # so many at least must be common to all, by key
      classes: [benign, malignant] # as in the submitter's own description
    keys:
      fields: [{ kind: text }] # capitals, accents, spaces and punctuation do not count
    model:
      kind: split_logistic_regression # or split_network
    training:
      epochs: 8
      batch: 64
      learningRate: 1
    privacy:
      mechanism: distributed_gaussian # noise at the cut, in shares under the masks
      epsilon: 8 # of each record, over the whole job
      delta: 1.0e-6
      activationNorm: 1 # L2 bound of what a record sends through the cut
      errorNorm: 1 # L2 bound of what comes back for it
      gradientNorm: 1 # L2 bound of its gradient in an own part
    aggregation:
      minimumSurvivors: 3
- from: configs/jobs/breast-cancer.yaml
  kind: federated_learning job
  specificationHash: 60df103e393001f6467ded6222a3d995ee4f806495e5712e235a4fcafa94db51
  text: >
    # Benign and malignant breast tumours from measurements of cell nuclei (569
    records).

    # The testnet trains this job with --data breast-cancer; it works as well
    with

    # `althing job submit` where every organization has registered a data set
    named breast-cancer.

    # Step size, momentum and clipping norm were chosen by trying them on this
    public set. On

    # data of your own such trials cost privacy: choose from a public set that
    resembles it.


    name: breast-cancer

    technique: federated_learning

    data:
      set: breast-cancer # described in the built-in catalog
    model:
      kind: logistic_regression
    training:
      algorithm: fedsgd # one summed gradient a round
      rounds: 30
      serverLearningRate: 0.5
      momentum: 0.9
      # A public number, so that nobody's record count is told: 0.5 of the 364 training records of the testnet.
      expectedBatch: 182
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 8 # spent over all rounds together, for each record
      delta: 1.0e-6
      clippingNorm: 2 # L2 bound of one record's gradient
      samplingRate: 0.5 # probability with which a record joins a round
    aggregation:
      phaseTimeoutMs: 5000 # how long a phase waits for those who are silent
- from: configs/jobs/digits-8x8.yaml
  kind: federated_learning job
  specificationHash: 253b696d2b98a67ef4c162af5d6d08dd7c4b0dacdd8332d778be0967add1c01f
  text: >
    # Handwritten digits of 8x8 grey values (1,797 records, 10 classes).

    # The testnet trains this job with --data digits-8x8; it works as well with

    # `althing job submit` where every organization has registered a data set
    named digits-8x8.

    # Step size, momentum and clipping norm were chosen by trying them on this
    public set. On

    # data of your own such trials cost privacy: choose from a public set that
    resembles it.


    name: digits-8x8

    technique: federated_learning

    data:
      set: digits-8x8 # described in the built-in catalog
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd # one summed gradient a round
      rounds: 30
      serverLearningRate: 2
      momentum: 0.7
      # A public number, so that nobody's record count is told: 0.5 of the 1,150 training records that five sites have between them in the testnet.
      expectedBatch: 575
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 8 # spent over all rounds together, for each record
      delta: 1.0e-6
      clippingNorm: 2 # L2 bound of one record's gradient
      samplingRate: 0.5 # probability with which a record joins a round
    aggregation:
      phaseTimeoutMs: 5000 # how long a phase waits for those who are silent
- from: configs/jobs/digits-adaptive-clipping.yaml
  kind: federated_learning job
  specificationHash: 8e8ae5dff869d5a74bc023e39a3e5950f679393de2e3ba18df038a050474dd83
  text: >
    # Scanned digits of 8x8 grey values; the clipping norm follows the median of
    the gradients' norms,

    # which is learned from a noised count and paid for within epsilon.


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
      optimizer: adam # its step does not depend on the size of the gradients, so neither on the norm
      serverLearningRate: 0.02
      momentum: 0.9 # adam's beta1
      expectedBatch: 350 # 0.3 of about 1,150 training records
      evaluateEveryRounds: 5
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clipping: adaptive
      clippingNorm: 1 # of the first round
      targetQuantile: 0.5 # half of the gradients stay whole
      samplingRate: 0.3
      noiseSchedule: linear # less noise towards the end, where steps must be finer
      noiseRatio: 0.7
- from: configs/jobs/digits-adaptive-noise.yaml
  kind: federated_learning job
  specificationHash: 5d62c1ce584f999ddaff0e06ee88e37a44985ed4c6e13da920d0559ea9597f45
  text: >
    # Scanned digits of 8x8 grey values; each round's noise is decided from the
    losses that earlier rounds

    # released, within a filter that keeps the whole inside epsilon whatever is
    decided.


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
      expectedBatch: 350 # 0.3 of about 1,150 training records
      evaluateEveryRounds: 2 # the noise is decided by evaluations
    privacy:
      mechanism: distributed_gaussian
      epsilon: 4
      delta: 1.0e-6
      clippingNorm: 1
      samplingRate: 0.3
      noiseSchedule: adaptive # less noise each time the loss stalls
      noiseRatio: 0.5 # the least noise over the most
- from: configs/jobs/digits-buffered.yaml
  kind: federated_learning job
  specificationHash: 6c3ef1ca5a86d95bfa52153602dd8f7cb1c7da9a23b751c88c6940f3d0ed758c
  text: >
    # The digits again, in buffered asynchronous rounds: every site trains at
    its own pace, and a round takes the

    # first three contributions that are ready. One that was trained from an
    older model counts less, by

    # 1 / sqrt(1 + the rounds it missed); one that missed more than four is
    thrown away and trained anew.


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
      # For three contributions: 0.5 of the 690 training records that three of five sites have in the testnet.
      expectedBatch: 345
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8 # as if every site were in every round; a site is charged for the rounds that took what it made
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
- from: configs/jobs/digits-clear.yaml
  kind: federated_learning job
  specificationHash: 21215e72ef8a88eaa56a6e31c328f4dd0d24e1ce815035157a20ef39e4ba4970
  text: >
    # Handwritten digits, with every site's vector shown to all participants and
    their coordinate median taken:

    # up to one of five sites may send what it likes. No secure aggregation of
    updates; only the evaluation is

    # still summed under masks. For federations whose charter permits jobs
    without differential privacy.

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
      mode: clear
      rule: coordinate_median
      attackers: 1
      clientMomentum: 0.5
- from: configs/jobs/digits-clustered.yaml
  kind: federated_learning job
  specificationHash: c992b1cb79a3ea166cea93e78a38bea4ab20dd966b1aa2bab54d6e635ad4a300
  text: >
    # Scanned digits with two common models: after the joint rounds every
    organization trains the one that

    # fits its records best. Both are summed under the same masks, so nobody
    learns who chose which.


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
      mode: none # said, because clusters cannot have the enforced bound that jobs have otherwise
- from: configs/jobs/digits-compressed.yaml
  kind: federated_learning job
  specificationHash: 8775f9557a80451c69878b5a8d5d3adad2e5a9e20f308dba5126a3bed888045a
  text: >
    # Handwritten digits of 8x8 grey values, in private, with a fifth of the
    bytes: updates are rotated, so that

    # few bits are enough for each coordinate, and half of the coordinates are
    sent in a round, the same at

    # all sites. How many bits a coordinate takes follows from the noise and the
    number of organizations.

    # The testnet runs it with --job configs/jobs/digits-compressed.yaml.


    name: digits-compressed

    technique: federated_learning

    data:
      set: digits-8x8 # described in the built-in catalog
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 30
      serverLearningRate: 2
      momentum: 0.7
      expectedBatch: 575 # 0.5 of the 1,150 training records that five sites have between them in the testnet
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 2 # bounds the whole gradient, sent or not
      samplingRate: 0.5
    compression:
      rotation: hadamard
      coordinates: random # drawn from public randomness for each round
      share: 0.5
    aggregation:
      phaseTimeoutMs: 5000
- from: configs/jobs/digits-correlated-noise.yaml
  kind: federated_learning job
  specificationHash: cd81fc5a31923ecdd386e0d1b247204469244337155f75826d86e8de5a9f5c52
  text: >
    # Scanned digits of 8x8 grey values without secret sampling (DP-FTRL): each
    record takes part in one

    # round of every eight, known to its site alone but claimed as no
    protection, and the noise of

    # one round is largely taken back by the next ones.


    name: digits-correlated-noise

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd
      rounds: 32 # four cycles: each record takes part four times
      serverLearningRate: 1
      momentum: 0.9
      expectedBatch: 180 # an eighth of about 1,150 training records, and some room
      evaluateEveryRounds: 8
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 1
      correlation: banded # or tree
      minimumSeparation: 8 # rounds from one use of a record to its next
- from: configs/jobs/digits-ditto-private.yaml
  kind: federated_learning job
  specificationHash: a2ace15a24a3b905ee00cb846f37c77b015d1499e53da5bfc6048272a8a812e7
  text: >
    # Scanned digits: a common model with differential privacy for each record,
    and beside it a personal model

    # at every organization, trained on its own records without noise and pulled
    towards the common one.

    # Nothing that is released depends on the personal model, so it costs no
    budget; it must stay where it is.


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
      localLearningRate: 0.5 # of the personal model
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
    # Handwritten digits without a coordinator and without a common model,
    private towards the

    # neighbours: every model that leaves a node carries that site's own noise,
    paid for before it

    # leaves. The testnet runs it: npm run testnet -- --job THIS FILE

    # Noise that each site adds all by itself costs much more accuracy than
    noise in shares under

    # masks, which needs a coordinator's sum (digits-8x8.yaml).


    name: digits-gossip-private

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      schedule: gossip
      gossip:
        degree: 4 # neighbours of a node, even
      algorithm: fedavg
      rounds: 20
      localEpochs: 1
      localLearningRate: 4
      localBatch: 300 # a public number, above what any one site samples: samplingRate x its records, and some room
    privacy:
      mechanism: site_gaussian
      epsilon: 8 # of all models that a site releases, together, for each of its records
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
    # Handwritten digits without a coordinator and without a common model: every
    node averages with

    # its neighbours on a sparse random graph. The testnet runs it: npm run
    testnet -- --job THIS FILE

    # There are no masks in gossip, so neighbours see each other's models. Here
    without differential

    # privacy, which the charter has to allow (requireDifferentialPrivacy:
    false, technique none);

    # digits-gossip-private.yaml is the same with each site's own noise.


    name: digits-gossip

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      schedule: gossip
      gossip:
        degree: 4 # neighbours of a node, even
      algorithm: fedavg
      rounds: 30
      localEpochs: 2
      localLearningRate: 0.5
      localBatch: 32
    privacy:
      mechanism: none
    aggregation:
      phaseTimeoutMs: 5000 # how long an exchange waits for neighbours that are silent
      updateNormBound: 10 # of one round's local training
- from: configs/jobs/digits-norm-bound.yaml
  kind: federated_learning job
  specificationHash: f8a7023352a9b31cd4962703f9eaea7bc33da65e187d6911323b080a65513a4e
  text: >
    # Scanned digits of 8x8 grey values, without differential privacy but with
    every organization's update held

    # to a public bound: what is longer is left out of the sum, and its sender
    of the job. For federations

    # whose charter allows jobs without differential privacy.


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
      updateNormBound: 5 # of the first round; then it follows what was sent
    robustness:
      mode: norm_bound
      clientMomentum: 0.5
- from: configs/jobs/digits-organizations.yaml
  kind: federated_learning job
  specificationHash: 8cd7d69d151faf244d547da0ace1ea5b889f131979df011977d84ecfc824a58b
  text: >
    # Scanned digits of 8x8 grey values with epsilon for each organization's
    whole part in the job, not for

    # each record. Hiding one organization among few takes so much noise that
    little is learned: this

    # is for federations of hundreds. Here it shows how the job is written.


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
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 0.5 # L2 bound of an organization's update
- from: configs/jobs/digits-own-layers.yaml
  kind: federated_learning job
  specificationHash: af523a3706642163847df49bc113eaba6d6a8d1794f56199b3b21ff22863782d
  text: >
    # Scanned digits with the last layer kept at every organization (FedPer): it
    is in no sum, and what is

    # summed is smaller for it. fedrep trains the own layer first, fedbn keeps
    normalization layers instead.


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
    # Digits without noise, but with reputation: every update is held to a
    public length, and who has pulled against

    # the common model for rounds, or ahead of it, is left out of the mean
    (docs/robustness.md). To see it, with an

    # organization that sends the opposite of its update, within the bound, or
    four times as long:

    #   npm run testnet -- --nodes 7 --job configs/jobs/digits-reputation.yaml
    --attack bit-flip

    #   npm run testnet -- --nodes 7 --job configs/jobs/digits-reputation.yaml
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
      updateNormBound: 4 # of the first round; then it follows what was sent
    robustness:
      mode: reputation
      attackers: 2 # of seven: f, below half of the participants
      clientMomentum: 0.8
- from: configs/jobs/digits-scaffold.yaml
  kind: federated_learning job
  specificationHash: 8be6f291c4d3a35d26e54ccc35b77985ef598c399ec6f058eb6056630092e2ce
  text: >
    # Scanned digits at organizations whose records differ, without differential
    privacy: control variates keep

    # many local steps from drifting towards each organization's own mix of
    digits, and every organization

    # gets a model of its own beside the common one. For federations whose
    charter allows jobs without

    # differential privacy.


    name: digits-scaffold

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: multilayer_perceptron
      hidden: [32]
    training:
      algorithm: scaffold # fedavg, fedprox and fednova take the same keys
      rounds: 20
      localEpochs: 3
      localBatch: 32
      localLearningRate: 0.1
    privacy:
      mechanism: none
    personalization:
      method: ditto # never leaves its organization: althing model export JOB --personal
      weight: 0.1
      epochs: 2
- from: configs/jobs/digits-secret-sharing.yaml
  kind: federated_learning job
  specificationHash: 4caeaa76ea6b520355662aa101ef14e925e8715752052b5111a21b94de15b2ef
  text: >
    # Handwritten digits, with updates that nobody sees: sites share them among
    all, who work out on shares which four lie

    # nearest to each other, and open the mean of these. One of five sites may
    send what it likes. For federations whose

    # charter permits jobs without differential privacy.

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
    # The digits again, with three of the participants in each round's sum,
    whoever was asked least often before.

    # Four are asked and the first three inputs count, so that a slow site holds
    nobody up. Who is asked follows

    # from the certified beacon of the round before: every participant computes
    it, and no coordinator has a say.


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
      # For three sites: 0.5 of the 690 training records that three of five have in the testnet.
      expectedBatch: 345
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8 # as if every site were in every round: that it is not is no secret, and is not counted on
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
    selection:
      strategy: fair
      size: 3
      overselection: 0.33
- from: configs/jobs/digits-strict.yaml
  kind: federated_learning job
  specificationHash: 6581b992ae384df672303cf1b22551e138a1ab523e9ec404f5517b44cfaef4db
  text: >
    # Scanned digits of 8x8 grey values with the strictest robustness under
    secure aggregation: each round sums

    # only the organizations that a score over secret-shared sketches of their
    updates selects. For 10 to 40

    # organizations. Each of them makes its own update private before it is
    sketched or masked.


    name: digits-strict

    technique: federated_learning

    data:
      set: digits-8x8
    model:
      kind: softmax_regression
    training:
      algorithm: fedavg
      rounds: 8
      localEpochs: 1
      localBatch: 24
      localLearningRate: 0.5
      evaluateEveryRounds: 4
    privacy:
      mechanism: site_gaussian
      epsilon: 8
      delta: 1.0e-6
      samplingRate: 0.1
    aggregation:
      updateNormBound: 3
    robustness:
      mode: strict
      attackers: 2 # among ten, selects six; at least the corrupt ones that the charter assumes
      clientMomentum: 0.5
- from: configs/jobs/digits-tree.yaml
  kind: federated_learning job
  specificationHash: cb08fba4cf68f6ab5081b2feedcd010849f2d1cf9d306137ac29f9c4273abe01
  text: >
    # Scanned digits of 8x8 grey values, summed in cohorts: three of four
    organizations each, where twelve take part.

    # Every cohort has a session and a coordinator of its own, and the cohorts'
    sums are added along a tree that

    # everybody checks. Each cohort's sum can be seen by itself, so its noise is
    made for one cohort: with so few

    # organizations that costs accuracy and gains nothing; it is made for more
    than one session can hold.

    #

    #   npm run testnet -- --nodes 12 --job configs/jobs/digits-tree.yaml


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
      expectedBatch: 575 # 0.5 of the 1,150 training records of all together in the testnet
    privacy:
      mechanism: distributed_gaussian
      epsilon: 8
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
    aggregation:
      cohortSize: 4 # at least; the beacon deals
      phaseTimeoutMs: 5000
- from: configs/jobs/letter-recognition-utility.yaml
  kind: federated_learning job
  specificationHash: 78dbbe71b1afff279e4a9ac1e18430ff0e2c205878bffe3e37b4b9bf28dd49e5
  text: >
    # Capital letters again, with four of five participants in each round: three
    by the losses that sites report,

    # one drawn uniformly (Oort). Every site's report is one byte that everybody
    sees, noised at the site and

    # charged; it is worth something from some hundred held-out records on, and
    can be a lie: that earns a place

    # among the three and has no influence on the fourth.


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
      # For four sites: 0.3 of the 10,240 training records that four of five have in the testnet.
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
    # Capital letters from 16 measurements of their images (20,000 records, 26
    classes).

    # The testnet trains this job with --data letter-recognition; it works as
    well with

    # `althing job submit` where every organization has registered a data set
    named letter-recognition.

    # Step size, momentum and clipping norm were chosen by trying them on this
    public set. On

    # data of your own such trials cost privacy: choose from a public set that
    resembles it.


    name: letter-recognition

    technique: federated_learning

    data:
      set: letter-recognition # described in the built-in catalog
    model:
      kind: softmax_regression
    training:
      algorithm: fedsgd # one summed gradient a round
      rounds: 40
      serverLearningRate: 16
      momentum: 0.9
      # A public number, so that nobody's record count is told: 0.3 of the 12,800 training records of the testnet.
      expectedBatch: 3840
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 8 # spent over all rounds together, for each record
      delta: 1.0e-6
      clippingNorm: 2 # L2 bound of one record's gradient
      samplingRate: 0.3 # probability with which a record joins a round
    aggregation:
      phaseTimeoutMs: 5000 # how long a phase waits for those who are silent
- from: configs/jobs/mnist10k-convolutional.yaml
  kind: federated_learning job
  specificationHash: 7dff40741ff850d63328a7fafee61f46cb15b28f0ea56c5cd29dbd55a284aade
  text: >
    # Handwritten digits of 28x28 grey values by a small convolutional network
    made for private training.

    # `npm run testnet -- --job configs/jobs/mnist10k-convolutional.yaml`

    # The network and step size were chosen on this public set; on data of your
    own such trials cost

    # privacy: choose from a public set that resembles it, or by `althing tune`.


    name: mnist10k-convolutional

    technique: federated_learning

    data:
      set: mnist10k # described in the built-in catalog
    model:
      kind: compact_convolutional # 26,000 parameters: group normalization and tanh bear noise well
      inputShape: [28, 28, 1] # height, width, channels
    training:
      algorithm: fedsgd
      rounds: 60
      serverLearningRate: 0.5
      momentum: 0.9
      # A public number, so that nobody's record count is told: 0.2 of the 6,400 training records of the testnet.
      expectedBatch: 1280
      evaluateEveryRounds: 5
    privacy:
      mechanism: distributed_gaussian
      server_side: true # checked: nobody ever holds a sum without its noise
      epsilon: 8
      delta: 1.0e-6
      clipping: automatic # every gradient is scaled to the norm, so there is no norm to choose
      clippingNorm: 1
      samplingRate: 0.2
    aggregation:
      phaseTimeoutMs: 20000 # a round of a convolutional network takes seconds
- from: configs/jobs/mnist10k-five-million.yaml
  kind: federated_learning job
  specificationHash: 0e71520e186f7fba55ca7cfc752ae7c7ce93e5058d112b2da03d0344171efcbb
  text: >
    # A model of 5,000,922 parameters, trained in private, in less than 10 MB a
    round and participant, both

    # directions together: of the rotated gradient a quarter of the coordinates
    is sent in a round, in as

    # many bits as noise and cohort need.

    # The testnet runs it with --job configs/jobs/mnist10k-five-million.yaml.


    name: mnist10k-five-million

    technique: federated_learning

    data:
      set: mnist10k # described in the built-in catalog
    model:
      kind: multilayer_perceptron
      hidden: [2048, 1648]
      activation: tanh
    training:
      algorithm: fedsgd
      rounds: 5
      serverLearningRate: 0.25
      momentum: 0.5
      expectedBatch: 1280 # 0.2 of the 6,400 training records of the testnet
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
      phaseTimeoutMs: 60000 # a gradient of 5 million parameters takes a while on a small machine
- from: configs/jobs/mnist10k.yaml
  kind: federated_learning job
  specificationHash: cb9249ad9881b0de027dacc3549b0cd2dca36e9964cf1a05d543f98c7d5ff371
  text: >
    # Handwritten digits of 28x28 grey values (10,000 records, 10 classes).

    # The testnet trains this job with --data mnist10k; it works as well with

    # `althing job submit` where every organization has registered a data set
    named mnist10k.

    # Step size, momentum and clipping norm were chosen by trying them on this
    public set. On

    # data of your own such trials cost privacy: choose from a public set that
    resembles it.


    name: mnist10k

    technique: federated_learning

    data:
      set: mnist10k # described in the built-in catalog
    model:
      kind: multilayer_perceptron # 100,180 parameters
      hidden: [126]
      activation: tanh
    training:
      algorithm: fedsgd # one summed gradient a round
      rounds: 30
      serverLearningRate: 2
      momentum: 0.5
      # A public number, so that nobody's record count is told: 0.2 of the 6,400 training records of the testnet.
      expectedBatch: 1280
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 8 # spent over all rounds together, for each record
      delta: 1.0e-6
      clippingNorm: 4 # L2 bound of one record's gradient
      samplingRate: 0.2 # probability with which a record joins a round
    aggregation:
      phaseTimeoutMs: 5000 # how long a phase waits for those who are silent
- from: configs/jobs/query-example.yaml
  kind: query job
  specificationHash: fa69829c74474b976dc2962ac275f5fead0ca21292aef7a21167e52c1c184e5e
  text: >
    # A question to the records of all participants: how tumour sizes are
    spread, by diagnosis.

    # `althing job submit configs/jobs/query-example.yaml` asks it where every
    organization has

    # registered a data set named breast-cancer; docs/queries.md has the other
    kinds of questions.


    name: query-example

    technique: query

    data:
      set: breast-cancer # described in the built-in catalog
    query:
      kind: contingencyTable
      by: # all from what is publicly known, never read from the records
        - column: diagnosis
          categories: [benign, malignant]
        - column: radius_mean
          edges: [0, 10, 15, 20, 40] # cell i holds edges[i] <= value < edges[i + 1]
      where: # all conditions must hold; every record is charged, whether it meets them or not
        - column: texture_mean
          between: [5, 45] # both ends included
      privacy:
        epsilon: 1 # one record is in one cell, so the whole table costs what a count costs
        delta: 1.0e-6
      maximumRecordsPerSite: 100000 # public; no site has more
    aggregation:
      phaseTimeoutMs: 5000 # how long a phase waits for those who are silent
- from: configs/jobs/spambase-boosted-trees.yaml
  kind: job for tables
  text: >
    # Spam and other mail (4,601 records), by a model for tables. All other keys
    have defaults: docs/trees.md.

    # Try it: npx althing testnet --job configs/jobs/spambase-boosted-trees.yaml


    name: spambase-boosted-trees

    technique: federated_learning

    data:
      set: spambase # described in the built-in catalog
    model:
      kind: boosted_trees
    training:
      rounds: 60
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 2 # spent over all rounds together, bins included, for each record
      delta: 1.0e-6
- from: configs/jobs/spambase-explainable.yaml
  kind: job for tables
  text: >
    # Spam and other mail (4,601 records), by a model for tables. All other keys
    have defaults: docs/trees.md.

    # Try it: npx althing testnet --job configs/jobs/spambase-explainable.yaml


    name: spambase-explainable

    technique: federated_learning

    data:
      set: spambase # described in the built-in catalog
    model:
      kind: explainable_boosting
    training:
      rounds: 60
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 2 # spent over all rounds together, bins included, for each record
      delta: 1.0e-6
- from: configs/jobs/spambase.yaml
  kind: federated_learning job
  specificationHash: 102e2e0dfd5fdb3c416e4594de5de15e521e9deb653561ef732f9fe8e9096df8
  text: >
    # Spam and other mail from frequencies of words and characters (4,601
    records).

    # The testnet trains this job with --data spambase; it works as well with

    # `althing job submit` where every organization has registered a data set
    named spambase.

    # Step size, momentum and clipping norm were chosen by trying them on this
    public set. On

    # data of your own such trials cost privacy: choose from a public set that
    resembles it.


    name: spambase

    technique: federated_learning

    data:
      set: spambase # described in the built-in catalog
    model:
      kind: logistic_regression
    training:
      algorithm: fedsgd # one summed gradient a round
      rounds: 30
      serverLearningRate: 16
      momentum: 0.8
      # A public number, so that nobody's record count is told: 0.5 of the 2,945 training records of the testnet.
      expectedBatch: 1472
      evaluateEveryRounds: 1
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 8 # spent over all rounds together, for each record
      delta: 1.0e-6
      clippingNorm: 1 # L2 bound of one record's gradient
      samplingRate: 0.5 # probability with which a record joins a round
    aggregation:
      phaseTimeoutMs: 5000 # how long a phase waits for those who are silent
- from: configs/tuning/digits-8x8.yaml
  kind: tuning
  text: >
    # Settings to try on one organization's own records before a job is
    proposed:

    # `althing tune configs/jobs/digits-8x8.yaml configs/tuning/digits-8x8.yaml`

    # Charged whole to the data set's budget before the first trial; only the
    best candidate is told.


    candidates:
      - { serverLearningRate: 0.5, momentum: 0 }
      - { serverLearningRate: 0.5, momentum: 0.5 }
      - { serverLearningRate: 2, momentum: 0.5 }
      - { serverLearningRate: 2, momentum: 0.5, clippingNorm: 4 }
    epsilon: 2 # of the whole tuning, for each record

    delta: 1.0e-6

    meanTrials: 6 # trials on average; how many there are is secret

    shape: 1 # geometric
- from: docs/getting-started.md
  kind: federated_learning job
  specificationHash: 253b696d2b98a67ef4c162af5d6d08dd7c4b0dacdd8332d778be0967add1c01f
  text: >
    name: digits-8x8

    technique: federated_learning

    data:
      set: digits-8x8 # the name under which each organization registered its records
    model:
      kind: softmax_regression # or multilayer_perceptron, convolutional, recurrent, layers ...
    training:
      algorithm: fedsgd
      rounds: 30
      serverLearningRate: 2
      momentum: 0.7
      expectedBatch: 575 # public number: about samplingRate x all records
    privacy:
      mechanism: distributed_gaussian # noise in shares under the masks
      epsilon: 8 # over all rounds together, for each record
      delta: 1.0e-6
      clippingNorm: 2
      samplingRate: 0.5
- from: docs/jobs.md
  kind: data description
  text: >
    name: readmissions

    label:
      kind: class # number: with public bounds; none: another organization has the labels (vertical learning)
      column: readmitted
      classes: ["no", "yes"] # in the order of a model's outputs
    features:
      scale: symmetric # bounds are mapped to [-1, 1]; unit: to [0, 1]; none: not at all, for the tokens of an embedding
      columns: # in the order of a model's inputs
        age: { kind: number, unit: years, bounds: [0, 110] }
        weight_kg: { kind: number, unit: kg, bounds: [0, 250], missing: 75 }
        ward: { kind: category, values: [surgery, medicine, paediatrics] }
        smoker: { kind: yes-no, missing: "no" }
        admitted: { kind: date, bounds: [2015-01-01, 2030-12-31] }
    key: patient_id # optional: names each record alike at every organization;
    no feature, never part of a model

    ignore: [patient_name, comment] # columns that files may have and nobody
    reads
- from: docs/keys.md
  kind: federation rules
  text: |
    thresholdKey:
      threshold: 4
      refreshDays: 7
- from: docs/queries.md
  kind: questions
  text: |
    epsilon: 1
    queries:
      - kind: count
        where: [{ column: lettr, equals: A }]
        answers: { least: 0, largest: 2000, step: 1 }
      - kind: mode
        by: { column: lettr, categories: [A, B, C, D, E] }
        weight: 2
      - kind: quantile
        column: width
        bounds: [0, 15]
        fraction: 0.5
- from: docs/queries.md
  kind: query job
  specificationHash: f494e7de4b2721275f363f71ab4be50c6f614619a6fedb20f46a155d561ae605
  text: |
    name: radius-by-diagnosis
    technique: query
    data:
      set: breast-cancer
    query:
      kind: contingencyTable
      by:
        - column: diagnosis
          categories: [benign, malignant]
        - column: radius_mean
          edges: [0, 10, 15, 20, 40]
      privacy:
        epsilon: 1
        delta: 1.0e-6
- from: docs/selection.md
  kind: node.yaml
  text: |
    # node.yaml
    organization:
      name: Example Hospital
      characteristics: { region: north, size: medium }
- from: docs/trainers.md
  kind: data description
  text: |
    # wards.yaml
    name: wards-v1
    label: { kind: class, column: outcome, classes: [home, stays] }
    features: { heldBy: trainer }
- from: docs/trees.md
  kind: job for tables
  text: >
    name: readmissions

    technique: federated_learning # differential_privacy: at one organization
    alone

    data: { set: wards }

    model: { kind: explainable_boosting }

    privacy: { mechanism: distributed_gaussian, epsilon: 1, delta: 1.0e-6 }
- from: docs/vertical.md
  kind: data description
  text: |
    name: blood-values
    key: patient # names the records; no feature, never part of the model
    label:
      kind: none # somebody else has the labels
    features:
      count: 2
      bounds: [[0, 400], [3, 20]]
      scale: symmetric
