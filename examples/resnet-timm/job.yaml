name: resnet
technique: federated_learning
data: { set: images }
model: { kind: trainer, name: resnet, arguments: { lr: 0.002 } }
training: { patience: 2 }
privacy: { mechanism: none }
