# Writes survival.json with R's survival package: Rscript survival.R, in this folder.
# test/src/techniques/study/survival/tables.ts derives the same columns.
library(survival)

derive <- function(d) within(d, {
  person <- (seq_along(pid) - 1) %/% 2
  # Organization 3 has no rows, and organization 4 no events.
  org <- ifelse(death == 0 & pid %% 11 == 0, 4, c(0, 0, 0, 0, 0, 0, 1, 1, 1, 2)[person %% 10 + 1])
  size <- factor(size, c("<=20", "20-50", ">50"))
  years <- floor(dtime / 365)
  months <- round(dtime / 30.4 * 100) / 100
  copies <- 1 + pid %% 3
  share <- 0.5 + (pid %% 7) / 4
  stamp <- 1e9 + 1000 * age
  shift <- nodes / 10
  capped <- pmin(dtime, 3000)
  early <- death * (dtime <= 3000)
  period <- ceiling(capped / 1000)
})
d <- derive(read.csv("rotterdam.csv.gz"))
large <- d[rep(seq_len(nrow(d)), 34), ]
large$dtime <- large$dtime + rep(0:33, each = nrow(d))
large$org <- as.numeric(large$pid %% 50 == 0)
g <- read.csv("gbsg2.csv.gz")
g$org <- (seq_len(nrow(g)) - 1) %% 3

numbers <- function(x) paste0("[", paste(ifelse(is.na(x), "null", sprintf("%.13g", x)), collapse = ", "), "]")
object <- function(x) paste0("{", paste0('"', names(x), '": ', x, collapse = ",\n"), "}")
cox <- function(formula, data = d, ...) {
  control <- coxph.control(eps = 1e-13, toler.chol = 1e-14, iter.max = 50)
  fit <- eval(substitute(coxph(formula, data, control = control, ...)))
  object(lapply(list(
    estimates = coef(fit), errors = sqrt(diag(vcov(fit))), logLikelihoods = fit$loglik,
    wald = fit$wald.test, concordance = fit$concordance["concordance"]
  ), numbers))
}
curves <- function(formula, data) {
  fit <- survfit(formula, data, conf.type = "log-log")
  medians <- summary(fit)$table
  kept <- seq(1, length(fit$time), length.out = 25)
  object(lapply(list(
    points = length(fit$time), kept = floor(kept) - 1, time = fit$time[kept], atRisk = fit$n.risk[kept],
    estimate = fit$surv[kept], lower = fit$lower[kept], upper = fit$upper[kept],
    medians = t(medians[, c("median", "0.95LCL", "0.95UCL")]), logRank = survdiff(formula, data)$chisq
  ), numbers))
}

writeLines(object(list(
  cox = object(list(
    gbsg2 = cox(Surv(time, cens) ~ horTh + age + tsize + tgrade + pnodes + progrec + strata(org), g),
    plain = cox(Surv(dtime, death) ~ age + size + nodes * hormon + pgr + strata(org)),
    ties = cox(Surv(years, death) ~ age + size + nodes + strata(org)),
    robust = cox(Surv(years, death) ~ age + size + nodes + strata(org), robust = TRUE),
    clustered = cox(Surv(years, death) ~ age + size + nodes + strata(org), cluster = paste(org, person)),
    copies = cox(Surv(years, death) ~ age + size + strata(org), weights = copies),
    shares = cox(Surv(years, death) ~ age + size + strata(org), weights = share),
    strata = cox(Surv(dtime, death) ~ age + chemo + offset(shift) + strata(org, size)),
    stamp = cox(Surv(dtime, death) ~ stamp + pgr + strata(org)),
    horizon = cox(Surv(capped, early) ~ age + nodes + strata(org)),
    ridge = cox(Surv(dtime, death) ~ ridge(age, nodes, chemo, theta = 50 * (1 - 1 / nrow(d))) + strata(org)),
    common = cox(Surv(period, early) ~ age + size + nodes + pgr),
    commonWeighted = cox(Surv(ceiling(capped / 1500), early) ~ age + nodes + offset(shift) + strata(meno), weights = share),
    large = cox(Surv(dtime, death) ~ age + nodes + strata(org), large)
  )),
  curves = object(list(
    gbsg2 = curves(Surv(time, cens) ~ horTh, g),
    months = curves(Surv(months, death) ~ size, d),
    horizon = curves(Surv(capped, early) ~ size, d)
  ))
)), "survival.json")
