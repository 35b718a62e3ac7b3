# Smooths a noisy learning curve for people, by the rule of the CLI and the dashboard.

# The most that noise may move a shown figure: in points of accuracy, or as a share of a mean error.
MAX_REACH <- c(accuracy = 0.12, meanError = 0.25)
# A mean of more points would lag too far behind the model.
MAX_SMOOTHED_POINTS <- 10

# Replaces each round whose score is mostly noise by its mean with the fewest earlier ones that make it precise enough.
# Such a round gets `smoothedPoints`, or `tooNoisy` if there are too few.
smoothed <- function(history) {
  rounds <- unclass(history)
  points <- list()
  for (at in seq_along(rounds)) {
    one <- rounds[[at]]
    if (isTRUE(one[["tooNoisy"]]) || !any(c("accuracyInterval", "meanErrorInterval") %in% names(one))) next
    points <- utils::tail(c(points, list(one)), MAX_SMOOTHED_POINTS)
    rounds[[at]] <- last_smoothed(points)
  }
  structure(rounds, class = oldClass(history))
}

last_smoothed <- function(points) {
  last <- points[[length(points)]]
  score <- if ("meanError" %in% names(last)) "meanError" else "accuracy"
  for (count in seq_along(points)) {
    window <- utils::tail(points, count)
    pooled <- window_mean(window, score)
    if (is.null(pooled) || pooled$reach > MAX_REACH[[score]] * if (score == "meanError") pooled$value else 1) next
    return(if (count == 1) last else with_means(last, window))
  }
  last$tooNoisy <- TRUE
  last
}

with_means <- function(one, window) {
  for (name in c("accuracy", "meanError", "evaluationLoss")) {
    pooled <- window_mean(window, name)
    if (is.null(pooled)) next
    one[[name]] <- pooled$value
    ends <- pooled$value + c(-1, 1) * pooled$reach
    one[[paste0(name, "Interval")]] <- I(c(max(0, ends[1]), min(if (name == "accuracy") 1, ends[2])))
  }
  hasNoisyLoss <- any(vapply(window, function(point) isTRUE(point[["lossTooNoisy"]]), NA))
  if (hasNoisyLoss || is.null(window_mean(window, "evaluationLoss"))) one$lossTooNoisy <- TRUE
  one$smoothedPoints <- length(window)
  one
}

# The mean and the half width of its interval. An interval may be cut off at 0 or 1, so its longer side counts.
window_mean <- function(window, name) {
  interval <- paste0(name, "Interval")
  if (!all(vapply(window, function(one) all(c(name, interval) %in% names(one)), NA))) return(NULL)
  values <- vapply(window, function(one) as.numeric(one[[name]]), 0)
  reaches <- vapply(window, function(one) max(abs(as.numeric(unlist(one[[interval]])) - one[[name]])), 0)
  list(value = mean(values), reach = sqrt(sum(reaches^2)) / length(window))
}
