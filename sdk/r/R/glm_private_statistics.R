# What records add to a round of a private fit. Privacy rests on one property of this file: a record adds a vector of L2
# norm at most one, which depends on that record and on the state alone. The state follows from released sums (glm_sums.R).
# A person adds one such vector too. Its score is the clipped mean score, and its other parts are means of bounded values.

# The sum of the records' rows.
private_statistics <- function(model, state, design) {
  kind <- round_kind(state$round)
  found <- if (kind == "scale") {
    list(body = window_statistics(model, state$window, design))
  } else {
    fit_statistics(model, state, design, kind)
  }
  bounds <- TOTAL_BOUNDS[[kind]]
  totals <- c(records = count_units(design), vapply(found$totals, function(values) sum(clamp(values, -1, 1), na.rm = TRUE), 0))
  row_of(ncol(design$x), bounds * totals[names(bounds)], body_bound(kind) * found$body)
}

# `totals`, each with a value for each record or person, and the sum `body`.
fit_statistics <- function(model, state, design, kind) {
  terms <- likelihood_at(model, design, predictors_of(design, state$coefficients))
  scatters <- scatters_of(model, design, terms) / state$scatter
  bounded_means <- function(values) person_means(design, clamp(values, -1, 1))
  if (kind == "weight") {
    logs <- function(ratios) bounded_means(ifelse(design$weights > 0, log(ratios) / LOG_RANGE, 0))
    return(list(totals = list(weight = logs(terms$weights / state$weight), scatter = logs(scatters))))
  }
  z <- design$x %*% state$basis
  lengths <- sqrt(rowSums(z^2))
  leverages <- lengths * sqrt(terms$weights)
  reaches <- residual_reach(model, terms$means, sqrt(design$weights) / state$scatter)
  weights <- pmin(1, state$score_bound / (leverages * reaches), state$information_bound / leverages^2)
  if (kind == "information") {
    scaled <- clipped_rows(z * sqrt(weights * terms$weights / state$information_bound))
    return(list(body = triangle_of(crossprod(scaled * sqrt(shares_of(design))))))
  }
  scores <- person_means(design, z * (weights * terms$scores / score_unit(state)))
  list(
    totals = list(scatter = bounded_means(scatters / 1.5 - 1), cut = sqrt(rowSums(scores^2)) > 1 + 1e-9),
    body = colSums(clipped_rows(scores))
  )
}

# Each row shortened to an L2 norm of one if it is longer. A row that is not finite becomes zeros.
clipped_rows <- function(rows) {
  rows <- rows / pmax(1, sqrt(rowSums(rows^2)))
  rows[!is.finite(rowSums(rows)), ] <- 0
  rows
}

# What a record's score is divided by.
score_unit <- function(state) state$score_bound * state$scatter * state$widening

# Values whose mean is about the standard deviation of Pearson residuals.
scatters_of <- function(model, design, terms) {
  observed <- sqrt(pi / 2 * terms$pearson)
  switch(model$family$family,
    binomial = sqrt(design$weights), poisson = pmax(observed, sqrt(design$weights)), observed
  )
}

# The Pearson residual, in units of the scatter, that a record's weight leaves room for, whatever its outcome.
residual_reach <- function(model, means, root_weights = 1) {
  switch(model$family$family,
    gaussian = 2.5, Gamma = 3.5, poisson = 2.5 + root_weights / sqrt(means),
    binomial = root_weights * pmax(means, 1 - means) / sqrt(means * (1 - means))
  )
}
