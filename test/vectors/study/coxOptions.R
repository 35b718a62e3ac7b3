# Writes coxOptions.json from the tables of terms.R. Run it in this folder.
library(survival)
read <- function(name) transform(read.csv(paste0("terms.", name, ".csv.gz")), site = id %% 3)
lung <- transform(read("lung"), months = ceiling(time / 30), share = 0.5 + (id %% 4) / 2)
heart <- read("heart")

fits <- list(
  breslow = coxph(Surv(months, status) ~ age + sex + strata(site), lung, ties = "breslow"),
  breslowWeighted = coxph(Surv(months, status) ~ age + sex + strata(site), lung, weights = share, ties = "breslow"),
  efron = coxph(Surv(time, status) ~ age + sex + strata(site), lung),
  heart = coxph(Surv(start, stop, event) ~ age + transplant + strata(site), heart),
  commonBreslow = coxph(Surv(months, status) ~ age + sex, lung, ties = "breslow"),
  commonEfron = coxph(Surv(months, status) ~ age + sex, lung),
  commonDays = coxph(Surv(time, status) ~ age + sex, lung),
  commonHeart = coxph(Surv(start, stop, event) ~ age + year + surgery, heart),
  capped = coxph(Surv(time, status) ~ factor(pmin(pmax(age, 59), 60)) + strata(site), lung)
)
describe <- function(fit) {
  list(estimates = unname(coef(fit)), errors = unname(sqrt(diag(vcov(fit)))), score = fit$score, km = unname(cox.zph(fit)$table[, "chisq"]))
}
jsonlite::write_json(lapply(fits, describe), "coxOptions.json", digits = 10)
