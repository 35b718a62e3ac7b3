# Trains a model with 5,000,922 parameters using DP-SGD and compression. Each participant transfers less than
# 10 MB per round, upload and download combined. A round sends a quarter of the rotated gradient's
# coordinates, at the bit width that the noise and cohort size require.
# See docs/explanation/large-federations.md#compression.
#
#   althing testnet --job configs/jobs/mnist10k-five-million.yaml

name: mnist10k-five-million
technique: federated_learning
data:
  set: mnist10k # its schema is in the built-in catalog
model:
  kind: multilayer_perceptron
  hidden: [2048, 1648]
  activation: tanh
training:
  algorithm: fedsgd
  rounds: 5
  serverLearningRate: 0.25
  momentum: 0.5
  expectedBatch: 1280 # 0.2 x the testnet's 6,400 training records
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
  phaseTimeoutMs: 60000 # allows a small machine to compute a gradient of this size
