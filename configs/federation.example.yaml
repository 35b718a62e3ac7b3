# Example rules for a new federation. See docs/how-to/membership-and-keys.md.
#
#   althing federation create demo --rules federation.example.yaml
#
# The rules become part of the founding charter. Only the threshold key's rules can be changed later. All keys
# are optional.

# Fraction of members that may be Byzantine (malicious or faulty) at the same time: f = floor(fraction * n).
# At 0.2, f is 0 with fewer than five members. At 0.25, four members tolerate one fault.
# A quorum is floor((n + f) / 2) + 1 signatures.
assumedCorruptFraction: 0.2
# Minimum number of participants to start a job.
minimumCohort: 3
# Fraction of a round's participants that must remain for its sum to be revealed.
minimumSurvivorFraction: 0.8
privacyFloor:
  # Maximum epsilon and delta that one job may spend on a dataset.
  maximumEpsilon: 8
  maximumDelta: 1.0e-5
  requireDifferentialPrivacy: true
  # How to treat jobs that reveal exact results, such as a PSI intersection: allow (the default),
  # require_approval (manual approval at every participant) or refuse.
  # exactDisclosures: require_approval
dataRequirements:
  # Minimum number of records per participant.
  minimumRecords: 100
# The federation's threshold key (docs/explanation/threshold-cryptography.md).
thresholdKey:
  # Days between refreshes of the key shares.
  refreshDays: 30
  # Number of members needed to use the key. Default: the quorum size minus f.
  # threshold: 3
