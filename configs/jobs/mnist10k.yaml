# Classifies 28x28 grayscale images of handwritten digits (10,000 records, 10 classes). The job trains with
# DP-SGD and secure aggregation. To run it in your own federation, register a dataset named mnist10k at every
# organization and use `althing job submit`.
# The learning rate, momentum and clipping norm were tuned on this public dataset. Tuning on private data
# costs privacy, so tune on a similar public dataset or use `althing tune`.
# See docs/how-to/write-a-job.md.
#
#   althing testnet --data mnist10k

name: mnist10k
technique: federated_learning
data:
  set: mnist10k # its schema is in the built-in catalog
model:
  kind: multilayer_perceptron # 100,180 parameters
  hidden: [126]
  activation: tanh
training:
  algorithm: fedsgd # one aggregated gradient per round
  rounds: 30
  serverLearningRate: 2
  momentum: 0.5
  # A public estimate, so that no record count is revealed: 0.2 x the testnet's 6,400 training records.
  expectedBatch: 1280
  evaluateEveryRounds: 1
privacy:
  mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
  epsilon: 8 # per record, for the whole job
  delta: 1.0e-6
  clippingNorm: 4 # L2 bound on each per-example gradient
  samplingRate: 0.2 # probability that a record is sampled in a round
