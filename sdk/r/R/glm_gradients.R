# The fit of a finished job that took gradient steps on the tensor `coefficients`, such as federated averaging.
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

pseudoinverse <- function(information) {
  parts <- eigen(information, symmetric = TRUE)
  isKnown <- parts$values > max(parts$values, 0) * 1e-6
  vectors <- parts$vectors[, isKnown, drop = FALSE]
  vectors %*% (t(vectors) / parts$values[isKnown])
}

# The coefficients and, where Newton's steps weighed all records alike, what glm() reports of those that the job used.
# about: the job as `job.show` has it.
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
