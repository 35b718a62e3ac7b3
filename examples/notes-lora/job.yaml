# Overrides for the testnet's default job.
# Initial gradient norms are about 1.2. Clipping them to 1 biases the new head toward the majority class,
# and high momentum makes it overshoot.
training: { rounds: 40, optimizer: adam, serverLearningRate: 0.02, momentum: 0.5, evaluateEveryRounds: 8 }
privacy: { clippingNorm: 2, samplingRate: 0.2 }
