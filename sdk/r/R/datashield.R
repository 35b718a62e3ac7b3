#' DataSHIELD-style aggregate queries
#'
#' These functions follow DataSHIELD's interface. They return aggregate statistics, never individual records.
#' Instead of thresholds for small counts, answers have noise, and each answer is charged to the dataset's privacy
#' budget. Each organization's policy decides which queries are answered automatically, and which need a person's
#' approval.
#'
#' Bounds, categories and classes come from the dataset's schema, which is public.
#'
#' If the schema names a person, epsilon protects all rows of a person, and an answer uses one row of each, drawn at
#' random. The options `althing.rows_per_person` and `althing.sites_per_person` raise the number of rows, and of
#' organizations that may hold them, at the cost of more noise.
#'
#' @param x,rvar,cvar,stvar,y A dataset and column, such as `"icu$age"`. `ds.length` also accepts a dataset name.
#' @param epsilon The privacy loss per record, or per person. `options(althing.epsilon = 0.5)` sets it for a session.
#'   `Inf` asks `ds.cor` and `ds.glm` for exact results, which the charter and policies must allow.
#' @param type `"combine"` queries the whole federation, and `"own"` only this organization's records.
#'   There is no `"split"`, because another organization's statistics are never revealed.
#' @param datasources A node, from [althing_connect()]. Defaults to the local node.
#' @param breaks Edges of the bins, from public knowledge; by default ten bins between the column's bounds. A bin includes
#'   its lower edge, as with `hist(right = FALSE)`. Values outside the edges are not counted.
#' @param probs The quantiles to compute, as probabilities.
#' @return Data frames with a 95 % interval `low`, `high` that covers only the noise. `ds.table` returns a table with the standard error
#'   of its counts as an attribute. Counts may be negative or fractional: if they were rounded or truncated, their
#'   sums would be wrong.
#'
#'   `ds.glm` is a list with the matrix `coefficients`. With a finite `epsilon` its standard errors cover the noise
#'   only, not the sampling of records. An undefined value, such as the slope of a constant column, is `NA`.
#' @examples
#' \dontrun{
#' options(althing.epsilon = 0.5)
#' ds.mean("icu$age")
#' ds.table("icu$ward", "icu$died")
#' ds.glm(pressure ~ age + lactate, data = "icu", epsilon = Inf)
#' }
#' @name datashield
NULL

#' @rdname datashield
#' @export
ds.length <- function(x, type = c("combine", "own"), epsilon = getOption("althing.epsilon"), datasources = NULL) {
  place <- place_of(x, datasources, anywhere = TRUE)
  estimates(list(records = ask(place, list(kind = "count"), epsilon, match.arg(type))$count))
}

#' @rdname datashield
#' @export
ds.mean <- function(x, type = c("combine", "own"), epsilon = getOption("althing.epsilon"), datasources = NULL) {
  ask_moment("mean", x, epsilon, match.arg(type), datasources)
}

#' @rdname datashield
#' @export
ds.var <- function(x, type = c("combine", "own"), epsilon = getOption("althing.epsilon"), datasources = NULL) {
  ask_moment("variance", x, epsilon, match.arg(type), datasources)
}

#' @rdname datashield
#' @export
ds.quantileMean <- function(x, probs = c(0.05, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95), type = c("combine", "own"),
                            epsilon = getOption("althing.epsilon"), datasources = NULL) {
  place <- place_of(x, datasources)
  question <- c(list(kind = "quantiles", fractions = I(probs)), measured(place))
  found <- ask(place, question, epsilon, match.arg(type))$quantiles
  if (is.null(found)) stop(too_few())
  with_intervals(
    value = vapply(found, `[[`, 0, "value"), low = vapply(found, function(one) one$interval[1], 0),
    high = vapply(found, function(one) one$interval[2], 0), row.names = paste0(100 * probs, "%")
  )
}

#' @rdname datashield
#' @export
ds.table <- function(rvar, cvar = NULL, stvar = NULL, type = c("combine", "own"),
                     epsilon = getOption("althing.epsilon"), datasources = NULL) {
  places <- lapply(c(rvar, cvar, stvar), place_of, datasources)
  if (length(unique(vapply(places, `[[`, "", "set"))) > 1) stop("All columns of a table must belong to one dataset.")
  cells <- lapply(places, categories)
  by <- Map(function(place, categories) list(column = place$column, categories = I(categories)), places, cells)
  names(cells) <- vapply(places, `[[`, "", "column")
  question <- if (length(by) == 1) list(kind = "histogram", by = by[[1]]) else list(kind = "contingencyTable", by = by)
  answer <- ask(places[[1]], question, epsilon, match.arg(type))
  # The node's last column runs fastest, R's first one.
  counts <- aperm(array(answer$counts, rev(lengths(cells)), rev(cells)))
  structure(counts, class = c("ds_table", "table"), standard.error = answer$standardError)
}

