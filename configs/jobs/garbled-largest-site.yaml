# Finds which of three organizations has the largest mean with garbled circuits. No mean is revealed, not even
# the largest.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/garbled-largest-site.yaml

name: garbled-largest-site
technique: secure_mpc
protocol: garbled_circuits
data:
  set: breast-cancer # its schema is in the built-in catalog
program:
  name: largest_site
  compared: { measure: mean, column: area_mean, bounds: [100, 2500] } # use public knowledge, not the data
privacy:
  mechanism: none # the result is exact, so the charter and every participant's policy must allow it
