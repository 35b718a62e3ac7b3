# Trains on a cohort of the bundled, synthetic trial, with a derived label and a derived feature.
# See docs/how-to/cohorts.md.
#
#   althing job submit configs/jobs/trial-cohort.yaml

name: trial-cohort
technique: federated_learning
data:
  set: simulated-trial
  where: age >= 50 and (outcome = 'died' or months >= 12) # follow-up covers the first year
  derive:
    died_within_year: { expression: outcome = 'died' and months < 12 }
    treated_age: { expression: "case when arm = 'treatment' then age else 0 end", bounds: [0, 100] }
  label: died_within_year
model:
  kind: logistic_regression
training:
  algorithm: fedsgd
  rounds: 30
  serverLearningRate: 0.5
  momentum: 0.9
  expectedBatch: 200 # public, so it allows for the whole dataset
privacy:
  mechanism: distributed_gaussian
  epsilon: 8
  delta: 1.0e-6
  clippingNorm: 2
  samplingRate: 0.5
