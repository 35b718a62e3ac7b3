# The result of an exact fit.

# What glm() reports, and `problems`: why the fit has not converged.
exact_result <- function(model, state) {
  state <- with_present_references(model, state)
  counts <- as.list(state$counts)
  result <- list(
    coefficients = ifelse(state$aliased, NA, state$coefficients), null_space = state$null_space,
    organizations = state$organizations, max_organizations = state$max_organizations,
    records = counts$records, incomplete = counts$incomplete, clamped = counts$clamped, problems = exact_problem(state)
  )
  if (is.null(state$deviance)) return(result)
  freedom <- counts$records - counts$weightless - sum(!state$aliased)
  dispersion <- if (has_fixed_dispersion(model)) 1 else if (freedom > 0) state$pearson / freedom else NaN
  vcov <- dispersion * tcrossprod(state$basis) / counts$records
  vcov[state$aliased, ] <- vcov[, state$aliased] <- NA
  c(result, list(vcov = vcov, dispersion = dispersion, df.residual = freedom, deviance = state$deviance))
}

exact_problem <- function(state) {
  if (is_separated(state)) {
    return(paste(
      "Some terms separate the outcomes, as a level without events does. Their coefficients have no finite estimate,",
      "and their standard errors are meaningless. Merge such levels, or leave the terms out."
    ))
  }
  if (state$converged) return(character())
  "The coefficients were still moving in the last round. Fit the model again with study_glm()."
}

# glm() drops levels that no record has. If that is a factor's first level, the next one becomes the reference: its
# columns are the aliased ones then, rather than the last level's.
with_present_references <- function(model, state) {
  if (!any(state$aliased)) return(state)
  points <- public_points(model)
  x <- design_of(model, points)$x
  isEstimable <- is_estimable(model, state$null_space, x)
  references <- lapply(Filter(is.factor, points), function(factor) {
    reference <- match(TRUE, levels(factor) %in% factor[isEstimable], nomatch = 1)
    if (reference > 1) which(colSums(x[as.integer(factor) != reference, , drop = FALSE] != 0) == 0)
  })
  candidates <- unique(c(unlist(references), which(state$aliased)))
  scaled <- t(state$null_space * model$magnitudes)
  scaled[abs(scaled) < 1e-6 * apply(abs(scaled), 1, max)] <- 0
  aliased <- candidates[qr(scaled[, candidates, drop = FALSE])$pivot[seq_len(nrow(scaled))]]
  if (setequal(aliased, which(state$aliased))) return(state)
  shift <- state$null_space %*% solve(state$null_space[aliased, , drop = FALSE], tol = 0)
  state$coefficients <- state$coefficients - drop(shift %*% state$coefficients[aliased])
  state$basis <- state$basis - shift %*% state$basis[aliased, , drop = FALSE]
  state$aliased <- seq_along(state$aliased) %in% aliased
  state
}

# For each row of a design, whether its prediction is the same whatever the aliased coefficients are.
is_estimable <- function(model, null_space, x) {
  if (length(null_space) == 0) return(rep(TRUE, nrow(x)))
  colSums(abs(t(x %*% null_space)) > 1e-8 * colSums(abs(null_space) * model$magnitudes)) == 0
}
