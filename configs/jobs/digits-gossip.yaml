# Gossip learning, without a coordinator or a global model. Each node averages its model with its neighbors on
# a sparse random graph. Gossip has no secure aggregation, so neighbors see each other's models. The charter
# must allow jobs without differential privacy. For a version with noise, use digits-gossip-private.yaml.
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
