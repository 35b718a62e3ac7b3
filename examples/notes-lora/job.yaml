# Half an epoch, to be quick on a CPU.
training:
  rounds: 12
  optimizer: adam
  serverLearningRate: 0.01
  momentum: 0.5
  evaluateEveryRounds: 12
privacy: { epsilon: 8, delta: 1e-6, samplingRate: 0.04 }
