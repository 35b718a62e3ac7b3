# Finds the five largest values of a column across two or three organizations with garbled circuits, without
# revealing who holds them.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/garbled-extremes.yaml

name: garbled-extremes
technique: secure_mpc
protocol: garbled_circuits
data:
  set: breast-cancer # its schema is in the built-in catalog
program:
  name: extremes
  column: area_mean
  bounds: [100, 2600] # use public knowledge, not the data
  top: 5
privacy:
  mechanism: none # the result is exact, so the charter and every participant's policy must allow it
