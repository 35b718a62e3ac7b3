# Byzantine-robust training with plaintext aggregation. Every participant sees every update and computes the
# coordinate-wise median, which tolerates one malicious participant in five. Only the evaluation uses secure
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
