# Computes a histogram of all organizations' records under MPC. Cells with fewer than 10 records are
# suppressed.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-histogram.yaml

name: mpc-histogram
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: histogram
  by: # one cell for each combination
    - column: diagnosis
      categories: [benign, malignant]
    - column: radius_mean
      edges: [0, 10, 15, 20, 40] # bin i holds edges[i] <= value < edges[i + 1]
  minimumRecords: 10
privacy:
  mechanism: none
