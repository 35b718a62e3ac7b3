# Run by glm.ts. Needs jsonlite and sandwich.
input <- jsonlite::read_json(commandArgs(TRUE)[1])

read_table <- function(file) {
  d <- read.csv(file)
  d$stage <- factor(d$stage, 0:4, c("0", "I", "II", "III", "IV"))
  d$sex <- factor(d$sex, 0:1, c("f", "m"))
  d
}

# glm() reports the information of its previous iteration, so the fit is restarted from its own estimate.
# The first fit has weights of mean 1, because large ones make its starting values diverge.
converged <- function(formula, family, d) {
  formula <- as.formula(formula)
  control <- glm.control(epsilon = 1e-13, maxit = 50)
  first <- suppressWarnings(glm(formula, family, d, weights = prior / mean(prior), control = control))
  suppressWarnings(glm(formula, family, d, weights = prior, control = control, start = coef(first)))
}

# The sandwich is formed from the QR decomposition, since vcovCL() loses digits on ill-conditioned columns.
robust_errors <- function(fit, d) {
  person <- d[rownames(model.frame(fit)), "person"]
  scores <- rowsum(qr.Q(fit$qr) * sqrt(fit$weights) * fit$residuals, person)
  errors <- sqrt(rowSums(backsolve(qr.R(fit$qr), t(scores))^2))
  packaged <- sqrt(diag(sandwich::vcovCL(fit, person, type = "HC0", cadjust = FALSE)))
  stopifnot(kappa(fit$qr) > 1e6 || max(abs(errors / packaged - 1)) < 1e-4)
  errors
}

described <- function(fit, d, is_robust) {
  table <- summary(fit)$coefficients
  errors <- if (is_robust) robust_errors(fit, d) else table[, 2]
  list(terms = rownames(table), estimates = unname(table[, 1]), errors = unname(errors),
       pValues = if (!is_robust) unname(table[, 4]), records = nobs(fit), deviance = deviance(fit),
       nullDeviance = fit$null.deviance, aic = if (is.finite(AIC(fit))) AIC(fit))
}

fits <- list()
for (case in input$cases) {
  d <- read_table(case$file)
  d$prior <- if (is.null(case$weights)) 1 else d[[case$weights]]
  formula <- sub("site()", "factor(organization)", case$formula, fixed = TRUE)
  if (!is.null(case$offset)) formula <- paste0(formula, " + offset(", case$offset, ")")
  fits[[case$name]] <- described(converged(formula, case$family, d), d, case$isRobust)
}

d <- read_table(input$cases[[1]]$file)
d$prior <- 1
x <- model.matrix(as.formula(input$ridge$formula), d)
penalty <- diag(input$ridge$ridge * apply(x, 2, function(column) mean((column - mean(column))^2)))
inverse <- chol2inv(chol(crossprod(x) + penalty))
beta <- drop(inverse %*% crossprod(x, d$score))
dispersion <- sum((d$score - x %*% beta)^2) / (nrow(x) - sum(inverse * crossprod(x)))
ridge <- list(estimates = beta, errors = sqrt(dispersion * diag(inverse)))

d <- d[!is.na(d$bmi), ]
model <- converged(input$propensity, "binomial", d)
p <- fitted(model)
treated <- d$arm == 1
tilts <- list(ate = 1, att = p, overlap = p * (1 - p))
propensity <- sapply(names(tilts), simplify = FALSE, function(estimand) {
  w <- tilts[[estimand]] / ifelse(treated, p, 1 - p)
  difference <- function(x, w) {
    variance <- function(x) if (all(x %in% 0:1)) mean(x) * (1 - mean(x)) else var(x)
    scale <- if (estimand == "att") variance(x[treated]) else (variance(x[treated]) + variance(x[!treated])) / 2
    (weighted.mean(x[treated], w[treated]) - weighted.mean(x[!treated], w[!treated])) / sqrt(scale)
  }
  columns <- unname(model.matrix(model)[, -1])
  outcome <- function(w) {
    d$prior <- w
    described(converged("died ~ arm + years", "binomial", d), d, TRUE)[c("estimates", "errors")]
  }
  list(before = apply(columns, 2, difference, d$prior), after = apply(columns, 2, difference, w),
       effective = as.vector(tapply(w, treated, function(w) sum(w)^2 / sum(w^2))),
       plain = outcome(w), stabilized = outcome(w * ifelse(treated, mean(treated), 1 - mean(treated))))
})

jsonlite::write_json(list(fits = fits, ridge = ridge, propensity = propensity), "glm.json",
                     auto_unbox = TRUE, digits = I(17), null = "null")
