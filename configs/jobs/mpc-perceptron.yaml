# Trains a small neural network under MPC to classify tumors as benign or malignant. The records stay
# secret-shared.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-perceptron.yaml

name: mpc-perceptron
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer # uses all 30 features in the schema
program:
  name: perceptron
  target:
    column: diagnosis
    categories: [benign, malignant]
  recordsPerSite: 400 # at least the public size of the largest dataset; a node with more refuses the job
  hidden: 4
  steps: 200 # assumes that half of the rows are padding; more padding needs more steps
  batches: 32
privacy:
  mechanism: none
