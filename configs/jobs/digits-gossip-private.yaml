# Gossip learning with differential privacy, without a coordinator or a global model. Each node adds its own
# noise and charges its budget before it sends a model to its neighbors. This costs much more accuracy than
# distributed differential privacy, which requires secure aggregation (digits-8x8.yaml).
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
