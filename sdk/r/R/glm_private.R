# Replays the sums of a differentially private fit: damped Newton steps on noised scores and information matrices, averaged at the end.
#
# After the columns' scales, three stages each measure the information matrix and then step. A stage's matrix whitens the
# columns for the next, so that the noise has the shape of the sampling error. Records with much leverage get a weight
# below one that does not depend on their outcome (a Mallows-type estimator). Clipping alone would mostly cut the rare
# outcome, and bias the coefficients.

SCHEDULE <- rep(
  c("scale", "weight", "information", "score", "information", "score", "information", "score"),
  c(4, 1, 1, 3, 2, 4, 4, 21)
)
AVERAGED_ROUNDS <- 18
# Largest absolute values of a record's totals, by kind of round. The body has the rest of the norm.
TOTAL_BOUNDS <- list(
  scale = c(records = 0.4), weight = c(records = 0.4, weight = 0.5, scatter = 0.5), information = c(records = 0.15),
  score = c(records = 0.15, scatter = 0.3, cut = 0.25), averaged = c(records = 0.15, cut = 0.25)
)
# Logarithms of weights and of the scatter are measured this far from their public guesses.
LOG_RANGE <- 8
# Bounds on a record's score and information are as wide as these amounts of noise allow: in standard errors for the
# coefficients, and in its largest eigenvalue for an information matrix that is the identity.
SCORE_NOISE <- 0.25
INFORMATION_NOISE <- 0.2

round_kind <- function(round) if (round > SUM_ROWS - AVERAGED_ROUNDS) "averaged" else SCHEDULE[round]
body_bound <- function(kind) sqrt(1 - sum(TOTAL_BOUNDS[[kind]]^2))

private_start <- function(model) {
  list(
    round = 1, coefficients = unscaled(model, model$start), window = first_window(model), windows = list(),
    counts = c(0, 0), noise_variances = numeric(), widening = 1, steps = list()
  )
}

private_advance <- function(model, state, sum) {
  kind <- round_kind(state$round)
  bounds <- TOTAL_BOUNDS[[kind]]
  # The node adds the sums of any further rounds to the last row.
  repeats <- if (state$round == SUM_ROWS) max(1, round(sum$records / bounds[["records"]] / state$divisor)) else 1
  if (repeats == 1) state <- with_count(state, sum, bounds[["records"]])
  means <- lapply(sum, `/`, state$divisor * repeats)
  means[names(bounds)] <- Map(`/`, means[names(bounds)], bounds)
  means$body <- means$body / body_bound(kind)
  state <- switch(kind,
    scale = after_scale(model, state, means),
    weight = after_weight(state, means),
    information = after_information(state, means),
    after_score(model, state, means, kind, repeats)
  )
  state$round <- state$round + 1
  isNewStage <- kind != "information" && round_kind(state$round) == "information"
  if (isNewStage) next_stage(model, state) else state
}

# Updates `divisor`, the noised number of records, and `noise`, the standard deviation of a sum over it.
with_count <- function(state, sum, bound) {
  state$counts <- state$counts + c(sum$records * bound, bound^2)
  state$noise_variances <- c(state$noise_variances, mean(sum$empty^2))
  noise <- sqrt(mean(state$noise_variances))
  count <- state$counts[1] / state$counts[2]
  state$divisor <- if (abs(count) > 3 * noise) count else 3 * noise
  # Not below the rounding of float32.
  state$noise <- max(noise / abs(state$divisor), 1e-7)
  state
}

# Starts from the model with an intercept alone, in a basis of standardized columns.
after_scale <- function(model, state, means) {
  seen <- seen_in(state$window, means$body, state$noise / body_bound("scale"))
  state$windows <- c(state$windows, list(seen))
  state$window <- next_window(seen)
  scales <- column_scales(state$windows)
  level <- lapply(scales, utils::tail, 1)
  columns <- lapply(scales, utils::head, -1)
  if (model$family$family == "binomial") {
    edge <- min(0.25, state$windows[[1]]$noise / 2)
    level$centres <- model$family$linkfun(clamp(state$windows[[1]]$means[length(scales$centres)], edge, 1 - edge))
    level$centres <- level$centres - model$mean_offset
  }
  if (has_intercept(model)) {
    columns$isSparse[1] <- FALSE
    basis <- diag(1 / c(1, columns$spreads[-1]), length(columns$spreads))
    basis[1, -1] <- -columns$centres[-1] / columns$spreads[-1]
  } else {
    basis <- diag(1 / sqrt(columns$spreads^2 + columns$centres^2), length(columns$spreads))
  }
  predictor <- level$centres + model$mean_offset
  utils::modifyList(state, list(
    columns = columns, basis = basis, coefficients = model$constant * level$centres,
    mean = model$family$linkinv(predictor), weight = weight_at(model, predictor),
    scatter = sqrt(model$mean_weight) * if (model$family$family == "gaussian") level$spreads else 1
  ))
}

has_intercept <- function(model) attr(model$terms, "intercept") == 1

after_weight <- function(state, means) {
  state$weight <- state$weight * exp(LOG_RANGE * clamp(means$weight, -1, 1))
  state$scatter <- state$scatter * exp(LOG_RANGE * clamp(means$scatter, -1, 1))
  state$basis <- state$basis / sqrt(state$weight)
  state
}

