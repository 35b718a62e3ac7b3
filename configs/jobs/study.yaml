# The analysis of a trial under one approval: Table 1, odds ratios, survival curves and hazard ratios. The data is
# bundled and synthetic. See docs/how-to/studies.md.
#
#   althing job submit configs/jobs/study.yaml

name: study
technique: study
data:
  set: simulated-trial
  where: age >= 30
privacy:
  mechanism: none # or distributed_gaussian, with one epsilon for the whole study
analyses:
  - { kind: table_one, by: arm, columns: [age, outcome] }
  - { kind: glm, family: binomial, formula: outcome ~ arm + age }
  - { kind: kaplan_meier, time: months, event: outcome, by: arm }
  - { kind: cox, formula: "Surv(months, outcome) ~ arm + age" }
