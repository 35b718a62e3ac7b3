# Two-party vertical logistic regression with homomorphic encryption. The hospital that submits the job holds
# the diagnoses, and a laboratory holds measurements of the same patients. Each organization registers its own
# columns and a key column under the same dataset name.
# See docs/how-to/vertical-learning.md.
#
#   althing data add patients ours.csv --schema ours.yaml
#   althing job submit configs/jobs/breast-cancer-encrypted.yaml

name: breast-cancer-encrypted
technique: homomorphic_encryption
data:
  set: patients
  records: 500 # minimum size of the intersection
  # from: [PEER, PEER] # the submitter and the laboratory, if the job has more than two participants
keys:
  fields: [{ kind: text }] # ignores case, accents, spaces and punctuation
model:
  kind: logistic_regression # predicts the second class in the submitter's schema
training:
  steps: 100
  batch: 256
privacy:
  mechanism: none # each party learns the exact gradients for its own columns
