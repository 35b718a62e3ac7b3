#' The analyses of a study
#'
#' Each function describes one analysis for [althing_study()]. The nodes evaluate the formula, so it can name only the
#' dataset's columns, and no variable or function of the R session.
#'
#' @param formula A formula, or its text.
#'
#'   * `glm_analysis`: as for [stats::glm()], such as `died ~ age + sex * stage + site()`.
#'   * `cox_analysis`: `Surv(months, died) ~ arm + ns(age, 3) + strata(stage)`, or with `Surv(start, stop, died)`.
#'   * `kaplan_meier_analysis`: `Surv(months, died) ~ arm`, or `~ 1` on the right for one curve.
#'     `~ arm + strata(stage)` stratifies the log-rank test. `conf.type = "log"` gives the default intervals of `survfit`.
#'   * `cumulative_incidence_analysis`: the same without strata, with an event whose levels are censoring and the causes.
#'   * `meta_analysis` and `validation_analysis`: as for a GLM or, with `Surv()`, a Cox model.
#'   * `table_one_analysis`: `~ age + sex`, or by group `~ age + sex | arm` or `arm ~ age + sex`.
#'   * `propensity_analysis`: the treatment and its confounders, such as `treated ~ age + stage`.
#' @param family `gaussian`, `binomial`, `poisson`, `quasibinomial` or `quasipoisson` with its default link, or `Gamma`
#'   with the inverse or the log link, as a name, a function or a family object. `"negative_binomial"` estimates theta as
#'   `MASS::glm.nb` does. Private studies and meta-analyses take only the first three. With `NULL`, the node chooses
#'   between the first two from the outcome's schema.
#' @param weights The name of a column or of an earlier propensity analysis, as `"w"` or `~ w`.
#' @param offset An expression of columns, such as `~ log(years)`.
#' @param errors `"model"` or `"robust"` standard errors. Robust errors are clustered by person if the schema names one.
#'   They are the default with persons or propensity weights.
#' @param ridge The ridge penalty on the standardized coefficients.
#' @param reference Reference levels by column, such as `c(stage = "II")`.
#' @param baseline `"per_site"`, the default, gives each organization its own baseline hazard. `"common"` fits one.
#' @param step Times are rounded up to multiples of this. A larger step reveals less.
#' @param horizon The end of follow-up. Records that last longer are censored there.
#' @param estimand `"ate"`, the default, `"att"` or `"overlap"`.
#' @param stabilized Whether each weight is multiplied by the share of its treatment group.
#' @param ... Further keys of the analysis in a job file, in snake case, such as `where = "age >= 65"`,
#'   `one_per_person = list(first = "admitted")`, `impute = TRUE`, `proportional_hazards_test = TRUE` or `times = c(365, 1825)`.
#'   `subset = age >= 65` and `REML = FALSE` work as in R.
#'   With random intercepts, `nAGQ = 1` selects Laplace's approximation, the default of `glmer`. A larger number selects
#'   the default here, adaptive quadrature with as many points as an accurate result needs.
#' @return A list with the keys that the analysis has in a job file. A bad argument is an error of class `job.invalid`.
#' @name study_analyses
NULL

STUDY_LINKS <- c(gaussian = "identity", binomial = "logit", poisson = "log", quasibinomial = "logit", quasipoisson = "log",
                 negative_binomial = "log", gamma = "inverse")

#' @rdname study_analyses
#' @export
glm_analysis <- function(formula, family = stats::gaussian(), weights = NULL, offset = NULL, errors = NULL, ridge = NULL,
                         reference = NULL, ...) {
  model <- family_keys(family)
  keys <- analysis_keys(
    kind = "glm", family = model$family, formula = formula_text(formula), weights = weights_name(weights),
    offset = offset_text(offset), errors = errors, ridge = ridge, reference = reference_levels(reference), ...
  )
  keys$link <- keys[["link"]] %||% model$link
  keys
}

#' @rdname study_analyses
#' @export
cox_analysis <- function(formula, weights = NULL, errors = NULL, ridge = NULL, reference = NULL, baseline = NULL,
                         step = NULL, horizon = NULL, ...) {
  analysis_keys(
    kind = "cox", formula = formula_text(formula), weights = weights_name(weights), errors = errors, ridge = ridge,
    reference = reference_levels(reference), baseline = baseline, step = step, horizon = horizon, ...
  )
}

