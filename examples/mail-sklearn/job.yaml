# Overrides for the testnet's default job. A linear model needs fewer steps than a network.
training: { rounds: 40, optimizer: adam, serverLearningRate: 0.02, momentum: 0.9 }
privacy: { samplingRate: 0.25 }
