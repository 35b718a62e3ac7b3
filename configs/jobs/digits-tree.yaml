# Hierarchical secure aggregation. Twelve participants form three cohorts of four, each with its own session
# and coordinator. The cohort sums are added along a tree that all participants verify. Each cohort's sum is
# visible, so the noise is calibrated for one cohort. At this size that only costs accuracy: use cohorts when
# a federation is too large for one session.
# See docs/explanation/large-federations.md#cohort-trees.
#
#   althing testnet --nodes 12 --job configs/jobs/digits-tree.yaml

name: digits-tree
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: softmax_regression
training:
  algorithm: fedsgd
  rounds: 20
  serverLearningRate: 2
  momentum: 0.7
  expectedBatch: 575 # 0.5 x the testnet's 1,150 training records
privacy:
  mechanism: distributed_gaussian
  epsilon: 8
  delta: 1.0e-6
  clippingNorm: 2
  samplingRate: 0.5
aggregation:
  cohortSize: 4 # minimum size; the beacon assigns participants to cohorts
  phaseTimeoutMs: 5000
