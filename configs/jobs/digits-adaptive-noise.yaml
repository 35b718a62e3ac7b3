# DP-SGD with an adaptive noise schedule. Each round's noise depends on the losses released in earlier rounds.
# A privacy filter keeps the total within epsilon for any sequence of choices.
# See docs/explanation/privacy-accounting.md.
#
#   althing testnet --job configs/jobs/digits-adaptive-noise.yaml

name: digits-adaptive-noise
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: softmax_regression
training:
  algorithm: fedsgd
  rounds: 40
  serverLearningRate: 2
  expectedBatch: 350 # 0.3 x about 1,150 training records
  evaluateEveryRounds: 2 # evaluations drive the noise schedule
privacy:
  mechanism: distributed_gaussian
  epsilon: 4
  delta: 1.0e-6
  clippingNorm: 1
  samplingRate: 0.3
  noiseSchedule: adaptive # reduces the noise whenever the loss plateaus
  noiseRatio: 0.5 # ratio of the lowest noise level to the highest
