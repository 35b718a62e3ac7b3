# Personalization with FedPer. Each organization keeps its last layer local, which also makes the aggregated
# update smaller. With fedrep, the local layer is trained first. With fedbn, the normalization layers stay
# local instead.
# See docs/explanation/non-iid-data.md.
#
#   althing testnet --job configs/jobs/digits-own-layers.yaml

name: digits-own-layers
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
  method: fedper
  ownLayers: 1
