# Writes calls.json: Rscript calls.R, in this folder. It needs the packages survival and jsonlite.
library(survival)
gbsg2 <- read.csv("gbsg2.csv.gz")
gbsg2$org <- (seq_len(nrow(gbsg2)) - 1) %% 3

fit <- function(formula, family) {
  model <- if (missing(family)) {
    coxph(as.formula(paste(formula, "+ strata(org)")), gbsg2, control = coxph.control(eps = 1e-11))
  } else {
    glm(as.formula(formula), family, gbsg2, epsilon = 1e-14)
  }
  likelihood <- as.numeric(logLik(model))
  c(
    list(formula = formula, keys = if (missing(family)) setNames(list(), character()) else list(family = family)),
    list(names = names(coef(model)), estimates = unname(coef(model)), errors = unname(sqrt(diag(vcov(model))))),
    if (!is.na(likelihood)) list(logLikelihood = likelihood)
  )
}

trials <- "cbind(pmin(pnodes, 10), tsize + 10 - pmin(pnodes, 10)) ~ horTh + age"
jsonlite::write_json(digits = 12, auto_unbox = TRUE, path = "calls.json", list(
  exact = list(
    fit(trials, "binomial"), fit(trials, "quasibinomial"), fit("cbind(cens, 1 - cens) ~ tgrade", "binomial"),
    fit("cens ~ horTh * poly(age, 2, raw = TRUE)", "binomial"), fit("tsize ~ poly(log(age), degree = 3, raw = T)", "gaussian")
  ),
  orthogonal = list(
    fit("cens ~ horTh * poly(age, 2)", "binomial"), fit("tsize ~ poly(age, 3) + poly(log(pnodes), 1)", "gaussian"),
    fit("Surv(time, cens) ~ horTh + poly(age, 3)")
  )
))
