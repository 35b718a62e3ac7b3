# Classifies MNIST digits with a small convolutional network designed for DP-SGD.
# The architecture and learning rate were tuned on this public dataset. Tuning on private data costs privacy,
# so tune on a similar public dataset or use `althing tune`.
# See docs/reference/model-formats.md.
#
#   althing testnet --job configs/jobs/mnist10k-convolutional.yaml

name: mnist10k-convolutional
technique: federated_learning
data:
  set: mnist10k # its schema is in the built-in catalog
model:
  kind: compact_convolutional # 26,000 parameters; group normalization and tanh tolerate noise well
  inputShape: [28, 28, 1] # height, width, channels
training:
  algorithm: fedsgd
  rounds: 60
  serverLearningRate: 0.5
  momentum: 0.9
  # A public estimate, so that no record count is revealed: 0.2 x the testnet's 6,400 training records.
  expectedBatch: 1280
  evaluateEveryRounds: 5
privacy:
  mechanism: distributed_gaussian
  server_side: true # validates that no party ever holds a sum without its noise
  epsilon: 8
  delta: 1.0e-6
  clipping: automatic # normalizes every gradient, so the clipping norm needs no tuning
  clippingNorm: 1
  samplingRate: 0.2
aggregation:
  phaseTimeoutMs: 20000 # convolutional rounds need more time
