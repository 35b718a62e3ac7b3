# Multi-Krum under MPC. The participants secret-share their updates, select the four that are closest to one
# another, and reveal their mean. This tolerates one malicious participant in five without revealing
# individual updates. The charter must allow jobs without differential privacy.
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
