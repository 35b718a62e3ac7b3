# Every rule of a federation. See docs/reference/federation-rules.md.
#
#   althing federation create demo --rules federation.example.yaml
#
# The rules become part of the charter. All keys are optional. A quorum can change them later with
# `althing federation amend --rules FILE`. See docs/how-to/change-the-rules.md.

# Fraction of members that may be Byzantine (malicious or faulty) at the same time: f = floor(fraction * n).
# At 0.2, f is 0 with fewer than five members. At 0.25, four members tolerate one fault.
# A quorum is floor((n + f) / 2) + 1 signatures.
assumedCorruptFraction: 0.2
# Minimum number of participants to start a job.
minimumCohort: 3
# Fraction of a round's participants that must remain for its sum to be revealed.
minimumSurvivorFraction: 0.8
# Set to true, with minimumCohort: 2, to let two members compute sums. Each then learns the other's totals.
sumsOfTwo: false
# Names of the organizations that hold no records, such as a coordinating centre. Jobs do not count them.
membersWithoutRecords: []
privacyFloor:
  # Set to true to allow jobs without differential privacy: exact statistics, studies, MPC, PSI and training
  # without noise. Exact results can reveal single records.
  allowExactResults: false
  # Maximum epsilon and delta that one job may spend on a dataset.
  maximumEpsilon: 8
  maximumDelta: 1.0e-5
  # Values of privacy.mechanism that jobs may use. allowExactResults adds `none`.
  techniques: [distributed_gaussian, site_gaussian]
  # allowExactResults sets this rule to its opposite.
  # requireDifferentialPrivacy: true
  # How to treat jobs that reveal anything exactly, such as a PSI intersection: allow (the default),
  # require_approval (manual approval at every participant) or refuse.
  # exactDisclosures: require_approval
  # The fewest records or persons in a group, level or cell of an exact study. Default: 10.
  # smallestCell: 5
  # What differential privacy must protect: record (the default, which allows every unit) or person.
  # privacyUnit: person
  # Number of organizations at which a job must assume that one person has records. Default: 1.
  # minimumSitesPerPerson: 2
dataRequirements:
  # Minimum number of records per participant.
  minimumRecords: 100
# What a job gets unless it states its own waitFor and expires.
jobDefaults:
  # all or quorum.
  waitFor: default
  # A time span such as 14d.
  expires: default
# Up to 1024. Above 256, there is no threshold key (docs/explanation/large-federations.md).
maximumMembers: 256
# The federation's threshold key (docs/explanation/threshold-cryptography.md).
thresholdKey:
  # Days between refreshes of the key shares.
  refreshDays: 30
  # Number of members needed to use the key. Default: the quorum size minus f.
  # threshold: 3
  # Increase it to replace the key. Files encrypted to the old key can then never be decrypted.
  # generation: 1
