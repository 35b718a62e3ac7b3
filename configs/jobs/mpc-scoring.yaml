# Trains a model under MPC and uses it to score tumors with large nuclei, which are left out of training. Each
# organization learns the scores of its own records, and can reconstruct the model from them.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-scoring.yaml

name: mpc-scoring
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: scoring
  positive:
    column: diagnosis
    equals: malignant
  where: # selects the training records
    - { column: radius_mean, between: [0, 18] }
  scored:
    where:
      - { column: radius_mean, between: [18.01, 40] }
privacy:
  mechanism: none
