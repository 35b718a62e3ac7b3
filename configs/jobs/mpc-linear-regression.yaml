# Fits a least-squares linear regression to all organizations' records under MPC.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-linear-regression.yaml

name: mpc-linear-regression
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: linear_regression
  target: { column: concavity_mean, bounds: [0, 0.45] }
  features:
    - { column: radius_mean, bounds: [5, 30] }
    - { column: texture_mean, bounds: [5, 40] }
    - { column: compactness_mean, bounds: [0, 0.35] }
privacy:
  mechanism: none
