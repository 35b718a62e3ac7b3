# Computes the median of a column across two organizations with garbled circuits. No other value and no record
# count is revealed.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/garbled-median.yaml

name: garbled-median
technique: secure_mpc
protocol: garbled_circuits
data:
  set: breast-cancer # its schema is in the built-in catalog
  # from: [PEER, PEER] # with three members: the two data holders; the third only computes
program:
  name: median
  column: area_mean
  bounds: [100, 2500] # use public knowledge, not the data
  recordsPerSite: 500 # at least the public size of the larger dataset
privacy:
  mechanism: none # the result is exact, so the charter and every participant's policy must allow it
