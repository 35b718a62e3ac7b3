# Vertical federated learning with a split model. Three organizations hold different measurements of the same
# patients, and the submitter holds the diagnoses. Each organization registers its own columns and a key
# column under the same dataset name.
# See docs/how-to/vertical-learning.md.
#
#   althing data add patients ours.csv --schema ours.yaml
#   althing job submit configs/jobs/breast-cancer-vertical.yaml

name: breast-cancer-vertical
technique: vertical_learning
data:
  set: patients
  records: 500 # minimum size of the intersection
  classes: [benign, malignant] # must match the submitter's schema
keys:
  fields: [{ kind: text }] # ignores case, accents, spaces and punctuation
model:
  kind: split_logistic_regression # or split_network
training:
  epochs: 8
  batch: 64
  learningRate: 1
privacy:
  mechanism: distributed_gaussian # noise is added at the cut layer, before secure aggregation
  epsilon: 8 # per record, for the whole job
  delta: 1.0e-6
  activationNorm: 1 # L2 bound on a record's activations at the cut layer
  errorNorm: 1 # L2 bound on the error that is propagated back for a record
  gradientNorm: 1 # L2 bound on a record's gradient in an organization's part of the model
aggregation:
  minimumSurvivors: 3
