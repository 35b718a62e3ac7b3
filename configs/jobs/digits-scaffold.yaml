# SCAFFOLD for non-IID data. Control variates keep local training from drifting toward each organization's own
# label distribution. Ditto adds a personal model for each organization. The charter must allow jobs without
# differential privacy.
# See docs/explanation/non-iid-data.md.
#
#   althing testnet --job configs/jobs/digits-scaffold.yaml

name: digits-scaffold
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: multilayer_perceptron
  hidden: [32]
training:
  algorithm: scaffold # fedavg, fedprox and fednova accept the same keys
  rounds: 20
  localEpochs: 3
  localBatch: 32
  localLearningRate: 0.1
privacy:
  mechanism: none
personalization:
  method: ditto # the personal model stays local; export it with `althing model export JOB --personal`
  weight: 0.1
  epochs: 2
