# Privacy-preserving record linkage between two organizations. Multi-pass PSI tolerates typos and missing
# values.
# See docs/how-to/psi.md#link-records-despite-typos, and docs/explanation/psi.md for error rates.
#
#   althing job submit configs/jobs/psi-multi-pass.yaml

name: psi-multi-pass
technique: psi
data:
  set: patients # each schema lists its key columns in the order below: key: [given_name, surname, ...]
  maximumRecords: 10000 # upper bound for both datasets; a tight bound finds more pairs
keys:
  passes: auto
  fields:
    - { kind: given_name }
    - { kind: family_name }
    - { kind: house_number }
    - { kind: street }
    - { kind: street } # the second address line
    - { kind: city }
    - { kind: postcode }
    - { kind: category, name: state }
    - { kind: date }
    - { kind: id, name: social_security_number }
privacy:
  mechanism: none # links are exact, so the charter and both policies must allow it
