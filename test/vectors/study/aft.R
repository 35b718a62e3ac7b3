# Writes aft.json.gz: accelerated failure time models by survival::survreg. Run it in this folder.
library(survival)
library(splines)
set.seed(95)
rows <- 600
made <- data.frame(
  x = round(rnorm(rows), 2), arm = sample(c("a", "b", "c"), rows, TRUE), w = sample(c(0.5, 1, 4), rows, TRUE),
  site = sample(0:2, rows, TRUE, c(0.85, 0.1, 0.05)), died = rbinom(rows, 1, 0.7)
)
error <- log(rexp(rows))
# The times are nearly determined, span many orders of magnitude, or are mostly censored on one day.
made$tight <- signif(exp(15 + made$x + 0.02 * error), 7)
made$wide <- signif(exp(-3 + 4 * made$x + 5 * error), 7)
made$rare <- pmin(365, ceiling(exp(8 + 0.5 * made$x + 0.7 * error)))
made$x[sample(rows, 20)] <- NA

rotterdam <- transform(read.csv("rotterdam.csv.gz"), size = factor(size, c("20-50", "<=20", ">50")))
rotterdam$site <- (seq_len(nrow(rotterdam)) - 1) %% 12
tables <- list(rotterdam = rotterdam, made = made, lung = read.csv("terms.lung.csv.gz"), cgd = read.csv("terms.cgd.csv.gz"))

# cluster: the column by which the errors are clustered, or "row".
fit_in_r <- function(dist, table, formula, weights = NULL, cluster = NULL) {
  d <- tables[[table]]
  d$row <- seq_len(nrow(d))
  d$w <- if (is.null(weights)) 1 else d[[weights]]
  d$group <- d[[if (is.null(cluster)) "row" else cluster]]
  environment(formula) <- environment()
  control <- survreg.control(maxiter = 500, rel.tolerance = 1e-13)
  fit <- if (is.null(cluster)) {
    survreg(formula, d, w, dist = dist, control = control)
  } else {
    survreg(formula, d, w, dist = dist, control = control, cluster = group)
  }
  stopifnot(fit$iter < 500)
  factor <- if (identical(cluster, "site")) 12 / 11 else 1
  # With weights, survreg 3.5 leaves them out of the scores of its robust variance.
  if (!is.null(weights) && !is.null(cluster)) {
    naive <- survreg(formula, d, w, dist = dist, control = control)
    fit$var <- crossprod(as.matrix(residuals(naive, "dfbeta")) * naive$weights)
  }
  # survreg takes only a few steps for the model without terms, so the exponential one comes from its closed form.
  if (dist == "exponential") {
    w <- if (is.null(fit$weights)) 1 else fit$weights
    events <- sum(w * fit$y[, 2])
    fit$loglik[1] <- events * (log(events / sum(w * fit$y[, 1])) - 1)
  }
  table <- summary(fit)$table
  list(
    names = I(rownames(table)), estimates = I(unname(table[, 1])), covariance = unname(factor * vcov(fit)), scale = fit$scale,
    records = length(fit$linear.predictors), logLikelihood = fit$loglik[2], aic = AIC(fit), ratio = 2 * diff(fit$loglik)
  )
}

each <- function(...) sapply(c("weibull", "exponential", "lognormal", "loglogistic"), fit_in_r, ..., simplify = FALSE)
fits <- list(
  lung = each("lung", Surv(time, status == 2) ~ age + factor(sex) + wt.loss),
  empty = each("lung", Surv(time, status == 2) ~ 1),
  spline = each("rotterdam", Surv(dtime, death) ~ size * hormon + ns(age, knots = c(48, 61), Boundary.knots = c(35, 77))),
  horizon = each("rotterdam", Surv(pmin(dtime, 1000), death == 1 & dtime <= 1000) ~ log1p(nodes)),
  sites = each("rotterdam", Surv(dtime, death) ~ age + chemo, cluster = "site"),
  persons = each("cgd", Surv(tstop - tstart, status) ~ treat + age, cluster = "id"),
  weighted = each("made", Surv(rare, rare < 365) ~ x + arm, weights = "w"),
  robust = each("made", Surv(rare, rare < 365) ~ x + arm, weights = "w", cluster = "row"),
  tight = each("made", Surv(tight, died) ~ x + arm),
  wide = each("made", Surv(wide, died) ~ x + arm)
)
output <- gzfile("aft.json.gz", "w")
writeLines(jsonlite::toJSON(list(made = made, fits = fits), auto_unbox = TRUE, digits = I(11), na = "null"), output)
close(output)
