# Classifies MNIST digits with a small convolutional network, in many small DP-SGD steps.
# `npm run bench -- mnist` compares this job with Opacus on the pooled records.
# The learning rate was chosen on this public dataset. Tuning on private data costs privacy, so tune on a
# similar public dataset or use `althing tune`.
# See docs/explanation/federated-accuracy.md.
#
#   althing testnet --job configs/jobs/mnist10k-small-steps.yaml

name: mnist10k-small-steps
technique: federated_learning
data:
  set: mnist10k # its schema is in the built-in catalog
model:
  kind: compact_convolutional # 26,106 parameters
  inputShape: [28, 28, 1] # height, width, channels
training:
  algorithm: fedsgd
  rounds: 200 # ten epochs
  optimizer: adam
  serverLearningRate: 0.008
  momentum: 0.5
  # A public estimate, so that no record count is revealed: 0.05 x the testnet's 6,400 training records.
  expectedBatch: 320
  evaluateEveryRounds: 50
privacy:
  mechanism: distributed_gaussian
  epsilon: 8
  delta: 1.0e-6
  clippingNorm: 1
  samplingRate: 0.05
aggregation:
  phaseTimeoutMs: 20000 # the first round compiles the network
