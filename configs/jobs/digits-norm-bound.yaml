# FedAvg with an enforced norm bound. An update that exceeds the public bound is dropped, and its sender is
# excluded from the job. The charter must allow jobs without differential privacy.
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
