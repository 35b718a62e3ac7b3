name: volumes-monai
technique: federated_learning
data: { set: volumes-monai }
model: { kind: trainer, name: volumes-monai, loop: epoch }
training:
  rounds: 8
  localBatch: 2 # volumes, with four crops each
  metrics: { dice: [0, 1] }
privacy: { mechanism: none }
