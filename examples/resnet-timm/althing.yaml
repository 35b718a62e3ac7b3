arguments:
  lr: { min: 0.00001, max: 0.1 }