#' @rdname study_analyses
#' @export
kaplan_meier_analysis <- function(formula, step = NULL, horizon = NULL, weights = NULL, ...) {
  advice <- "Write the formula with one group or none, as in Surv(months, died) ~ arm, ~ arm + strata(stage) or ~ 1."
  sides <- sides_of(formula)
  if (!is_call(sides$left, "Surv")) stop(invalid(advice))
  response <- tryCatch(match.call(function(time, event) NULL, sides$left), error = function(error) stop(invalid(advice)))
  summands <- function(sum) if (is_call(sum, "+")) do.call(c, lapply(as.list(sum)[-1], summands)) else list(sum)
  terms <- summands(sides$right)
  isStrata <- vapply(terms, is_call, NA, "strata")
  strata <- do.call(c, lapply(terms[isStrata], function(term) as.list(term)[-1]))
  if (sum(!isStrata) != 1 || any(nzchar(names(strata))) || (any(isStrata) && length(strata) == 0)) stop(invalid(advice))
  group <- terms[!isStrata][[1]]
  analysis_keys(
    kind = "kaplan_meier", time = column_text(response$time, advice), event = column_text(response$event, advice),
    by = if (!identical(group, 1)) term_text(group, advice), strata = if (any(isStrata)) lapply(strata, term_text, advice),
    step = step, horizon = horizon, weights = weights_name(weights), ...
  )
}

#' @rdname study_analyses
#' @export
cumulative_incidence_analysis <- function(formula, ...) replace(kaplan_meier_analysis(formula, ...), "kind", "cumulative_incidence")

#' @rdname study_analyses
#' @export
table_one_analysis <- function(formula, ...) {
  advice <- "Write the formula as in ~ age + sex or ~ age + sex | arm, with arithmetic inside I()."
  sides <- sides_of(formula)
  if (is.null(sides$left) && is_call(sides$right, "|")) sides <- list(left = sides$right[[3]], right = sides$right[[2]])
  columns <- function(sum) if (is_call(sum, "+")) unlist(lapply(as.list(sum)[-1], columns)) else term_text(sum, advice)
  analysis_keys(kind = "table_one", by = if (!is.null(sides$left)) term_text(sides$left, advice), columns = I(columns(sides$right)), ...)
}

#' @rdname study_analyses
#' @export
propensity_analysis <- function(formula, estimand = NULL, stabilized = NULL, reference = NULL, ...) {
  analysis_keys(
    kind = "propensity", formula = formula_text(formula), estimand = estimand, stabilized = stabilized,
    reference = reference_levels(reference), ...
  )
}

#' @rdname study_analyses
#' @export
meta_analysis <- function(formula, family = NULL, ...) replace(glm_analysis(formula, family, ...), "kind", "meta_analysis")

#' @rdname study_analyses
#' @export
validation_analysis <- function(formula, family = NULL, ...) replace(glm_analysis(formula, family, ...), "kind", "validation")

# The keys of an analysis as a job file has them. JSON would take a single value for no list.
analysis_keys <- function(...) {
  keys <- Filter(Negate(is.null), list_arguments(...))
  if (!all(nzchar(names(keys)))) stop(invalid("Name every further argument, as in impute = TRUE."))
  if (!is.null(keys[["nAGQ"]])) keys$nAGQ <- choose_integration(keys$nAGQ)
  names(keys) <- name_key(names(keys))
  for (key in intersect(c("skewed", "fisher"), names(keys))) {
    keys[[key]] <- as.list(if (is_one_sided(keys[[key]])) unclass(table_one_analysis(keys[[key]])$columns) else unname(keys[[key]]))
  }
  if (!is.null(keys[["where"]])) keys$where <- analysis_conditions(keys$where)
  if (!is.null(keys[["times"]])) keys$times <- as.list(unname(keys$times))
  if (is.list(keys[["subgroups"]])) keys$subgroups$by <- as.list(unname(keys$subgroups[["by"]]))
  if (is.list(keys[["impute"]]) && !is.null(keys$impute[["auxiliary"]])) keys$impute$auxiliary <- I(keys$impute$auxiliary)
  with_risk_keys(keys)
}

