# Computes Kaplan-Meier curves for two treatment arms and a log-rank test under MPC. The bundled dataset is
# synthetic (scripts/simulated-trial.ts).
# See docs/how-to/mpc.md and docs/reference/mpc-programs.md.
#
#   althing job submit configs/jobs/mpc-survival.yaml

name: mpc-survival
technique: secure_mpc
protocol: secret_sharing
data:
  set: simulated-trial
program:
  name: survival
  time: months
  until: 36
  step: 1 # times are whole months
  event:
    column: outcome
    equals: died # all other records are censored
  by:
    column: arm
    categories: [control, treatment]
privacy:
  mechanism: none
