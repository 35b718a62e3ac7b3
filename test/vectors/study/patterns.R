# Writes patterns.json: one estimate and its standard error for each pattern of published multi-center analyses.
# The sites are the periods of surgery in rotterdam.csv.gz, so they differ in case mix and in follow-up.
suppressMessages({ library(survival); library(lme4); library(metafor); library(pROC); library(jsonlite) })

d <- read.csv("rotterdam.csv.gz")
d$site <- findInterval(d$year, c(1987, 1989, 1991))
d$half <- factor(d$year >= 1989)
of <- function(fit, term = "hormon") unname(c(coef(summary(fit))[term, 1], sqrt(vcov(fit)[term, term])))
pooled <- function(rows, fit, term = "hormon") {
  each <- sapply(split(rows, rows$site), function(one) of(fit(one), term))
  with(rma(each[1, ], sei = each[2, ], control = list(threshold = 1e-12)), c(beta, se))
}
left_out <- function(fit) unsplit(lapply(0:3, function(k) predict(fit(d[d$site != k, ]), d[d$site == k, ])), d$site)

split_time <- survSplit(Surv(dtime, death) ~ ., d, cut = 1000, episode = "period")
propensity <- fitted(glm(hormon ~ age + nodes + meno, binomial, d))
risk <- left_out(function(rows) glm(recur ~ age + nodes + size, binomial, rows))
first <- d[d$site == 0, ]
hazard <- predict(coxph(Surv(pmin(dtime, 1825), death * (dtime <= 1825)) ~ age + nodes + strata(site), d[d$site != 0, ]),
  transform(first, site = 1), reference = "zero")

write_json(list(
  linear = of(lm(log1p(pgr) ~ hormon + age + factor(site), d)),
  logistic = of(glm(recur ~ hormon + age + nodes, binomial, d)),
  subgroup = pooled(d[d$nodes > 0, ], function(one) glm(recur ~ chemo + age, binomial, one), "chemo"),
  hazards = pooled(d, function(one) coxph(Surv(dtime, death) ~ chemo + age + nodes, one), "chemo"),
  splitTime = pooled(split_time, function(one)
    glm(death ~ chemo + age + period + offset(log(dtime - tstart)), poisson, one), "chemo"),
  country = of(coxph(Surv(dtime, death) ~ hormon + age + nodes + half, d)),
  concordance = concordance(Surv(pmin(dtime, 1825), death * (dtime <= 1825)) ~ hazard, first, reverse = TRUE)$concordance,
  auc = as.numeric(auc(first$recur, risk[d$site == 0], quiet = TRUE)),
  linearMixed = of(lmer(log1p(pgr) ~ hormon + age + (1 | site), d)),
  logisticMixed = of(glmer(recur ~ hormon + meno + (1 | site), d, binomial, nAGQ = 50,
    control = glmerControl(optimizer = "bobyqa", tolPwrss = 1e-12))),
  weighted = of(coxph(Surv(dtime, death) ~ hormon, d, weights = ifelse(hormon == 1, 1 / propensity, 1 / (1 - propensity))))
), "patterns.json", digits = NA, auto_unbox = TRUE)
