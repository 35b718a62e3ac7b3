# Correlates a hospital's column with a laboratory's under MPC, over the patients that both hold. Each
# organization registers its own columns and a key column under the same dataset name.
# See docs/how-to/mpc.md#correlate-columns-held-by-different-organizations.
#
#   althing job submit configs/jobs/mpc-joined-correlation.yaml

name: mpc-joined-correlation
technique: secure_mpc
protocol: secret_sharing
data:
  set: patients
  records: 500 # number of records from the intersection
  # from: [PEER, PEER] # the data holders; a third organization only computes
program:
  name: correlation
  columns:
    - column: systolic_pressure # held by the hospital
      bounds: [80, 220]
    - column: cholesterol # held by the laboratory
      bounds: [2, 12]
privacy:
  mechanism: none
