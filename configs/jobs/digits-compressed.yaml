# DP-SGD with compressed updates, at about a fifth of the bytes. A random rotation lets each coordinate fit in
# a few bits, and all participants send the same half of the coordinates in each round. The bit width depends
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
