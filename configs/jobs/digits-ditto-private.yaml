# Personalization with Ditto. The global model has record-level differential privacy. Each organization also
# trains a personal model on its own data, without noise and regularized toward the global model. No release
# depends on the personal model, so it costs no budget, but it must not leave the organization.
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