#' @export
print.ds_table <- function(x, ...) {
  error <- attr(x, "standard.error")
  attr(x, "standard.error") <- NULL
  print(structure(x, class = "table"), ...)
  cat("Standard error of each count from the noise: ", format(error, digits = 3), "\n", sep = "")
  invisible(x)
}

#' @rdname datashield
#' @export
ds.histogram <- function(x, breaks = NULL, type = c("combine", "own"), epsilon = getOption("althing.epsilon"),
                         datasources = NULL) {
  place <- place_of(x, datasources)
  breaks <- breaks %||% seq(measured(place)$bounds[1], measured(place)$bounds[2], length.out = 11)
  question <- list(kind = "histogram", by = list(column = place$column, edges = I(breaks)))
  answer <- ask(place, question, epsilon, match.arg(type))
  counts <- as.numeric(answer$counts)
  reach <- answer$halfWidth95
  data.frame(from = utils::head(breaks, -1), to = breaks[-1], records = counts, low = counts - reach, high = counts + reach)
}

#' @rdname datashield
#' @export
ds.cor <- function(x, y, epsilon = getOption("althing.epsilon"), datasources = NULL) {
  places <- lapply(list(x, y), place_of, datasources)
  if (places[[1]]$set != places[[2]]$set) stop("Both columns of a correlation must belong to one dataset.")
  answer <- compute(places[[1]], list(name = "correlation", columns = lapply(places, measured)), epsilon)
  found <- answer$correlations[[1]]$correlation
  if (is.list(found)) estimates(list(correlation = found)) else found %||% NA_real_
}

#' @rdname datashield
#' @param formula `y ~ a + b`, of numeric columns. For categories, interactions and other families, use
#'   [study_glm()].
#' @param data The name of the dataset.
#' @export
ds.glm <- function(formula, data, epsilon = getOption("althing.epsilon"), datasources = NULL) {
  terms <- attr(stats::terms(formula), "term.labels")
  isPlain <- length(formula) == 3 && setequal(all.vars(formula), c(terms, as.character(formula[[2]])))
  if (!isPlain || attr(stats::terms(formula), "intercept") == 0) {
    stop("ds.glm fits y ~ a + b by least squares, on untransformed columns. For other models, see ?study_glm.")
  }
  columns <- lapply(paste0(data, "$", c(as.character(formula[[2]]), terms)), place_of, datasources)
  program <- list(
    name = "linear_regression", target = measured(columns[[1]]), features = lapply(columns[-1], measured)
  )
  linear_table(compute(columns[[1]], program, epsilon))
}

linear_table <- function(answer) {
  found <- answer$coefficients
  intercept <- answer[["intercept"]]
  intercept <- list(if (is.list(intercept)) intercept else list(value = intercept))
  coefficients <- cbind(
    Estimate = c(numbers_in(intercept, "value"), numbers_in(found, "coefficient")),
    `Std. Error` = numbers_in(c(intercept, unclass(found)), "standardError")
  )
  rownames(coefficients) <- c("(Intercept)", vapply(found, `[[`, "", "column"))
  list(coefficients = coefficients, Nvalid = answer$records, r.squared = answer$rSquared %||% NA_real_)
}

# Where a column is, and what its data set's description says of it.
place_of <- function(x, datasources, anywhere = FALSE) {
  node <- datasources %||% althing_connect()
  parts <- strsplit(x, "$", fixed = TRUE)[[1]]
  if (!anywhere && length(parts) != 2) stop("Name a column of a dataset, such as \"icu$age\".")
  described <- describe_dataset(node, parts[1])
  list(node = node, set = parts[1], column = parts[2], described = described)
}

# What the description says of a column: its bounds, or its categories.
about <- function(place) {
  records <- place$described$records
  if (identical(place$column, records$label$column)) return(records$label)
  features <- records$features
  if (is.null(features$count)) {
    known <- Filter(function(one) one$name == place$column, unclass(features$columns))
  } else {
    at <- match(place$column, vapply(unclass(place$described$columns), `[[`, "", "name"))
    bounds <- if (is.list(features$bounds)) features$bounds[at] else list(features$bounds)
    known <- if (!is.na(at)) list(list(bounds = bounds[[1]]))
  }
  if (length(known) == 1) return(known[[1]])
  stop("Dataset ", place$set, " has no column ", place$column, ".")
}

