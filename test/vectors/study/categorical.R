# Writes categorical.json.gz: ordinal and multinomial fits by MASS::polr and nnet::multinom. Run it in this folder.
library(splines)
set.seed(95)
rows <- 900
made <- data.frame(
  x = round(rnorm(rows), 2), far = 1e6 + round(runif(rows), 2), arm = sample(c("a", "b"), rows, TRUE),
  w = sample(c(0.5, 1, 4), rows, TRUE), site = sample(0:2, rows, TRUE, c(0.9, 0.08, 0.02))
)
# The score has a narrow level in the middle, and lacks the value 5.
made$score <- c(0, 1, 2, 3, 4, 6)[findInterval(5 * made$x + (made$arm == "b") + rlogis(rows), c(-4, -1, -0.3, 2, 5)) + 1]
made$x[sample(rows, 40)] <- NA
made$score[sample(rows, 15)] <- NA
# These outcomes almost follow from x.
made$steep <- findInterval(40 * made$x + rlogis(rows), c(-20, 0, 30)) + 1

rotterdam <- transform(read.csv("rotterdam.csv.gz"), size = factor(size, c("<=20", "20-50", ">50")))
rotterdam$site <- (seq_len(nrow(rotterdam)) - 1) %% 12
tables <- list(rotterdam = rotterdam, made = made, visits = read.csv("cohort.csv.gz"))

fit_polr <- function(formula, d) {
  count <- ncol(model.matrix(formula, d)) + nlevels(d$y) - 2
  control <- list(reltol = 1e-16, maxit = 5000, ndeps = rep(1e-6, count))
  flat <- c(numeric(count - nlevels(d$y) + 1), seq_len(nlevels(d$y) - 1))
  fit <- MASS::polr(formula, d, weights = w, start = flat, control = control)
  MASS::polr(formula, d, weights = w, start = c(coef(fit), fit$zeta), control = control, Hess = TRUE)
}

# Returns each record's probabilities if every threshold has its own intercept and slopes.
cumulative_model <- function(parameters, x) {
  below <- cbind(0, plogis(x %*% matrix(parameters, ncol(x))), 1)
  below[, -1] - below[, -ncol(below)]
}

# The score tests of each term and of all, from numerical derivatives.
test_odds <- function(fit, x, d) {
  at <- c(rbind(fit$zeta, matrix(-coef(fit), ncol(x) - 1, length(fit$zeta))))
  p <- c(cumulative_model(at, x))
  slopes <- numDeriv::jacobian(function(parameters) c(cumulative_model(parameters, x)), at)
  score <- crossprod(slopes, c(nnet::class.ind(d$y)) * d$w / pmax(p, 1e-300))
  information <- crossprod(slopes, slopes * d$w / pmax(p, 1e-300))
  shared <- do.call(rbind, rep(list(diag(ncol(x))), length(fit$zeta)))
  term <- attr(x, "assign")
  vapply(c(as.list(unique(term[-1])), list(term[-1])), function(freed) {
    isFree <- term %in% c(0, freed)
    model <- cbind(diag(length(at))[, rep(isFree, length(fit$zeta))], shared[, !isFree])
    drop(t(score) %*% model %*% solve(t(model) %*% information %*% model, t(model) %*% score))
  }, 0)
}

# cluster: the column by which the errors are clustered, or "row".
fit_in_r <- function(kind, table, formula, weights = NULL, cluster = NULL, reference = NULL) {
  d <- tables[[table]]
  d$row <- seq_len(nrow(d))
  d <- d[complete.cases(d[all.vars(formula)]), ]
  d$y <- factor(d[[all.vars(formula)[1]]])
  if (!is.null(reference)) d$y <- relevel(d$y, reference)
  d$w <- if (is.null(weights)) 1 else d[[weights]]
  formula[[2]] <- quote(y)
  environment(formula) <- environment()
  x <- model.matrix(formula, d)

  if (kind == "ordinal") {
    fit <- fit_polr(formula, d)
    estimates <- c(coef(fit), fit$zeta)
    term <- c(attr(x, "assign")[-1], 0 * fit$zeta)
    of_rows <- function(parameters) {
      own <- rbind(tail(parameters, length(fit$zeta)), matrix(-head(parameters, ncol(x) - 1), ncol(x) - 1, length(fit$zeta)))
      log(cumulative_model(own, x)[cbind(seq_len(nrow(x)), as.integer(d$y))])
    }
    scores <- if (!is.null(cluster)) d$w * numDeriv::jacobian(of_rows, estimates)
  } else {
    fit <- nnet::multinom(formula, d, weights = w, reltol = 1e-16, abstol = 0, maxit = 5000, trace = FALSE, Hess = TRUE)
    estimates <- c(t(coef(fit)))
    term <- rep(attr(x, "assign"), nlevels(d$y) - 1)
    scores <- d$w * do.call(cbind, lapply(2:nlevels(d$y), function(level) residuals(fit)[, level] * x))
  }

  covariance <- if (kind == "ordinal") vcov(fit) else solve(fit$Hessian)
  if (!is.null(cluster)) {
    totals <- rowsum(scores, d[[cluster]])
    factor <- if (cluster == "site") nrow(totals) / (nrow(totals) - 1) else 1
    covariance <- factor * covariance %*% crossprod(totals) %*% covariance
  }
  wald <- function(own) drop(estimates[own] %*% solve(covariance[own, own], estimates[own]))
  list(
    names = rownames(vcov(fit)), estimates = unname(estimates), covariance = unname(covariance), records = nrow(d),
    deviance = deviance(fit), aic = AIC(fit),
    nullDeviance = deviance(nnet::multinom(y ~ 1, d, weights = w, reltol = 1e-16, trace = FALSE)),
    wald = I(vapply(unique(term[term > 0]), function(one) wald(term == one), 0)),
    odds = if (kind == "ordinal" && is.null(cluster)) test_odds(fit, x, d) else list()
  )
}

both <- function(...) sapply(c("ordinal", "multinomial"), fit_in_r, ..., simplify = FALSE)
fits <- list(
  plain = both("rotterdam", size ~ age + meno * factor(grade) + log1p(nodes)),
  spline = both("rotterdam", size ~ ns(age, knots = c(48, 61), Boundary.knots = c(35, 77)) + hormon),
  sites = both("rotterdam", size ~ age + chemo, cluster = "site"),
  persons = both("visits", stage ~ age + log(bili), cluster = "id"),
  weighted = both("made", score ~ x + arm, weights = "w"),
  robust = both("made", score ~ x + arm, weights = "w", cluster = "row"),
  far = both("made", score ~ x + I(far - 1e6)),
  steep = both("made", steep ~ x),
  reference = list(multinomial = fit_in_r("multinomial", "rotterdam", size ~ age, reference = ">50"))
)
output <- gzfile("categorical.json.gz", "w")
writeLines(jsonlite::toJSON(list(made = made, fits = fits), auto_unbox = TRUE, digits = I(10), na = "null"), output)
close(output)
