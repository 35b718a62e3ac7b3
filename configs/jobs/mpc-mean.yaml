# Computes a differentially private mean of one column. The noise is sampled under MPC.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-mean.yaml

name: mpc-mean
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: mean
  column: radius_mean
  bounds: [5, 30]
  where:
    - column: diagnosis
      equals: malignant
privacy:
  mechanism: distributed_gaussian
  epsilon: 1
  delta: 1.0e-6
