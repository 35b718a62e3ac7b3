# Spam and other mail (4,601 records), by a model for tables. All other keys have defaults: docs/trees.md.
# Try it: npx althing testnet --job configs/jobs/spambase-explainable.yaml

name: spambase-explainable
technique: federated_learning
data:
  set: spambase # described in the built-in catalog
model:
  kind: explainable_boosting
training:
  rounds: 60
privacy:
  mechanism: distributed_gaussian # noise in shares under the masks
  epsilon: 2 # spent over all rounds together, bins included, for each record
  delta: 1.0e-6
