# Private set intersection (PSI) between two organizations, on name and date of birth. Each node writes the
# matching records to its own disk.
# See docs/how-to/psi.md.
#
#   althing job submit configs/jobs/psi.yaml

name: psi
technique: psi
data:
  set: patients # both register this name, with a key column such as "Zoë Müller;3.4.1980"
  # from: [PEER, PEER]   # the two parties, if the federation has more members
  maximumRecords: 1000000 # upper bound for both datasets
keys:
  separator: ";"
  fields:
    - { kind: text } # ignores case, accents, spaces and punctuation
    - { kind: date, order: day_first }
# results: { to: [PEER] } # who learns the intersection; default: both
privacy:
  mechanism: none # the intersection is exact, so the charter and both policies must allow it
