#' Curves, Table 1, meta-analyses and validations of a study
#'
#' All answer [print()], [summary()], [nobs()] and [as.data.frame()], and `tidy()` of the packages broom and generics.
#' Kaplan-Meier curves and Table 1 answer `glance()` too, and all but Table 1 have a [plot][study_plots]. A value that the
#' node withholds, or that the data cannot support, is `NA`.
#'
#' @param object,x From [study_kaplan_meier()] or [study_table_one()], or an element of [althing_study()].
#' @param conf.level The node computes these intervals at 0.95, so any other level is an error.
#' @param ... Not used.
#' @return For curves, `as.data.frame` and `tidy` have a row for each group and time, with broom's columns for `survfit`.
#'   `groups` has each group's median, and `glance` the log-rank test. `at_times` has the estimates at the analysis's
#'   `times`. Under competing risks, the rows also have a `cause`.
#'
#'   For Table 1, they have a row for each column, group and level. The group is `NA` in the rows for all records. In a
#'   private study, `conf.low` and `conf.high` are the interval of the mean or proportion. If a rank test is of binned
#'   values, `wilcox.test` or `kruskal.test` would very likely give a p-value from `likely.p.low` to `likely.p.high`.
#'
#'   A meta-analysis has rows for each term, on the coefficients' scale: by `model`, each `site`, `fixed` and `random`. A
#'   validation has a row for each `measure` and `sample`: `apparent`, `crossValidated` or a `site`.
#'
#'   A site that omits terms has them in `not.adjusted.for`, and the models `fixedFullyAdjusted` and
#'   `randomFullyAdjusted` pool the others. A site that only tests the others' model is the sample `external`. In Table 1,
#'   a level that holds a few missing values has `count.with.missing` and `proportion.with.missing`.
#'   `few.missing` marks proportions that count them in the denominator, and rounded statistics.
#'
#'   Every result, also a fit, has `answer`, the node's whole answer to it, and `tables`, the report's tables as text, such as
#'   the cohort flow.
#' @name study_tables
NULL

INTERVAL_FIELDS <- c(conf.low = "lower", conf.high = "upper")
ESTIMATE_FIELDS <- c(estimate = "estimate", INTERVAL_FIELDS)
POINT_FIELDS <- c(time = "time", n.risk = "atRisk", n.event = "events", n.censor = "censored", ESTIMATE_FIELDS)

# field: `points`, or `atTimes`, which have no counts.
curve_rows <- function(curves, field) {
  fields <- if (field == "points") POINT_FIELDS else c(time = "time", ESTIMATE_FIELDS)
  stacked(lapply(curves, function(curve) {
    cbind(frame_of(curve[[field]], numbers = fields), strata = rep(curve$group, length(curve[[field]])))
  }))
}

incidence_of <- function(answer) {
  rows <- function(field) {
    stacked(lapply(answer$causes, function(one) {
      points <- curve_rows(one$curves, field)
      cbind(points, cause = rep(one$cause, nrow(points)))
    }))
  }
  list(rows = rows("points"), at_times = rows("atTimes"))
}

kaplan_meier_of <- function(answer) {
  groups <- cbind(
    frame_of(answer$curves, c(strata = "group")),
    frame_of(answer$curves, numbers = c(records = "records", events = "events")),
    frame_of(lapply(answer$curves, `[[`, "median"), numbers = c(median = "estimate", INTERVAL_FIELDS))
  )
  list(
    formula = paste0(
      "Surv(", answer[["time"]], ", ", answer[["event"]], ") ~ ", answer[["by"]] %||% 1,
      if (!is.null(answer[["strata"]])) paste0(" + strata(", toString(unlist(answer$strata)), ")")
    ),
    step = answer$step, points = curve_rows(answer$curves, "points"), at_times = curve_rows(answer$curves, "atTimes"),
    groups = groups, test = answer[["logRank"]]
  )
}

require_node_level <- function(level) {
  if (!isTRUE(all.equal(level, 0.95))) stop("The node computes these intervals at the level 0.95 only.", call. = FALSE)
}

#' @rdname study_tables
#' @export
as.data.frame.althing_kaplan_meier <- function(x, ...) x$points

#' @rdname study_tables
#' @exportS3Method generics::tidy
tidy.althing_kaplan_meier <- function(x, conf.level = 0.95, ...) {
  require_node_level(conf.level)
  x$points
}

#' @rdname study_tables
#' @exportS3Method generics::glance
glance.althing_kaplan_meier <- function(x, ...) {
  cbind(
    nobs = shown_count(x, "records"), events = sum(x$groups$events), dropped = shown_count(x, "dropped"),
    frame_of(list(x$test), numbers = c(statistic = "statistic", df = "degreesOfFreedom", p.value = "pValue")),
    epsilon = number_in(x$promise, "epsilon")
  )
}

#' @rdname study_tables
#' @export
summary.althing_kaplan_meier <- function(object, ...) {
  if (...length() > 0) stop("summary() of these curves takes no options. Pass `times` to the analysis, or select rows of as.data.frame().", call. = FALSE)
  structure(object, class = unique(c("summary.althing_kaplan_meier", class(object))))
}