# The node chooses the number of quadrature points itself, so only Laplace's approximation has a fixed number.
choose_integration <- function(points) {
  if (!is.numeric(points) || length(points) != 1 || !isTRUE(points >= 1)) {
    stop(invalid("`nAGQ` must be 1 for Laplace's approximation, or more for adaptive quadrature."))
  }
  if (points == 1) "laplace" else "quadrature"
}

given <- function(...) Filter(Negate(is.null), list(...))
invalid <- function(...) refusal(paste0(...), "job.invalid")
is_text <- function(value) is.character(value) && length(value) == 1 && !is.na(value)
is_call <- function(expression, name) is.call(expression) && identical(expression[[1]], as.name(name))
is_one_sided <- function(value) inherits(value, "formula") && length(value) == 2

family_keys <- function(family) {
  if (is.null(family)) return(NULL)
  if (is.function(family)) family <- family()
  name <- if (inherits(family, "family")) family$family else family
  if (identical(name, "Gamma")) name <- "gamma"
  if (is_text(name) && startsWith(name, "Negative Binomial")) {
    stop(invalid("A study estimates theta, and cannot fix it. Write family = \"negative_binomial\"."))
  }
  if (!is_text(name) || !name %in% names(STUDY_LINKS)) {
    stop(invalid(
      "A study fits the families gaussian, binomial, poisson, quasibinomial, quasipoisson, Gamma and \"negative_binomial\"."
    ))
  }
  if (name == "gamma" && is.list(family) && family$link == "log") return(list(family = name, link = "log"))
  if (is.list(family) && family$link != STUDY_LINKS[[name]]) {
    stop(invalid(
      "A study fits the ", name, " family with the ", STUDY_LINKS[[name]], if (name == "gamma") " or the log", " link, not the ", family$link,
      " link."
    ))
  }
  list(family = name)
}

# `left` is NULL for a one-sided formula.
sides_of <- function(formula) {
  parsed <- if (is_text(formula)) tryCatch(str2lang(formula), error = function(error) NULL) else formula
  if (!is_call(parsed, "~")) stop(invalid("`formula` must be a formula, such as died ~ age."))
  parts <- lapply(as.list(unclass(parsed))[-1], without_packages)
  list(left = if (length(parts) == 2) parts[[1]], right = parts[[length(parts)]])
}

# Turns survival::Surv into Surv and splines::ns into ns, because the node knows no packages.
without_packages <- function(expression) {
  if (!is.call(expression)) return(expression)
  if (is_call(expression, "::") && as.character(expression[[2]]) %in% c("survival", "splines", "forcats", "dplyr")) return(expression[[3]])
  as.call(lapply(expression, without_packages))
}

# deparse() breaks long expressions into lines, and rounds numbers to 15 digits. 17 are used only if that changes one,
# because they turn 0.1 into 0.10000000000000001.
expression_text <- function(expression) {
  text_with <- function(control) {
    paste(trimws(deparse(expression, width.cutoff = 500, backtick = TRUE, control = control)), collapse = " ")
  }
  short <- text_with(NULL)
  long <- text_with("digits17")
  if (identical(str2lang(short), str2lang(long))) short else long
}

formula_text <- function(formula) {
  if (is_text(formula)) return(formula)
  sides <- sides_of(formula)
  if (is.null(sides$left)) stop(invalid("The formula needs an outcome on its left side, as in died ~ age."))
  paste(expression_text(sides$left), "~", expression_text(sides$right))
}

column_name <- function(expression, advice) {
  if (!is.name(expression) || identical(expression, quote(.))) stop(invalid(advice))
  as.character(expression)
}

# A vector would be this session's records, which must not go into a job that every member reads.
weights_name <- function(weights) {
  if (is.null(weights) || is_text(weights)) return(weights)
  column_name(if (is_one_sided(weights)) weights[[2]], "`weights` must name a column or a propensity analysis, as in \"w\" or ~ w.")
}

offset_text <- function(offset) {
  if (is.null(offset) || is_text(offset)) return(offset)
  if (!is_one_sided(offset)) stop(invalid("`offset` must be an expression of columns, as in ~ log(years)."))
  expression_text(offset[[2]])
}

reference_levels <- function(reference) {
  if (length(reference) == 0) return(NULL)
  columns <- names(reference)
  if (is.null(columns) || !all(nzchar(columns)) || anyDuplicated(columns)) {
    stop(invalid("`reference` must name each column once, as in c(stage = \"II\")."))
  }
  as.list(reference)
}
