# Gradient descent on the tensor `coefficients`, for jobs that glm_job() did not write: federated averaging, for example.
# These coefficients are those of the columns as the public bounds scale them.

# The tensor `totals`: means over all records, which a job without noise keeps beside the information.
MEAN_TOTALS <- c("organizations", "pearson", "deviance")
# What an organization adds to the first of them, from which the number of records follows.
ORGANIZATION_TOTAL <- 100

# Linear predictors are in units of half the response's range, so that steps are of one size for all responses.
unit_of <- function(model) if (model$family$link == "identity") diff(model$response_bounds) / 2 else 1

# What a loss is divided by, so that its curvature is about one.
loss_unit <- function(model) {
  switch(model$family$family, gaussian = unit_of(model)^2, poisson = mean(model$response_bounds), 1)
}

# Coefficients in the variables' own units.
unscaled <- function(model, coefficients) unit_of(model) * drop(model$scaling %*% coefficients)

# The scaled columns `x`, for each record the factors of its gradient and Hessian, its loss and its accuracy, and the
# sums of MEAN_TOTALS. `owners` and `shares` are those of the design (glm_persons.R).
gradient_terms <- function(model, design, coefficients) {
  unit <- unit_of(model)
  terms <- likelihood_at(model, design, predictors_of(design, unscaled(model, coefficients)))
  distances <- abs(design$response - terms$means)
  isBinomial <- model$family$family == "binomial"
  list(
    owners = design$owners, shares = design$shares,
    x = design$x %*% model$scaling, errors = -terms$scores * unit / loss_unit(model),
    curvatures = terms$weights * unit^2 / loss_unit(model),
    totals = c(0, sum(terms$pearson), sum(terms$deviances)) / loss_unit(model),
    losses = if (model$family$family == "gaussian") (distances / unit)^2 else terms$deviances / 2,
    # As the node counts it: right or wrong, or 1 less the distance over the response's range.
    accuracies = if (isBinomial) (terms$means > 0.5) == (design$response > 0.5) else 1 - distances / diff(model$response_bounds)
  )
}

summed_gradients <- function(terms) drop(crossprod(terms$x, terms$errors * shares_of(terms)))

# Terms with one record for each person, whose gradient is the mean over the person's rows.
mean_gradients <- function(terms) {
  means <- person_means(terms, terms$x * terms$errors)
  isFinite <- is.finite(rowSums(means))
  means[!isFinite, ] <- 0
  list(x = means, errors = ifelse(isFinite, 1, NaN))
}

# `values`, the sum of the clipped gradients, and how many were `within` the norm or have `failed`.
clipped_gradients <- function(terms, norm) {
  if (!is.null(terms$owners)) terms <- mean_gradients(terms)
  norms <- abs(terms$errors) * sqrt(rowSums(terms$x^2))
  isFinite <- is.finite(norms)
  clipped <- ifelse(isFinite, terms$errors * pmin(1, norm / pmax(norms, 1e-30)), 0)
  list(values = drop(crossprod(terms$x, clipped)), within = sum(norms[isFinite] <= norm), failed = sum(!isFinite))
}

# A sum whose mean over all records, with step size one, is Newton's step by the last round's `information`, and replaces
# that and `totals` by this round's.
newton_sum <- function(terms, tensors) {
  count <- nrow(terms$x)
  c(
    pseudoinverse(tensors$information) %*% crossprod(terms$x, terms$errors),
    count * tensors$information - crossprod(terms$x, terms$x * terms$curvatures), count * tensors$totals - terms$totals
  )
}

# An organization's whole newton_sum(), in which it counts itself once.
with_organization <- function(sum) sum - c(numeric(length(sum) - length(MEAN_TOTALS)), ORGANIZATION_TOTAL, 0, 0)

pseudoinverse <- function(information) {
  parts <- eigen(information, symmetric = TRUE)
  isKnown <- parts$values > max(parts$values, 0) * 1e-6
  vectors <- parts$vectors[, isKnown, drop = FALSE]
  vectors %*% (t(vectors) / parts$values[isKnown])
}

# The coefficients and, where Newton's steps weighed all records alike, what glm() reports of those that the job used.
# about: the job as `job.show` has it, or NULL.
gradient_result <- function(model, tensors, about) {
  result <- list(coefficients = unscaled(model, tensors$coefficients))
  isExact <- identical(about$spec$privacy$mechanism, "none") && identical(about$spec$robustness$mode, "none")
  if (!isExact || all(tensors$information == 0)) return(result)
  totals <- as.list(stats::setNames(tensors$totals, MEAN_TOTALS))
  organizations <- recent_survivors(about, 1)
  records <- round(ORGANIZATION_TOTAL * organizations / totals$organizations)
  to_sum <- loss_unit(model) * records
  scale <- unit_of(model) * model$scaling
  inverse <- pseudoinverse(tensors$information)
  isAliased <- rowSums((scale - scale %*% inverse %*% tensors$information)^2) > 1e-6 * rowSums(scale^2)
  freedom <- records - ncol(scale)
  dispersion <- if (has_fixed_dispersion(model)) 1 else totals$pearson * to_sum / freedom
  vcov <- dispersion * scale %*% inverse %*% t(scale) / to_sum
  result$coefficients[isAliased] <- vcov[isAliased, ] <- vcov[, isAliased] <- NA
  c(result, list(
    vcov = vcov, dispersion = dispersion, records = records, organizations = organizations, df.residual = freedom,
    deviance = totals$deviance * to_sum
  ))
}

bounded_metrics <- function(terms, bound) {
  bounded <- function(values, max, missing) sum(ifelse(is.na(values), missing, clamp(values, 0, max)) * shares_of(terms))
  list(lossSum = bounded(terms$losses, bound, bound), correct = bounded(terms$accuracies, 1, 0))
}

# In a job without noise, the node asks with a bound of at least this. It then stands for a sum that is not finite.
NO_LOSS_CAP <- 2^100

# The sums of an evaluation that clamps nothing, with the squares from which the node estimates the sampling error.
uncapped_metrics <- function(terms, bound) {
  losses <- person_means(terms, terms$losses)
  scores <- person_means(terms, as.numeric(terms$accuracies))
  sums <- list(lossSum = sum(losses), lossSquares = sum(losses^2), correct = sum(scores), correctSquares = sum(scores^2))
  c(lapply(sums, function(sum) if (is.finite(sum)) sum else bound), list(evaluated = length(losses)))
}
