arguments:
  step: { min: 0.01, max: 1 }
  hang-from: { min: 0, max: 10 }
