# Writes curveOptions.json from the table lung of terms.R. Run it in this folder.
library(survival)
lung <- transform(read.csv("terms.lung.csv.gz"), site = id %% 3, old = age >= 63, share = 0.5 + (id %% 4) / 2)
lung$cause <- factor(ifelse(lung$status == 1, 0, 1 + lung$id %% 2))
at <- function(fit, column = 1) {
  found <- summary(fit, times = c(180, 365))
  list(lower = as.matrix(found$lower)[, column], upper = as.matrix(found$upper)[, column])
}
weighted <- coxph(Surv(time, status) ~ sex + strata(old), lung, weights = share, ties = "breslow", robust = TRUE)
jsonlite::write_json(digits = 10, auto_unbox = TRUE, path = "curveOptions.json", list(
  tests = list(
    byAge = survdiff(Surv(time, status) ~ sex + strata(old), lung)$chisq,
    bySite = survdiff(Surv(time, status) ~ sex + strata(site), lung)$chisq,
    byTwo = survdiff(Surv(time, status) ~ sex + strata(old, id %% 2), lung)$chisq,
    threeGroups = survdiff(Surv(time, status) ~ site + strata(sex), lung)$chisq,
    weighted = c(weighted$rscore)
  ),
  intervals = list(
    plain = at(survfit(Surv(time, status) ~ sex, lung)),
    weighted = at(survfit(Surv(time, status) ~ sex, lung, weights = share, robust = TRUE)),
    incidence = at(survfit(Surv(time, cause) ~ sex, lung), 2)
  )
))
