# Finds the bin with the most records across two or three organizations with garbled circuits, without
# revealing any count.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/garbled-largest-groups.yaml

name: garbled-largest-groups
technique: secure_mpc
protocol: garbled_circuits
data:
  set: breast-cancer # its schema is in the built-in catalog
program:
  name: largest_groups
  by:
    - column: area_mean
      edges: [0, 400, 600, 800, 1200, 2600]
privacy:
  mechanism: none # the result is exact, so the charter and every participant's policy must allow it
