# Buffered asynchronous training. Participants train at their own pace, and each round aggregates the first
# three updates that are ready. A stale update is weighted by 1 / sqrt(1 + missed rounds). An update that
# missed more than four rounds is discarded and recomputed.
# See docs/explanation/large-federations.md#buffered-asynchronous-rounds.
#
#   althing testnet --job configs/jobs/digits-buffered.yaml

name: digits-buffered
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: softmax_regression
training:
  algorithm: fedsgd
  schedule: buffered
  bufferSize: 3
  maximumStaleness: 4
  rounds: 40
  serverLearningRate: 1.5
  momentum: 0.5
  # 0.5 x the 690 training records that three of the testnet's five nodes hold.
  expectedBatch: 345
privacy:
  mechanism: distributed_gaussian
  epsilon: 8 # assumes participation in every round; a node is charged only for rounds that use its update
  delta: 1.0e-6
  clippingNorm: 2
  samplingRate: 0.5
