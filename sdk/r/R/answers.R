# Conversion between R and JSON. Unlike R, JSON distinguishes one-element lists and empty objects.
as_array <- function(value) {
  if (is.null(value) || is.list(value) && !is.data.frame(value) || is.matrix(value)) return(value)
  if (is.data.frame(value)) return(lapply(seq_len(nrow(value)), function(row) unname(as.list(value[row, ]))))
  I(value)
}

as_object <- function(value) {
  if (is.list(value) && length(value) == 0) structure(list(), names = character()) else value
}

# Parameters as the node reads them; what is NULL is left out.
# isLossless: whether numbers keep all their digits, as a study's do. Other calls keep jsonlite's 15, so that a computed
#   bound gives the same schema in every version of this package.
json_of <- function(parameters, isLossless = inherits(parameters[["spec"]], "althing_study_job")) {
  parameters <- as_object(parameters[!vapply(parameters, is.null, NA)])
  if (isLossless) parameters <- rapply(parameters, with_all_digits, "numeric", how = "replace")
  as.character(jsonlite::toJSON(
    parameters, auto_unbox = TRUE, null = "null", na = "null", digits = NA, json_verbatim = isLossless
  ))
}

with_all_digits <- function(number) {
  if (length(number) == 1 && is.finite(number)) structure(sprintf("%.17g", number), class = "json") else number
}

answer_of <- function(text) {
  answer <- with_vectors(jsonlite::fromJSON(text, simplifyVector = FALSE))
  if (is.list(answer)) class(answer) <- c("althing_answer", "list")
  answer
}

# Lists of numbers or texts become vectors, lists of objects rows. Both can be sent again as they are.
with_vectors <- function(value) {
  if (!is.list(value)) return(value)
  value[] <- lapply(value, with_vectors)
  if (length(value) == 0 || !is.null(names(value))) return(value)
  kinds <- unique(vapply(value, function(one) if (is.null(names(one))) typeof(one) else "object", ""))
  if (identical(kinds, "object")) return(structure(value, class = c("althing_rows", "list")))
  isScalar <- all(lengths(value) == 1) && !any(vapply(value, function(one) is.list(one) || inherits(one, "AsIs"), NA))
  if (isScalar && (length(kinds) == 1 || setequal(kinds, c("integer", "double")))) I(unlist(value)) else value
}

#' Convert a node's results to data frames
#'
#' Returns a result's rows: its only list of rows, a job's `history`, or a report's `rows`. A nested list of rows
#' can also be converted directly. Times become `POSIXct`. A metric's interval, such as `accuracyInterval`, becomes
#' the two columns `accuracyLow` and `accuracyHigh`.
#'
#' @param x A result, or a list of rows within one.
#' @param ... Not used.
#' @return A data frame. It is an error if the result has several lists of rows, or none.
#' @examples
#' \dontrun{
#' as.data.frame(node$job$list())                          # a row for each job
#' as.data.frame(node$job$show(job = "3f2a"))              # a row for each round
#' as.data.frame(node$job$show(job = "3f2a")$participants) # a row for each organization
#' }
#' @export
as.data.frame.althing_answer <- function(x, ...) {
  isRows <- vapply(x, function(one) is.null(names(one)) && is.list(one), NA)
  lists <- setdiff(names(x)[isRows], "warnings")
  preferred <- intersect(c("history", "rows"), lists)
  if (length(preferred) > 0) lists <- preferred[1]
  if (length(lists) != 1) {
    found <- if (length(lists) == 0) "none" else toString(lists)
    stop("Expected exactly one list of rows, but found ", found, ". Choose one with as.data.frame(answer$...).")
  }
  as.data.frame.althing_rows(x[[lists]])
}

#' @rdname as.data.frame.althing_answer
#' @export
as.data.frame.althing_rows <- function(x, ...) {
  rows <- lapply(unclass(x), flattened)
  names <- unique(unlist(lapply(rows, names)))
  columns <- lapply(names, function(name) column_of(lapply(rows, `[[`, name), name))
  structure(columns, names = names, row.names = seq_along(rows), class = "data.frame")
}

INTERVALS <- c("accuracyInterval", "evaluationLossInterval", "meanErrorInterval")

# {a: {b: 1}} has the column a.b.
flattened <- function(row) {
  parts <- lapply(names(row), function(name) {
    value <- row[[name]]
    if (name %in% INTERVALS) {
      return(stats::setNames(as.list(as.numeric(unlist(value))), paste0(sub("Interval$", "", name), c("Low", "High"))))
    }
    if (is.list(value) && length(names(value)) > 0) {
      inner <- flattened(value)
      return(stats::setNames(inner, paste(name, names(inner), sep = ".")))
    }
    stats::setNames(list(value), name)
  })
  do.call(c, parts)
}

column_of <- function(values, name) {
  isAbsent <- vapply(values, is.null, NA)
  values[isAbsent] <- NA
  if (any(vapply(values, function(one) is.list(one) || inherits(one, "AsIs"), NA))) return(I(values))
  values <- unlist(values)
  if (!endsWith(name, "At")) return(values)
  as.POSIXct(values, format = "%Y-%m-%dT%H:%M:%OSZ", tz = "UTC")
}

# R's defaults of 3 and 7 digits would print a narrow interval as "50 50", and all timestamps alike.
PRINTED_DIGITS <- 15L

#' @export
print.althing_answer <- function(x, ...) {
  utils::str(unclass(x), no.list = TRUE, give.attr = FALSE, vec.len = 2, digits.d = PRINTED_DIGITS)
  invisible(x)
}

#' @export
print.althing_rows <- function(x, digits = PRINTED_DIGITS, ...) {
  rows <- as.data.frame(x)
  # format() shortens the numbers in a list column, such as intervals, to 12 characters.
  for (name in names(rows)[vapply(rows, is.list, NA)]) {
    rows[[name]] <- vapply(rows[[name]], function(one) toString(unlist(one)), "")
  }
  print(rows, digits = digits, ...)
  invisible(x)
}
