# Sums one column under MPC. Each organization's subtotal stays secret-shared.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-sum.yaml

name: mpc-sum
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer # its schema is in the built-in catalog
program:
  name: sum
  column: area_mean
  bounds: [100, 2500] # use public knowledge, not the data; values outside are clamped
privacy:
  mechanism: none # the sum is exact, so the charter and every participant's policy must allow it
