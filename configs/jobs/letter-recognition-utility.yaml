# Utility-based client selection (Oort). Each round selects four of five participants: three by reported loss
# and one uniformly at random. A loss report is one public byte, noised locally and charged to the budget. It
# needs a few hundred test records to be informative. A participant can lie to get one of the three slots, but
# cannot influence the fourth.
# See docs/explanation/large-federations.md#client-selection.
#
#   althing testnet --job configs/jobs/letter-recognition-utility.yaml

name: letter-recognition-utility
technique: federated_learning
data:
  set: letter-recognition
model:
  kind: softmax_regression
training:
  algorithm: fedsgd
  rounds: 20
  serverLearningRate: 16
  momentum: 0.9
  # 0.3 x the 10,240 training records that four of the testnet's five nodes hold.
  expectedBatch: 3072
privacy:
  mechanism: distributed_gaussian
  epsilon: 8
  delta: 1.0e-6
  clippingNorm: 2
  samplingRate: 0.3
selection:
  strategy: utility
  size: 4
  exploration: 0.25
