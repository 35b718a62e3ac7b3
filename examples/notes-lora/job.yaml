# Where this job differs from the testnet's usual one.
# Gradients start at a norm of about 1.2. Clipped to 1, they pull the new head towards the more frequent class,
# and with much momentum it overshoots.
training: { rounds: 40, optimizer: adam, serverLearningRate: 0.02, momentum: 0.5, evaluateEveryRounds: 8 }
privacy: { clippingNorm: 2, samplingRate: 0.2 }
