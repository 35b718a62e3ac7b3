# Computes the variance and mean of one column under MPC.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-variance.yaml

name: mpc-variance
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: variance
  column: texture_mean
  bounds: [5, 40]
privacy:
  mechanism: none
