# Classifies MNIST digits with one convolution, pooled and normalized, under a linear output layer.
# `npm run bench -- mnist` compares this job with Opacus on the pooled records.
# The network and its settings were chosen on this public dataset. Tuning on private data costs privacy, so
# tune on a similar public dataset or use `althing tune`.
# See docs/explanation/federated-accuracy.md.
#
#   althing testnet --job configs/jobs/mnist10k-shallow.yaml

name: mnist10k-shallow
technique: federated_learning
data:
  set: mnist10k # its schema is in the built-in catalog
model:
  kind: layers # 6,586 parameters
  inputShape: [28, 28, 1] # height, width, channels
  layers:
    - { kind: conv2d, filters: 16, kernelSize: [7, 7], strides: [2, 2], padding: same, useBias: false }
    - { kind: activation, function: relu }
    - { kind: averagePool2d, poolSize: [4, 4], strides: [2, 2] }
    - { kind: groupNorm, groups: 16 }
    - { kind: flatten }
training:
  algorithm: fedsgd
  rounds: 100 # ten epochs
  serverLearningRate: 0.1 # 0.05 at epsilon 2
  momentum: 0.8
  # Room for 3,400 training records at one organization, enough for a small testnet. A small value lowers
  # the noise. For larger organizations, raise it and the learning rate by the same factor.
  expectedBatch: 340
  evaluateEveryRounds: 25
privacy:
  mechanism: distributed_gaussian
  epsilon: 8
  delta: 1.0e-6
  clippingNorm: 4.9
  samplingRate: 0.1
aggregation:
  phaseTimeoutMs: 20000 # the first round compiles the network
