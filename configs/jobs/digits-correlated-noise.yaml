# DP-FTRL, which uses correlated noise instead of amplification by sampling. Each record is used once every
# eight rounds. Only its own node knows when, but the guarantee does not rely on that. Later rounds cancel
# most of the noise of earlier ones.
# See docs/explanation/differential-privacy.md.
#
#   althing testnet --job configs/jobs/digits-correlated-noise.yaml

name: digits-correlated-noise
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: softmax_regression
training:
  algorithm: fedsgd
  rounds: 32 # four cycles, so each record is used four times
  serverLearningRate: 1
  momentum: 0.9
  expectedBatch: 180 # an eighth of about 1,150 training records, plus a margin
  evaluateEveryRounds: 8
privacy:
  mechanism: distributed_gaussian
  epsilon: 8
  delta: 1.0e-6
  clippingNorm: 1
  correlation: banded # or tree
  minimumSeparation: 8 # rounds between two uses of a record