#' @export
print.althing_kaplan_meier <- function(x, digits = max(3L, getOption("digits") - 3L), ...) {
  cat("Kaplan-Meier curves: ", printable(x$formula), "\n\n", sep = "")
  if (inherits(x, "summary.althing_kaplan_meier")) {
    print(x$points[x$points$n.event != 0, ], digits = digits, row.names = FALSE)
    cat("\n")
  }
  print(x$groups, digits = digits, row.names = FALSE)
  if (nrow(x$at_times) > 0) {
    cat("\n")
    print(x$at_times, digits = digits, row.names = FALSE)
  }
  if (any(c("riskContrasts", "restrictedMeans") %in% names(x$answer))) {
    cat("\n")
    print(absolute_effects(x), digits = digits, row.names = FALSE)
  }
  grid <- if (is.null(x$promise)) "Times are rounded up to multiples of " else "The counts are for intervals of "
  test <- if (!is.null(x$test)) test_text(x$test, digits)
  if (!is.null(test) && !is.null(x$answer[["strata"]])) test <- c(paste("Stratified", test), "The curves pool the strata.")
  # The note about the grid says the same as this warning.
  shown <- replace(x, "warnings", list(Filter(function(one) one$code != "study.rounded_times", unclass(x$warnings))))
  print_footer(shown, c(paste0(grid, x$step, "."), describe_intervals(x), test))
  invisible(x)
}

describe_intervals <- function(curves) {
  if (!is.null(curves$promise)) return("The 95% intervals include the noise.")
  if (identical(curves$answer[["intervalScale"]], "log")) return("The curves' 95% intervals are on the log scale.")
  "The curves' 95% intervals are on the log-log scale. For the default of survfit(), pass conf.type = \"log\"."
}

pooled_rows <- function(term) {
  both <- function(pooled) list(pooled$fixed, c(pooled$random, pooled$heterogeneity[c("tauSquared", "iSquared")]))
  adjusted <- term[["fullyAdjusted"]]
  parts <- c(unclass(term$sites), both(term), if (!is.null(adjusted)) both(adjusted))
  models <- c(rep("site", length(term$sites)), "fixed", "random", "fixedFullyAdjusted", "randomFullyAdjusted")[seq_along(parts)]
  omitted <- vapply(parts, function(one) toString(unlist(one[["notAdjustedFor"]])), "")
  omitted[models %in% c("fixed", "random")] <- toString(unique(unlist(lapply(term$sites, `[[`, "notAdjustedFor"))))
  numbers <- c(
    estimate = "estimate", std.error = "standardError", p.value = "pValue", INTERVAL_FIELDS, fixed.weight = "fixedWeight",
    random.weight = "randomWeight", tau.squared = "tauSquared", i.squared = "iSquared"
  )
  cbind(term = term$term, model = models, frame_of(parts, c(site = "site"), numbers), not.adjusted.for = replace(omitted, omitted == "", NA))
}

performance_rows <- function(answer) {
  samples <- c(list(answer$apparent, answer[["crossValidated"]]), lapply(answer$sites, `[[`, "performance"))
  rows_of <- function(performance, sample, site) {
    measures <- Filter(function(one) "estimate" %in% names(one), performance)
    if (length(measures) > 0) cbind(sample, site, measure = names(measures), frame_of(unname(measures), numbers = ESTIMATE_FIELDS))
  }
  sites <- vapply(answer$sites, `[[`, "", "site")
  roles <- vapply(answer$sites, function(one) if (is.null(one[["excluded"]])) "site" else "external", "")
  stacked(Map(rows_of, samples, c("apparent", "crossValidated", roles), c(NA, NA, sites)))
}

table_one_of <- function(answer) {
  groups <- frame_of(answer$groups, c(group = "group"), c(records = "records"))
  list(by = answer[["by"]], groups = groups, rows = stacked(lapply(answer$rows, column_rows, groups$group)))
}

# The rows of one column: for all records, then for each group. A withheld column has one row.
column_rows <- function(row, groups) {
  summaries <- c(list(row[["overall"]]), unclass(row[["groups"]]))
  likely <- as.numeric(row[["test"]][["likelyPValues"]] %||% c(NA, NA))
  cbind(
    column = row$column, kind = row$kind, stacked(Map(summary_rows, summaries, c(NA, groups)[seq_along(summaries)])),
    smd = number_in(row, "standardizedDifference"), test = text_in(row[["test"]], "name"),
    p.value = number_in(row[["test"]], "pValue"), likely.p.low = likely[1], likely.p.high = likely[2], withheld = text_in(row, "reason")
  )
}

summary_rows <- function(summary, group) {
  parts <- if (length(summary[["levels"]]) > 0) summary[["levels"]] else list(summary)
  ends <- vapply(parts, function(one) as.numeric(one[["interval"]] %||% one[["meanInterval"]] %||% c(NA, NA)), numeric(2))
  fields <- c(
    count = "count", proportion = "proportion", mean = "mean", sd = "standardDeviation", q1 = "lowerQuartile",
    median = "median", q3 = "upperQuartile"
  )
  cbind(
    group = as.character(group), frame_of(parts, c(level = "level"), fields), conf.low = ends[1, ], conf.high = ends[2, ],
    missing = number_in(summary, "missing"), few.missing = isTRUE(summary[["hasFewMissing"]]),
    frame_of(lapply(parts, `[[`, "withMissing"), numbers = c(count.with.missing = "count", proportion.with.missing = "proportion"))
  )
}

#' @rdname study_tables
#' @export
as.data.frame.althing_table_one <- function(x, ...) x$rows

#' @rdname study_tables
#' @exportS3Method generics::tidy
tidy.althing_table_one <- function(x, conf.level = 0.95, ...) {
  require_node_level(conf.level)
  x$rows
}

#' @rdname study_tables
#' @exportS3Method generics::glance
glance.althing_table_one <- function(x, ...) {
  data.frame(nobs = shown_count(x, "records"), dropped = shown_count(x, "dropped"), groups = nrow(x$groups), epsilon = number_in(x$promise, "epsilon"))
}

#' @rdname study_tables
#' @export
summary.althing_table_one <- function(object, ...) object

#' @export
print.althing_table_one <- function(x, ...) NextMethod()
