# Private hyperparameter tuning on one organization's own data. The full cost is charged to the dataset's
# budget before the first trial, and only the best candidate is revealed.
# See docs/how-to/tune-a-job.md.
#
#   althing tune configs/jobs/digits-8x8.yaml configs/tuning/digits-8x8.yaml

candidates:
  - { serverLearningRate: 0.5, momentum: 0 }
  - { serverLearningRate: 0.5, momentum: 0.5 }
  - { serverLearningRate: 2, momentum: 0.5 }
  - { serverLearningRate: 2, momentum: 0.5, clippingNorm: 4 }
epsilon: 2 # per record, for the whole search
delta: 1.0e-6
meanTrials: 6 # expected number of trials; the actual number is secret
shape: 1 # geometric distribution
score: accuracy # the ten digits are equally common; a rare label needs auc
