# DP-SGD with adaptive clipping. The clipping norm tracks the median gradient norm, which is estimated from a
# noisy count. Epsilon includes the cost of that count.
# See docs/explanation/differential-privacy.md.
#
#   althing testnet --job configs/jobs/digits-adaptive-clipping.yaml

name: digits-adaptive-clipping
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: multilayer_perceptron
  hidden: [32]
  activation: tanh
training:
  algorithm: fedsgd
  rounds: 30
  optimizer: adam # its step size is independent of the gradient scale, and thus of the clipping norm
  serverLearningRate: 0.02
  momentum: 0.9 # Adam's beta1
  expectedBatch: 350 # 0.3 x about 1,150 training records
  evaluateEveryRounds: 5
privacy:
  mechanism: distributed_gaussian
  epsilon: 8
  delta: 1.0e-6
  clipping: adaptive
  clippingNorm: 1 # initial value
  targetQuantile: 0.5 # aim to leave half of the gradients unclipped
  samplingRate: 0.3
  noiseSchedule: linear # less noise in later rounds, which need finer steps
  noiseRatio: 0.7
