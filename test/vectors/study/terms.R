# Writes terms.json and terms.*.csv.gz: Rscript terms.R, in this folder. It needs the packages survival, car and jsonlite.
# The tables are heart (Crowley and Hu, 1977), cgd (Fleming and Harrington, 1991) and lung (Loprinzi and others, 1994)
# from T. Therneau's R package survival (LGPL 2 or later). Persons are dealt out to three organizations by their id.
library(survival)
library(splines)

stored <- function(name, table) {
  table <- as.data.frame(lapply(table, function(column) if (is.factor(column)) as.integer(column) - 1 else column))
  write.csv(table, gzfile(paste0("terms.", name, ".csv.gz")), row.names = FALSE, quote = FALSE)
  within(read.csv(paste0("terms.", name, ".csv.gz")), org <- id %% 3)
}
heart <- stored("heart", survival::heart)
cgd <- stored("cgd", survival::cgd[c("id", "tstart", "tstop", "status", "treat", "age", "hos.cat", "inherit")])
lung <- stored("lung", cbind(id = seq_len(nrow(survival::lung)), survival::lung[c("time", "status", "age", "sex", "wt.loss", "ph.karno")]))
cgd$share <- 0.5 + cgd$id %% 4 / 2
gbsg2 <- read.csv("gbsg2.csv.gz")
gbsg2$org <- (seq_len(nrow(gbsg2)) - 1) %% 3

joint <- function(fit, test = "Chisq") {
  places <- if (inherits(fit, "coxph")) fit$assign else attrassign(model.matrix(fit), terms(fit))[-1]
  unname(sapply(places, function(at) {
    tested <- car::linearHypothesis(fit, diag(length(coef(fit)))[at, , drop = FALSE], test = test)
    c(tested[[test]][2], tested[[paste0("Pr(>", test, ")")]][2])
  }, simplify = FALSE))
}
fitted <- function(fit, ...) list(names = names(coef(fit)), estimates = coef(fit), errors = sqrt(diag(vcov(fit))), joint = joint(fit, ...))
cox <- function(formula, data, ...) {
  control <- coxph.control(eps = 1e-12, toler.chol = 1e-14, iter.max = 50)
  fit <- eval(substitute(coxph(formula, data, control = control, x = TRUE, ...)))
  tests <- lapply(c(identity = "identity", log = "log"), function(g) cox.zph(fit, g)$table[, "chisq"])
  c(fitted(fit), tests, list(logLikelihoods = fit$loglik, concordance = fit$concordance["concordance"]))
}
linear <- lm(wt.loss ~ ns(age, knots = c(58, 67), Boundary.knots = c(45, 76)) + sex, lung)
bases <- lapply(list(c(0, 10), c(0, 3, 10), c(-2, 0, 1, 10), c(0, 1, 2, 5, 9.5, 10)), function(knots) {
  x <- c(-7, -2, 0, 0.4, 1, 2.5, 5, 9.9, 10, 13)
  list(knots = knots, x = x, basis = unclass(ns(x, knots = head(knots, -1)[-1], Boundary.knots = range(knots)))[, , drop = FALSE])
})

jsonlite::write_json(digits = 12, path = "terms.json", list(bases = bases, fits = list(
  heart = cox(Surv(start, stop, event) ~ age + year + surgery + transplant + strata(org), heart),
  heartClustered = cox(Surv(start, stop, event) ~ age * transplant + year + strata(org), heart, cluster = id),
  heartHorizon = cox(Surv(start, pmin(stop, 60), event * (stop <= 60)) ~ age + transplant + strata(org), heart[heart$start < 60, ]),
  cgd = cox(Surv(tstart, tstop, status) ~ treat + age + factor(hos.cat) + strata(org), cgd, cluster = id),
  cgdWeighted = cox(Surv(tstart, tstop, status) ~ treat + age + strata(org, inherit), cgd, cluster = id, weights = share),
  gbsg2 = cox(Surv(time, cens) ~ horTh + tgrade + ns(age, knots = c(45, 60), Boundary.knots = c(35, 70)) + pnodes + strata(org), gbsg2),
  tied = cox(Surv(ceiling(time / 365), cens) ~ horTh * tgrade + pnodes + strata(org), gbsg2),
  logistic = fitted(glm(cens ~ horTh * ns(age, knots = 50, Boundary.knots = c(0, 100)) + tgrade, binomial, gbsg2, epsilon = 1e-14)),
  linear = c(fitted(linear, "F"), list(
    nonlinearity = anova(lm(wt.loss ~ age + sex, lung), linear)$F[2],
    curve = with(list(at = diff(model.matrix(delete.response(terms(linear)), data.frame(age = c(58, 76), sex = 1)))), {
      c(at %*% coef(linear)) + c(0, -1, 1) * qt(0.975, linear$df.residual) * sqrt(c(at %*% vcov(linear) %*% t(at)))
    })
  ))
)))
