# Client-level differential privacy, which protects an organization's entire contribution instead of one
# record. It is meant for federations with hundreds of members. With only a few, the noise is so large that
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
