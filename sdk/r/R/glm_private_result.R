# The result of a private fit, and whether it has converged. Both follow from released sums alone.

# `coefficients`; `noise`, the standard deviation that the privacy noise adds to each, NA where it is unknown; and
# `problems`: why the fit has not converged.
private_result <- function(model, state) {
  if (length(state$steps) < AVERAGED_ROUNDS / 2) {
    problem <- "The job ended before its steps were averaged. Fit the model again with study_glm()."
    return(list(coefficients = state$coefficients, problems = problem))
  }
  values <- pmax(state$spectrum$values, state$blur / 2)
  directions <- state$basis %*% state$spectrum$vectors
  rounds <- sum(vapply(state$steps, `[[`, 0, "repeats"))
  score_noise <- state$noise * score_unit(state) / body_bound("averaged") / sqrt(rounds)
  variances <- t(t(directions^2) * (score_noise / values)^2)
  isUndetermined <- drop(variances %*% (state$spectrum$values < state$blur)) > rowSums(variances) / 2
  problems <- c(
    if (any(isUndetermined)) {
      paste0(
        "The noise hides what the records say about ", toString(rownames(model$scaling)[isUndetermined]),
        ". Few or no records have such a level, it separates the outcomes, columns are nearly collinear, or bounds are ",
        "far too wide. Simplify the model, narrow the bounds, or use more records or a larger epsilon."
      )
    },
    if (!has_settled(state, score_noise, values)) {
      "The coefficients were still moving in the last rounds, as they do when terms nearly separate the outcomes."
    },
    if (is_cut_too_much(state, rounds)) {
      paste(
        "Many large residuals were clipped, which biases the coefficients. Transform the response, or use a family",
        "for skewed outcomes."
      )
    }
  )
  list(
    coefficients = mean_of_steps(state, "estimate"), noise = ifelse(isUndetermined, NA, sqrt(rowSums(variances))),
    problems = as.character(problems)
  )
}

# The sampling error of the mean score, in the basis.
score_error <- function(state) state$scatter / sqrt(abs(state$divisor))

# At a solution the scores are noise: their mean is near zero in every direction, and they do not swing.
has_settled <- function(state, score_noise, values) {
  scores <- crossprod(state$spectrum$vectors, do.call(cbind, lapply(state$steps, `[[`, "score")))
  slack <- 0.25 * score_error(state) * sqrt(values)
  round_noise <- state$noise * score_unit(state)
  all(abs(rowMeans(scores)) < 2.5 * round_noise / sqrt(ncol(scores)) + slack, sqrt(rowMeans(scores^2)) < 3 * round_noise + slack)
}

# Whether the records that were cut, beyond the noise of their count, would move the fit by a standard error if each had
# lost half the bound.
is_cut_too_much <- function(state, rounds) {
  share <- mean_of_steps(state, "cut") - 3 * state$noise / TOTAL_BOUNDS$averaged[["cut"]] / sqrt(rounds)
  share * score_unit(state) / 2 / sqrt(ncol(state$basis)) > score_error(state)
}
