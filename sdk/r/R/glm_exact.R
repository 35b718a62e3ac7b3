# Replays the sums of an exact fit: iteratively reweighted least squares as in glm().
#
# The aggregates are fixed-point numbers with about seven digits. So organizations compute in a basis in which the last
# round's information matrix is the identity, and in units of its deviance: every value then has a known size, however
# loose the bounds or correlated the columns. The first round only counts records.

# How many times its expected size a sum may be. Beyond that it overflows, and the round is repeated on a coarser scale.
HEADROOM <- 32
# Information below this, relative to the basis, may be rounding. The next round looks at such a column more closely.
MIN_PIVOT <- 1e-4
# A column is aliased if it is still below MIN_PIVOT when it is magnified this much: 1e-10 of its size is left.
MAX_MAGNIFICATION <- 1e8
# Counts are divided by powers of two, which keeps them exact.
ORGANIZATION_UNIT <- 64
MAX_COUNT_UNIT <- 2^25
COUNTS <- c("records", "incomplete", "clamped", "weightless")

exact_start <- function(model) {
  columns <- ncol(model$scaling)
  weight <- weight_at(model, model$family$linkfun(mean(model$response_bounds)))
  list(
    coefficients = unscaled(model, model$start), basis = model$scaling / sqrt(weight),
    unit = weight * unit_of(model)^2, coarseness = 1, count_unit = MAX_COUNT_UNIT,
    # Gaussian models need no start: their first step is the solution.
    isStarted = model$family$link == "identity",
    aliased = logical(columns), established = logical(columns), null_space = matrix(0, columns, 0),
    organizations = 0, max_organizations = 0, converged = FALSE, isFinal = FALSE, drifting_rounds = 0
  )
}

# What information, deviance and (with the root of the unit) score are divided by.
exact_divisor <- function(state) HEADROOM * sqrt(length(state$aliased) + 2) * state$coarseness * state$size

exact_advance <- function(model, state, sum) {
  if (sum$overflow != 0) return(after_overflow(state))
  organizations <- round(sum$organizations * ORGANIZATION_UNIT)
  # A result is refined only by as many organizations as it is of, and a final one is replaced only by more.
  hasResult <- state$converged || is_separated(state)
  if (hasResult && organizations < state$organizations + state$isFinal) return(state)
  counts <- round(unlist(sum[COUNTS]) * state$count_unit)
  # Deviances of other records cannot be compared.
  if (!identical(counts, state$counts)) state$last <- NULL
  if (!is.null(state$size)) state <- newton_step(model, state, sum, counts)
  utils::modifyList(state, list(
    counts = counts, organizations = organizations, max_organizations = max(organizations, state$max_organizations),
    size = max(1, counts[["records"]]), coarseness = 1,
    count_unit = clamp(2^ceiling(log2(16 * sum(counts))), 2^22, MAX_COUNT_UNIT)
  ))
}

is_separated <- function(state) state$drifting_rounds >= 2

after_overflow <- function(state) {
  state$coarseness <- 16 * state$coarseness
  halved(state)
}

halved <- function(state) {
  if (!is.null(state$last)) state$coefficients <- (state$coefficients + state$last$coefficients) / 2
  state$converged <- FALSE
  state
}