# Whitens the basis by the last stage's information, and sets the bounds of the next.
next_stage <- function(model, state) {
  columns <- ncol(state$basis)
  state$standardized <- state$standardized %||% state$basis
  if (!is.null(state$information)) state$basis <- whitened(state)
  rounds <- rle(SCHEDULE[-seq_len(state$round - 1)])$lengths[1]
  typical <- sqrt(columns) * residual_reach(model, state$mean)
  affordable <- SCORE_NOISE * sqrt(AVERAGED_ROUNDS / abs(state$divisor)) / state$noise
  state$score_bound <- clamp(affordable, 0.7 * typical, 30 * typical)
  affordable <- INFORMATION_NOISE * sqrt(rounds / (2 * columns)) / state$noise
  state$information_bound <- clamp(affordable, 1.5 * columns, 1e4 * columns)
  utils::modifyList(state, list(information = 0, information_rounds = 0))
}

whitened <- function(state) {
  # The few records of a sparse column reach the bound, so magnifying it would only lower their weight.
  columns <- solve(state$basis, state$standardized, tol = 0)
  deficits <- state$columns$isSparse * pmax(0, 0.8 - colSums(columns * (state$information %*% columns)))
  information <- state$information + crossprod(solve(columns, tol = 0) * sqrt(deficits))
  # The more noise, the nearer to the identity.
  blur <- state$blur
  parts <- eigen((information + diag(blur^2, ncol(columns))) / (1 + blur^2), symmetric = TRUE)
  state$basis %*% parts$vectors %*% (t(parts$vectors) / sqrt(pmax(parts$values, min(blur, 1) / 2)))
}

after_information <- function(state, means) {
  columns <- ncol(state$basis)
  rounds <- state$information_rounds + 1
  measured <- symmetric_of(means$body, columns) * state$information_bound
  information <- state$information + (measured - state$information) / rounds
  # About the largest eigenvalue of the matrix's noise.
  blur <- state$noise * state$information_bound * sqrt(2 * columns / rounds)
  spectrum <- eigen(information, symmetric = TRUE)
  inverse <- spectrum$vectors %*% (t(spectrum$vectors) / pmax(spectrum$values, blur))
  state[c("information", "information_rounds", "blur", "spectrum", "inverse")] <-
    list(information, rounds, blur, spectrum, inverse)
  state
}

after_score <- function(model, state, means, kind, repeats) {
  score <- means$body[seq_len(ncol(state$basis))] * score_unit(state)
  step <- drop(state$inverse %*% score)
  if (kind == "averaged") {
    estimate <- state$coefficients + drop(state$basis %*% step)
    state$steps <- c(state$steps, list(list(estimate = estimate, score = score, cut = means$cut, repeats = repeats)))
  }
  # A score that is mostly noise takes a short step: the average is unbiased only where the likelihood is nearly quadratic.
  signal <- 1 - 1.5 * (state$noise * score_unit(state))^2 / mean(score^2)
  gain <- max(signal, if (kind == "averaged") 0.25 else 0.5)
  state$coefficients <- state$coefficients + limited_step(model, state, gain * step)
  # Any further rounds all start from here.
  if (state$round == SUM_ROWS - 1) state$coefficients <- mean_of_steps(state, "estimate")
  if (kind == "averaged") return(state)
  errors <- state$noise / TOTAL_BOUNDS$score
  state$scatter <- state$scatter * clamp(1.5 * (means$scatter + 1), max(0.02, min(1, 4 * errors[["scatter"]])), 3)
  # Cutting the residuals of a skewed outcome biases the fit, which is worse than more noise.
  if (means$cut > 2.5 * errors[["cut"]] && state$round > 12) state$widening <- 1.5 * state$widening
  state
}

mean_of_steps <- function(state, name) {
  repeats <- vapply(state$steps, `[[`, 0, "repeats")
  Reduce(`+`, Map(`*`, lapply(state$steps, `[[`, name), repeats)) / sum(repeats)
}

# The change of the coefficients, limited to where the curvature still holds: in the linear predictor of an average
# record, and in that of the few records of a sparse column.
limited_step <- function(model, state, step) {
  if (model$family$link == "identity") return(drop(state$basis %*% step))
  limit <- if (model$family$link == "log") 1 else 2
  change <- drop(state$basis %*% step)
  limits <- ifelse(state$columns$isSparse, 1 / state$columns$spans, Inf)
  excess <- change - clamp(change, -limits, limits)
  change <- change - excess
  if (has_intercept(model)) change[1] <- change[1] + sum(excess * state$columns$centres)
  change * min(1, limit / sqrt(sum(solve(state$basis, change, tol = 0)^2) / state$weight))
}

# What a record's score is divided by.
score_unit <- function(state) state$score_bound * state$scatter * state$widening

# The Pearson residual, in units of the scatter, that a record's weight leaves room for, whatever its outcome.
residual_reach <- function(model, means) {
  switch(model$family$family,
    gaussian = 2.5, Gamma = 3.5, poisson = 2.5 + 1 / sqrt(means),
    binomial = pmax(means, 1 - means) / sqrt(means * (1 - means))
  )
}
