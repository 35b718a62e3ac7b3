# The first rounds of a private fit find the centre and spread of each column, and of the response's level.
#
# Bounds can be far wider than the data, and the noise of a variance is relative to the bounds. So each round clamps the
# values to a narrower window around the centre found so far, and releases their noised mean and mean square. A column's
# spread is taken from the widest window that shows more variance than the windows before it.

first_window <- function(model) {
  list(centres = colMeans(model$ranges), radii = pmax(apply(model$ranges, 2, diff) / 2, .Machine$double.xmin))
}

# The window with what was seen in it: `means`, and in units of the window `variances` and their noise, `errors`.
# means: the noised means of each v and then each 2 v^2 - 1, for v from -1 to 1 in the window, all divided by the root of
# their number. noise: the standard deviation of each.
seen_in <- function(window, means, noise) {
  count <- length(window$centres)
  noise <- noise * sqrt(2 * count)
  moments <- matrix(means[seq_len(2 * count)] * sqrt(2 * count), count)
  shifts <- clamp(moments[, 1], -1, 1)
  c(window, list(
    means = window$centres + shifts * window$radii, variances = (moments[, 2] + 1) / 2 - shifts^2,
    errors = noise * sqrt(0.5 + 5 * shifts^2), noise = noise
  ))
}

# Narrower by as much as the noise allows without losing the data between two windows.
next_window <- function(seen) {
  list(centres = seen$means, radii = seen$radii / clamp(0.6 / sqrt(seen$noise), 3, 10))
}

# For each column and then the level: `centres`, `spreads` (standard deviations), `isSparse` (nearly all records have one
# value) and `spans` (how far the others are from it).
column_scales <- function(windows) {
  across <- function(name) vapply(windows, `[[`, windows[[1]]$means, name)
  variances <- across("variances")
  errors <- across("errors")
  radii <- across("radii")
  before <- function(values) cbind(0, values)[, seq_along(windows), drop = FALSE]
  highest <- t(apply(cbind(0, variances), 1, cummax))[, seq_along(windows), drop = FALSE]
  growth <- variances - highest - 4 * sqrt(errors^2 + before(errors)^2)
  chosen <- cbind(seq_len(nrow(radii)), max.col(pmax(growth, 0) * (radii / radii[, 1])^2, "first"))
  list(
    centres = across("means")[chosen], spreads = radii[chosen] * sqrt(pmax(variances, 1.5 * errors)[chosen]),
    isSparse = variances[, length(windows)] < 0.25, spans = 2 * radii[chosen]
  )
}
