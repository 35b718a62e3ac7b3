# Detects spam (4,601 records) with differentially private gradient-boosted trees. All other keys use their
# defaults.
# See docs/how-to/boosted-trees.md.
#
#   althing testnet --job configs/jobs/spambase-boosted-trees.yaml

name: spambase-boosted-trees
technique: federated_learning
data:
  set: spambase # its schema is in the built-in catalog
model:
  kind: boosted_trees
training:
  rounds: 60
privacy:
  mechanism: distributed_gaussian # each participant adds part of the noise before secure aggregation
  epsilon: 2 # per record, for the whole job including binning
  delta: 1.0e-6
