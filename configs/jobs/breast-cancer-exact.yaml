# Trains the default model without noise on 569 tumors. The charter must allow exact results.
# See docs/how-to/train-without-noise.md.
#
#   althing testnet --job configs/jobs/breast-cancer-exact.yaml

name: breast-cancer-exact
technique: federated_learning
data:
  set: breast-cancer # its schema is in the built-in catalog
model:
  kind: boosted_splines # what a job without noise gets if it names no model
privacy:
  mechanism: none # secure aggregation only: participants see exact pooled sums
