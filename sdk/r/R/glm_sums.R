# The released sums of a finished job. With the optimizer `append`, the node stored each round's sum in the next row of
# the tensor `sums`. The fit is a function of these rows and the public model alone. The job stores no coefficients, so
# any change to the arithmetic that replays the rows changes what glm_result() returns.

SUM_ROWS <- 40
TOTALS <- c(
  "records", "organizations", "overflow", "incomplete", "clamped", "weightless", "deviance", "pearson", "weight",
  "scatter", "cut"
)
# Values of a row that no record contributes to. What they hold is noise, which shows how much there is in the others.
EMPTY_VALUES <- 32

# A row is: TOTALS, a body with room for a score and the triangle of an information matrix, and EMPTY_VALUES.
body_length <- function(columns) columns + columns * (columns + 1) / 2 + 2
row_length <- function(columns) length(TOTALS) + body_length(columns) + EMPTY_VALUES

# A list of each of TOTALS, `body` and `empty`.
parts_of <- function(row) {
  totals <- as.list(stats::setNames(row[seq_along(TOTALS)], TOTALS))
  rest <- row[-seq_along(TOTALS)]
  c(totals, list(body = utils::head(rest, -EMPTY_VALUES), empty = utils::tail(rest, EMPTY_VALUES)))
}

# values: the upper triangle, scaled so that its L2 norm is the matrix's Frobenius norm.
symmetric_of <- function(values, columns) {
  upper <- matrix(0, columns, columns)
  upper[upper.tri(upper, diag = TRUE)] <- values[seq_len(columns * (columns + 1) / 2)]
  (upper + t(upper) - diag(diag(upper), columns)) / triangle_scales(columns)
}

triangle_scales <- function(columns) ifelse(diag(columns) == 1, 1, sqrt(2))

# sums: one column for each row of the tensor, because the node's arrays are row-major.
filled_rows <- function(sums) match(TRUE, colSums(sums != 0) == 0, nomatch = SUM_ROWS + 1) - 1

# The state after the first `rows` rows. advance: function(model, state, parts of the next row).
replay_sums <- function(model, sums, rows, start, advance) {
  state <- start(model)
  for (row in seq_len(rows)) state <- advance(model, state, parts_of(sums[, row]))
  state
}
