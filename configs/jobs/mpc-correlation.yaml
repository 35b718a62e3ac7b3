# Computes correlations under MPC. The means, variances and covariances stay secret-shared.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-correlation.yaml

name: mpc-correlation
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: correlation
  columns:
    - { column: radius_mean, bounds: [5, 30] }
    - { column: texture_mean, bounds: [5, 40] }
    - { column: smoothness_mean, bounds: [0.05, 0.17] }
privacy:
  mechanism: none
