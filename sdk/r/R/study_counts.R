#' Rates and two-by-two tables from a study
#'
#' `study_event_rates` computes each group's rate and its ratio to the first group's, as [stats::poisson.test()] does.
#' `study_two_by_two` compares each level of an exposure with the first by crude risk differences, risk ratios and odds
#' ratios. With strata, it adds the odds ratio and the test of [stats::mantelhaen.test()], and the Breslow-Day test with
#' Tarone's correction. Both need an exact study. The functions that end in `_analysis` describe the same analyses for
#' [althing_study()].
#'
#' @inheritParams study_glm
#' @param formula For rates, the events and one group, as in `deaths ~ sex` or `deaths ~ 1`. For tables, an outcome with two
#'   values, the exposure and any strata, as in `died ~ smoker + strata(sex, site())`.
#' @param person_time Each record's time at risk or population, such as `~ days / 365.25` or `"population"`.
#' @param per Rates are events per this much person-time. The default is 1.
#' @return A result that prints the node's tables. `as.data.frame` and `tidy` give a row for each `group` and `measure`,
#'   with the group's counts. The rate of all groups together has the group `NA`. Hidden and infinite values are `NA`.
#' @examples
#' \dontrun{
#' study_event_rates(node, died ~ sex, "admissions", person_time = ~ days / 365.25, per = 1000)
#' as.data.frame(study_two_by_two(node, died ~ smoker + strata(stage), "admissions"))
#' }
#' @export
study_event_rates <- function(node, formula, data, person_time, per = NULL, reference = NULL, ...) {
  single_result(node, event_rates_analysis(formula, person_time, per, reference), data, ...)
}

#' @rdname study_event_rates
#' @export
study_two_by_two <- function(node, formula, data, reference = NULL, ...) {
  single_result(node, two_by_two_analysis(formula, reference), data, ...)
}

#' @rdname study_event_rates
#' @export
event_rates_analysis <- function(formula, person_time, per = NULL, reference = NULL, ...) {
  if (missing(person_time) || !(is_text(person_time) || is_one_sided(person_time))) {
    stop(invalid("`person_time` must be a column or an expression of columns, as in person_time = ~ days / 365.25."))
  }
  analysis_keys(
    kind = "event_rates", formula = formula_text(formula), person_time = offset_text(person_time), per = per,
    reference = reference_levels(reference), ...
  )
}

#' @rdname study_event_rates
#' @export
two_by_two_analysis <- function(formula, reference = NULL, ...) {
  analysis_keys(kind = "two_by_two", formula = formula_text(formula), reference = reference_levels(reference), ...)
}

# measures: a named list of estimates and tests, or of both joined.
measure_rows <- function(group, counts, measures) {
  measures <- Filter(length, measures)
  numbers <- c(estimate = "estimate", conf.low = "lower", conf.high = "upper", statistic = "statistic", p.value = "pValue")
  rows <- frame_of(unname(measures), numbers = numbers)
  cbind(frame_of(list(group), c(group = "group"), counts), measure = names(measures), rows)
}

# shown: the answer without the counts that the node's tables hide.
rate_rows <- function(shown) {
  groups <- c(list(shown[names(shown) != "groups"]), if (!is.null(shown[["by"]])) unclass(shown$groups))
  stacked(lapply(groups, function(one) {
    measures <- list(rate = one$rate, `rate ratio` = c(one[["ratio"]], pValue = one[["pValue"]]))
    measure_rows(one, c(records = "records", events = "events", person_time = "personTime"), measures)
  }))
}

two_by_two_rows <- function(shown) {
  stacked(lapply(shown$groups, function(one) {
    crude <- one[["crude"]]
    pooled <- one[["mantelHaenszel"]]
    measure_rows(one, c(records = "records", events = "events"), list(
      risk = list(estimate = number_in(one, "events") / number_in(one, "records")),
      `risk difference` = crude$riskDifference, `risk ratio` = crude$riskRatio, `odds ratio` = c(crude$oddsRatio, crude$test),
      `Mantel-Haenszel odds ratio` = c(pooled$oddsRatio, pooled$test), homogeneity = pooled$homogeneity
    ))
  }))
}
