# Byzantine-robust training with reputation scores, without differential privacy. Updates must satisfy a
# public norm bound. A participant whose updates keep pulling against the global model, or ahead of it, is
# left out of the mean. The commands below add an attacker that negates its update, either within the bound
# (bit-flip) or scaled by four (sign-flip).
# See docs/explanation/byzantine-robustness.md#reputation.
#
#   althing testnet --nodes 7 --job configs/jobs/digits-reputation.yaml --attack bit-flip
#   althing testnet --nodes 7 --job configs/jobs/digits-reputation.yaml --attack sign-flip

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
