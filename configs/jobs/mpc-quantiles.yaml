# Computes quantiles under MPC. The counts behind them are not revealed.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-quantiles.yaml

name: mpc-quantiles
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: quantiles
  column: area_mean
  bounds: [100, 2500]
  fractions: [0.1, 0.25, 0.5, 0.75, 0.9]
privacy:
  mechanism: none
