# A differentially private mean, summed with homomorphic encryption under a key that no single party holds. It
# works with two or more organizations, and an input stays encrypted even if all other parties collude.
# See docs/how-to/mpc.md#compute-sums-without-an-honest-majority.
#
#   althing job submit configs/jobs/encrypted-mean.yaml

name: encrypted-mean
technique: homomorphic_encryption
data:
  set: breast-cancer
program:
  name: mean
  column: radius_mean
  bounds: [5, 30]
  where:
    - column: diagnosis
      equals: malignant
privacy:
  mechanism: distributed_gaussian
  epsilon: 1
  delta: 1.0e-6
