# Detects spam (4,601 records) with a differentially private explainable boosting machine. All other keys use
# their defaults.
# See docs/how-to/boosted-trees.md.
#
#   althing testnet --job configs/jobs/spambase-explainable.yaml

name: spambase-explainable
technique: federated_learning
data:
  set: spambase # its schema is in the built-in catalog
model:
  kind: explainable_boosting
training:
  rounds: 60
privacy:
  mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
  epsilon: 2 # per record, for the whole job including binning
  delta: 1.0e-6
