# Boosted trees over different measurements of the same patients. The organization that submits
# this job has their diagnoses. Each registers its own columns with a key column, under one name:
#
#   althing data add patients ours.csv --description ours.yaml     (see docs/vertical-trees.md)

name: breast-cancer-vertical-trees
technique: vertical_learning
data:
  set: patients
  records: 500 # so many common records are trained on
  classes: [benign, malignant] # as in the submitter's own description
keys:
  fields: [{ kind: text }] # capitals, accents, spaces and punctuation do not count
model:
  kind: boosted_trees
  trees: 25 # of each organization
  depth: 2
privacy:
  mechanism: site_gaussian # each organization adds all the noise for its own rows
  epsilon: 2 # of a row at any one organization, over the whole job
  delta: 1.0e-6
  labelEpsilon: 1.4 # the others see each diagnosis once, and one in five is flipped
aggregation:
  minimumSurvivors: 3 # wait for all three
  contributionTimeoutMs: 60000 # time to grow all of an organization's trees
