# Classifies breast tumors as benign or malignant from measurements of cell nuclei (569 records). The job
# trains with DP-SGD and secure aggregation. To run it in your own federation, register a dataset named
# breast-cancer at every organization and use `althing job submit`.
# The learning rate, momentum and clipping norm were tuned on this public dataset. Tuning on private data
# costs privacy, so tune on a similar public dataset or use `althing tune`.
# See docs/how-to/write-a-job.md.
#
#   althing testnet --data breast-cancer

name: breast-cancer
technique: federated_learning
data:
  set: breast-cancer # its schema is in the built-in catalog
model:
  kind: logistic_regression
training:
  algorithm: fedsgd # one aggregated gradient per round
  rounds: 30
  serverLearningRate: 0.5
  momentum: 0.9
  # A public estimate, so that no record count is revealed: 0.5 x the testnet's 364 training records.
  expectedBatch: 182
  evaluateEveryRounds: 1
privacy:
  mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
  epsilon: 8 # per record, for the whole job
  delta: 1.0e-6
  clippingNorm: 2 # L2 bound on each per-example gradient
  samplingRate: 0.5 # probability that a record is sampled in a round
