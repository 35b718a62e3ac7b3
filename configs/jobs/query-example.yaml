# A differentially private query: a contingency table of tumor size by diagnosis. Every participant must have
# registered a dataset named breast-cancer.
# See docs/how-to/queries.md.
#
#   althing job submit configs/jobs/query-example.yaml

name: query-example
technique: query
data:
  set: breast-cancer # its schema is in the built-in catalog
query:
  kind: contingencyTable
  by: # take categories and edges from public knowledge, never from the data
    - column: diagnosis
      categories: [benign, malignant]
    - column: radius_mean
      edges: [0, 10, 15, 20, 40] # bin i holds edges[i] <= value < edges[i + 1]
  where: # all conditions must hold; records that do not match are charged too
    - column: texture_mean
      between: [5, 45] # inclusive
  privacy:
    epsilon: 1 # each record falls in one cell, so the table costs the same as one count
    delta: 1.0e-6
  maximumRecordsPerSite: 100000 # public upper bound on each participant's record count
