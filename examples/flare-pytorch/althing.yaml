flare: { script: client.py, model: "model:Net" }
arguments:
  epochs: { min: 1, max: 10, integer: true }
  lr: { min: 0.0001, max: 1 }
