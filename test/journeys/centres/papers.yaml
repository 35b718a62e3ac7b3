# The analyses that a paper on each table would run, chosen before any was tried. references.R runs the same in R.
opt:
  package: medicaldata
  centre: Clinic
  columns:
    [Group, Age, Black, Education, BMI, Use.Tob, BL.PD.avg, Birthweight, GA.at.outcome, Preg.ended...37.wk]
  analyses:
    - { name: table, kind: table_one, by: Group, columns: [Age, Black, Education, BMI, Use.Tob, BL.PD.avg] }
    - { name: main, kind: glm, family: binomial, formula: Preg.ended...37.wk ~ Group + Age + Black }
    - {
        name: subgroup,
        kind: glm,
        family: binomial,
        formula: Preg.ended...37.wk ~ Group + Age,
        where: Age >= 25,
      }
    - {
        name: sensitivity,
        kind: glm,
        family: binomial,
        formula: Preg.ended...37.wk ~ Group + Age + Black + BMI + Use.Tob,
      }
    - {
        name: curves,
        kind: kaplan_meier,
        time: GA.at.outcome,
        event: Preg.ended...37.wk,
        by: Group,
        times: [224, 252],
      }
    - { name: centre, kind: glm, family: gaussian, formula: Birthweight ~ Group + Age + strata(site()) }
    - { name: random, kind: glm, family: gaussian, formula: Birthweight ~ Group + Age + (1 | site()) }
    - { name: effects, kind: glm, family: gaussian, formula: Birthweight ~ Group + Age + site() }
indo_rct:
  package: medicaldata
  centre: site
  columns: [rx, age, gender, risk, sod, pep, status, outcome]
  analyses:
    - { name: table, kind: table_one, by: rx, columns: [age, gender, risk, sod, pep] }
    - { name: main, kind: glm, family: binomial, formula: outcome ~ rx + risk + age + gender }
    - { name: subgroup, kind: glm, family: binomial, formula: outcome ~ rx + risk, where: sod == '1_yes' }
    - {
        name: sensitivity,
        kind: glm,
        family: binomial,
        formula: outcome ~ rx + risk + age + gender,
        where: status == '1_outpatient',
      }
    - { name: centre, kind: glm, family: binomial, formula: outcome ~ rx + risk + strata(site()) }
    - { name: random, kind: glm, family: binomial, formula: outcome ~ rx + risk + (1 | site()) }
    - { name: effects, kind: glm, family: binomial, formula: outcome ~ rx + risk + site() }
bmt:
  package: KMsurv
  centre: z9
  columns: [group, t2, d3, z1, z2, z3, z7, z8]
  analyses:
    - { name: table, kind: table_one, by: group, columns: [z1, z2, z3, z7] }
    - { name: main, kind: cox, formula: "Surv(t2, d3) ~ factor(group) + z8 + z1", baseline: common }
    - { name: subgroup, kind: cox, formula: "Surv(t2, d3) ~ factor(group) + z8", where: z1 >= 28 }
    - { name: sensitivity, kind: cox, formula: "Surv(t2, d3) ~ factor(group) + z8 + z1", where: z7 <= 730 }
    - { name: curves, kind: kaplan_meier, time: t2, event: d3, by: group, times: [365, 730] }
    - { name: centre, kind: cox, formula: "Surv(t2, d3) ~ factor(group) + z8 + z1" }
cancer:
  package: survival
  centre: inst
  columns: [time, status, age, sex, ph.ecog, ph.karno, wt.loss]
  analyses:
    - { name: table, kind: table_one, by: sex, columns: [age, ph.karno, wt.loss] }
    - { name: main, kind: cox, formula: "Surv(time, status) ~ age + sex + ph.ecog", baseline: common }
    - { name: subgroup, kind: cox, formula: "Surv(time, status) ~ sex + ph.ecog", where: age >= 65 }
    - { name: sensitivity, kind: cox, formula: "Surv(time, status) ~ age + sex + ph.ecog + wt.loss" }
    - { name: curves, kind: kaplan_meier, time: time, event: status, by: sex, times: [180, 365] }
    - { name: centre, kind: cox, formula: "Surv(time, status) ~ age + sex + ph.ecog" }
cgd:
  package: survival
  centre: center
  columns: [id, treat, sex, age, inherit, tstart, tstop, enum, status]
  analyses:
    - { name: table, kind: table_one, by: treat, columns: [age, sex, inherit], where: enum == 1 }
    - { name: main, kind: cox, formula: "Surv(tstart, tstop, status) ~ treat + age + inherit" }
    - {
        name: subgroup,
        kind: cox,
        formula: "Surv(tstart, tstop, status) ~ treat + age",
        where: inherit == 'X-linked',
      }
    - {
        name: sensitivity,
        kind: cox,
        formula: "Surv(tstop, status) ~ treat + age + inherit",
        where: enum == 1,
      }
    - {
        name: curves,
        kind: kaplan_meier,
        time: tstop,
        event: status,
        by: treat,
        times: [100, 200],
        where: enum == 1,
      }
    - {
        name: centre,
        kind: glm,
        family: poisson,
        formula: status ~ treat + offset(log(tstop - tstart)) + strata(site()),
      }
medpar:
  package: COUNT
  centre: provnum
  columns: [los, hmo, white, died, age80, type]
  analyses:
    - { name: table, kind: table_one, by: hmo, columns: [los, white, age80, died] }
    - { name: main, kind: glm, family: poisson, formula: los ~ hmo + white + factor(type), errors: robust }
    - { name: subgroup, kind: glm, family: binomial, formula: died ~ hmo + white + los, where: age80 == 1 }
    - {
        name: sensitivity,
        kind: glm,
        family: poisson,
        formula: los ~ hmo + white + factor(type),
        errors: robust,
        where: died == 0,
      }
    - { name: curves, kind: kaplan_meier, time: los, event: died, by: age80, times: [7, 14] }
    - { name: centre, kind: glm, family: binomial, formula: died ~ hmo + white + age80 + strata(site()) }
    - { name: random, kind: glm, family: binomial, formula: died ~ hmo + white + age80 + (1 | site()) }