newton_step <- function(model, state, sum, counts) {
  columns <- length(state$aliased)
  records <- max(1, counts[["records"]])
  to_mean <- exact_divisor(state) / records
  deviance <- sum$deviance * to_mean * state$unit
  min_unit <- min_deviance(model, records)
  rounding <- 1e-4 * state$coarseness * state$unit + min_unit
  if (!is.null(state$last) && deviance - rounding > state$last$deviance) return(halved(state))
  pearson <- sum$pearson * to_mean * state$unit
  information <- symmetric_of(sum$body[-seq_len(columns)], columns) * to_mean
  factor <- partial_cholesky(information, state$aliased, MIN_PIVOT * state$coarseness)
  resolved <- factor$resolved
  inverse_root <- backsolve(factor$root, diag(columns))
  score <- drop(crossprod(inverse_root, sum$body[seq_len(columns)]))[resolved] * to_mean * sqrt(state$unit)
  unit <- max(deviance, pearson / 8, 1e-4 * state$unit, min_unit)
  # Mean deviance that this step gains.
  gain <- sum(score^2)
  if (state$isStarted) {
    state$last <- list(coefficients = state$coefficients, deviance = deviance + rounding)
    state[c("deviance", "pearson")] <- as.list(records * pmax(0, c(deviance, pearson) - gain))
  }
  magnifications <- colSums(abs(state$basis) * model$magnitudes)
  state$basis <- state$basis %*% inverse_root
  state$coefficients <- state$coefficients + drop(state$basis[, resolved, drop = FALSE] %*% score)
  state$established <- state$established | (resolved & diag(factor$root) > 0.5)
  if (any(resolved)) {
    isVanishing <- !resolved & magnifications > MAX_MAGNIFICATION * min(magnifications[resolved])
    for (column in which(isVanishing & !state$established)) state <- without_column(state, column)
    if (any(isVanishing & !state$aliased)) state$drifting_rounds <- Inf
  }
  if (state$isStarted && any(resolved)) {
    changes <- eigen(information[!state$aliased, !state$aliased], symmetric = TRUE, only.values = TRUE)$values
    state <- judged(model, state, changes, gain, unit, records)
  }
  utils::modifyList(state, list(unit = unit, isStarted = state$isStarted || any(resolved)))
}

# The mean deviance below which a fit is perfect as far as doubles can tell.
min_deviance <- function(model, records) {
  model$mean_weight * switch(model$family$family,
    gaussian = (1e-13 * max(abs(model$response_bounds)))^2, Gamma = 1e-12, 1e-6 / records
  )
}

# Sets `converged`, `isFinal` (further steps would be rounding) and `drifting_rounds`.
# changes: eigenvalues of this round's information relative to the last one's. With separation the deviance settles,
# which is all that glm() looks at, while some information keeps falling by a constant factor.
judged <- function(model, state, changes, gain, unit, records) {
  scale <- max(unit, 1e4 * min_deviance(model, records))
  isStable <- all(abs(changes - 1) < 0.05) && unit > 0.05 * state$unit
  state$converged <- isStable && gain < scale * max(1e-8, 1e-5 / records)
  isDrifting <- has_fixed_dispersion(model) && min(changes) < 0.7 && all(state$established | state$aliased) &&
    gain < max(1e-4 * model$mean_weight / records, 1e-10 * unit)
  if (is.finite(state$drifting_rounds)) state$drifting_rounds <- if (isDrifting) state$drifting_rounds + 1 else 0
  state$isFinal <- is_separated(state) || gain < 1e-12 * scale
  state
}

# Cholesky factor in the order of the columns, which is how glm() chooses among aliased ones. A column whose pivot is too
# small is not `resolved`: it is made orthogonal to earlier ones and magnified, and later ones ignore it.
partial_cholesky <- function(information, skipped, min_pivot) {
  root <- diag(nrow(information))
  resolved <- logical(nrow(information))
  for (column in which(!skipped)) {
    if (any(resolved)) {
      earlier <- root[resolved, resolved, drop = FALSE]
      root[resolved, column] <- backsolve(earlier, information[resolved, column], transpose = TRUE)
    }
    pivot <- information[column, column] - sum(root[resolved, column]^2)
    floor <- min_pivot * max(1, information[column, column])
    resolved[column] <- pivot > floor
    root[column, column] <- sqrt(max(pivot, floor))
  }
  list(root = root, resolved = resolved)
}

# Moves coefficients and basis along the column's null vector, which changes no prediction, until neither uses the column.
without_column <- function(state, column) {
  null <- state$basis[, column] / state$basis[column, column]
  state$coefficients <- state$coefficients - null * state$coefficients[column]
  state$basis <- state$basis - outer(null, state$basis[column, ])
  state$basis[, column] <- 0
  state$aliased[column] <- TRUE
  state$null_space <- cbind(state$null_space, null)
  state
}
