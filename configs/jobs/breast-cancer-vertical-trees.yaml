# Vertical federated learning with boosted trees. The organizations hold different measurements of the same
# patients, and the submitter holds the diagnoses. Each organization registers its own columns and a key
# column under the same dataset name.
# See docs/how-to/vertical-learning.md.
#
#   althing data add patients ours.csv --schema ours.yaml
#   althing job submit configs/jobs/breast-cancer-vertical-trees.yaml

name: breast-cancer-vertical-trees
technique: vertical_learning
data:
  set: patients
  records: 500 # number of records from the intersection to train on
  classes: [benign, malignant] # must match the submitter's schema
keys:
  fields: [{ kind: text }] # ignores case, accents, spaces and punctuation
model:
  kind: boosted_trees
  trees: 25 # per organization
  depth: 2
privacy:
  mechanism: site_gaussian # each organization adds all the noise for its own rows
  epsilon: 2 # per row at any one organization, for the whole job
  delta: 1.0e-6
  labelEpsilon: 1.4 # the others see each label once, flipped with a probability of about 0.2
aggregation:
  minimumSurvivors: 3 # wait for all three participants
  contributionTimeoutMs: 60000 # time for an organization to grow all of its trees
