# Fits a logistic regression under MPC and reports the odds ratios of malignancy for three features. The
# records stay secret-shared.
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-logistic-regression.yaml

name: mpc-logistic-regression
technique: secure_mpc
protocol: secret_sharing
data:
  set: breast-cancer
program:
  name: logistic_regression
  positive:
    column: diagnosis
    equals: malignant
  features: # default: all features in the schema
    - { column: radius_mean, bounds: [5, 30] }
    - { column: texture_mean, bounds: [5, 40] }
    - { column: compactness_mean, bounds: [0, 0.35] }
privacy:
  mechanism: none
