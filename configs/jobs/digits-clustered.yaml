# Clustered federated learning with two global models. After the joint rounds, each participant trains the
# model that fits its data best. Both models share one secure aggregation, which hides each participant's
# choice.
# See docs/explanation/non-iid-data.md.
#
#   althing testnet --job configs/jobs/digits-clustered.yaml

name: digits-clustered
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: multilayer_perceptron
  hidden: [32]
training:
  algorithm: fedavg
  rounds: 20
  localEpochs: 2
  localBatch: 32
  localLearningRate: 0.2
privacy:
  mechanism: none
personalization:
  method: clustered
  clusters: 2
  jointRounds: 5
robustness:
  mode: none # clustering does not support the default norm bound
