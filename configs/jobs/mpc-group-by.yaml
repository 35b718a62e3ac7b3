# Computes the count, mean and standard deviation of a column for each group under MPC.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-group-by.yaml

name: mpc-group-by
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: group_by
  by:
    - column: diagnosis
      categories: [benign, malignant]
  column: concavity_mean
  bounds: [0, 0.45]
privacy:
  mechanism: none
