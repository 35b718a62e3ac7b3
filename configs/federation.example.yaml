# Rules of a federation, as its founder proposes them:
#
#   althing federation create demo --rules federation.example.yaml
#
# They become part of the founding charter, and no command changes them later, apart from
# those of the threshold key. Every key may be left out.

# Share of the members assumed to be malicious or broken at once: f = floor(fraction * n).
# At 0.2, f is 0 below five members; four members withstand one at 0.25.
# A decision takes floor((n + f) / 2) + 1 signatures.
assumedCorruptFraction: 0.2
# No job begins with fewer participants than this.
minimumCohort: 3
# Share of a round's participants that must survive for its sum to be opened.
minimumSurvivorFraction: 0.8
privacyFloor:
  # Largest epsilon and delta that a job may spend of one data set.
  maximumEpsilon: 8
  maximumDelta: 1.0e-5
  requireDifferentialPrivacy: true
  # Jobs that reveal anything exactly, such as which records are common: allow (the default),
  # require_approval (by a person at every participant) or refuse.
  # exactDisclosures: require_approval
dataRequirements:
  # Records that a participant must bring.
  minimumRecords: 100
# The key that members hold together (docs/keys.md).
thresholdKey:
  # Days after which all shares of it are renewed.
  refreshDays: 30
  # Members that can use it together; without this line a quorum less those assumed to be malicious.
  # threshold: 3
