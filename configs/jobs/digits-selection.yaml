# Client selection. Each round invites the four participants that were selected least often and aggregates the
# first three updates, so one straggler does not delay it. Every participant computes the selection from the
# previous round's certified beacon. The coordinator has no say in it.
# See docs/explanation/large-federations.md#client-selection.
#
#   althing testnet --job configs/jobs/digits-selection.yaml

name: digits-selection
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: softmax_regression
training:
  algorithm: fedsgd
  rounds: 30
  serverLearningRate: 2
  momentum: 0.7
  # 0.5 x the 690 training records that three of the testnet's five nodes hold.
  expectedBatch: 345
privacy:
  mechanism: distributed_gaussian
  epsilon: 8 # assumes participation in every round: the selection is public, so it does not amplify privacy
  delta: 1.0e-6
  clippingNorm: 2
  samplingRate: 0.5
selection:
  strategy: fair
  size: 3
  overselection: 0.33