measured <- function(place) {
  bounds <- about(place)$bounds
  if (is.numeric(bounds)) return(list(column = place$column, bounds = I(as.numeric(bounds))))
  stop("Column ", place$column, " is not numeric.")
}

categories <- function(place) {
  about <- about(place)
  if (identical(about$kind, "yes-no")) return(c("no", "yes"))
  found <- about$classes %||% about$values
  if (is.null(found)) stop("Column ", place$column, " has no categories. Use ds.histogram() for numeric columns.")
  as.character(found)
}

checked_epsilon <- function(epsilon) {
  if (is.numeric(epsilon) && length(epsilon) == 1 && epsilon > 0) return(epsilon)
  stop("Set the privacy loss, for example with epsilon = 0.5 or options(althing.epsilon = 0.5).")
}

promise_of <- function(place, epsilon) {
  promise <- list(epsilon = epsilon, delta = getOption("althing.delta", 1e-6))
  if (is.null(place$described$records[["person"]])) return(promise)
  promise$unit <- "person"
  promise$rowsPerPerson <- getOption("althing.rows_per_person")
  promise$sitesPerPerson <- getOption("althing.sites_per_person")
  promise
}

ask_moment <- function(kind, x, epsilon, type, datasources) {
  place <- place_of(x, datasources)
  answer <- ask(place, c(list(kind = kind), measured(place)), epsilon, type)
  if (is.null(answer$estimate)) stop(too_few())
  estimates(stats::setNames(list(answer$estimate, answer$records), c(kind, "records")))
}

ask <- function(place, question, epsilon, type) {
  if (!is.finite(checked_epsilon(epsilon))) {
    stop("This query requires a finite epsilon. For exact results, see docs/how-to/mpc.md.")
  }
  question$privacy <- promise_of(place, epsilon)
  if (type == "own") return(place$node$query$ask(dataset = place$set, query = question)$answer)
  answer_to_job(place, list(technique = "query", query = question))
}

compute <- function(place, program, epsilon) {
  isExact <- !is.finite(checked_epsilon(epsilon))
  privacy <- if (isExact) list(mechanism = "none") else c(list(mechanism = "distributed_gaussian"), promise_of(place, epsilon))
  answer <- answer_to_job(place, list(technique = "secure_mpc", program = program, privacy = privacy))
  if (!is.null(answer$fewerRecordsThan)) stop("There are fewer than ", answer$fewerRecordsThan, " records, so the query has no result.")
  if (is.null(answer[["coefficients"]] %||% answer[["correlations"]])) stop("The query has no result. See the warnings.")
  answer
}

answer_to_job <- function(place, job) {
  job <- c(list(name = paste0("r-", place$set), data = list(set = place$set)), job)
  job <- until_ended(place$node, submit_job(place$node, job))
  if (job$state == "completed") return(job$answer)
  stop(refusal(paste0("The query was not answered: ", job$reason %||% job$state), paste0("job.", job$state)))
}

too_few <- function() {
  refusal("There are too few records for a meaningful answer with this noise. The query was still charged.", "query.too_few")
}

estimates <- function(found) {
  intervals <- vapply(found, function(one) {
    as.numeric(one[["interval"]] %||% ((one[["value"]] %||% NA) + c(-1.96, 1.96) * (one[["standardError"]] %||% NA)))
  }, c(0, 0))
  with_intervals(
    estimate = numbers_in(found, "value"), standard.error = numbers_in(found, "standardError"),
    low = intervals[1, ], high = intervals[2, ], row.names = names(found)
  )
}

# One field of each entry. The node sends null for a number that is undefined, as the slope of a constant column is.
numbers_in <- function(entries, field) vapply(entries, function(entry) entry[[field]] %||% NA_real_, 0)

with_intervals <- function(...) structure(data.frame(...), class = c("ds_estimates", "data.frame"))

#' @export
print.ds_estimates <- function(x, digits = NULL, ...) {
  # R's seven digits would show a mean of timestamps and both ends of its interval as one number.
  needed <- ceiling(log10(pmax(abs(x$low %||% 0), abs(x$high %||% 0)) / abs(x$high - x$low))) + 2
  digits <- digits %||% min(15, max(getOption("digits"), needed[is.finite(needed)]))
  print(as.data.frame(x), digits = digits, ...)
  invisible(x)
}
