# Three epochs, to be quick on a CPU. The learning rate is left to the defaults.
training: { rounds: 50, momentum: 0.5, finalEvaluationShare: 1, metrics: { brier: [0, 2] } }
privacy: { samplingRate: 0.06 }
