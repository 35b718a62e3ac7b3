name: recurrence-risk
technique: study
data: { set: gbsg2, where: age >= 18 }
privacy: { mechanism: none }
analyses:
  - { kind: table_one, by: arm, columns: [age, menopause, grade] }
  - { kind: glm, family: binomial, formula: recurred ~ age + menopause + grade }
  - { kind: kaplan_meier, time: days, event: recurred, by: arm, revealTimes: true }
  - { kind: cox, formula: "Surv(days, recurred) ~ arm + age + grade" }
