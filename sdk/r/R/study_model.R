#' A study's fit as an R model
#'
#' These methods describe a fit to other packages, from the dataset's public schema. With them, `car::vif()`,
#' `gtsummary::tbl_regression()` and `emmeans::emmeans()` work as they do for `glm` and `coxph`.
#'
#' The records stay at their organizations, so the model frame and the model matrix have no rows, and `residuals()` and
#' `fitted()` are errors of class `study.no_records`. As in lme4, the terms leave out random effects. They also leave out
#' `strata()` and `cluster()`. They evaluate a spline with the fit's own knots. `formula(fit)` is a formula, which `cat()`
#' cannot print; its text is `fit$formula`.
#'
#' emmeans puts a numeric column at its mean over the analyzed records. An exact fit without imputation has that mean if
#' the column is a term, is shifted or scaled in one, or is in `ns()`. For any other, such as the column in `log(cost)` or
#' in an offset, pass `at`. Options that need the records, such as `cov.reduce`, are errors, and `weights` that follow
#' the records' frequencies give no estimate. To use those options with rows of your own, pass `data`.
#'
#' @param object,x,formula A [fit][study_fit].
#' @param data Rows to evaluate the terms on, like `newdata` in [predict()][study_predict].
#' @param ... Not used.
#' @name study_model
#' @importFrom stats family fitted formula model.frame model.matrix residuals terms
NULL

#' @rdname study_model
#' @export
formula.althing_fit <- function(x, ...) {
  sides <- sides_of(x$formula)
  if ("." %in% all.vars(sides$right)) {
    columns <- lapply(fit_design(x)$columns, function(column) as.name(column$name))
    sides$right <- do.call(substitute, list(sides$right, list(. = call("(", sum_of_terms(columns)))))
  }
  make_formula(sides$left, sides$right)
}

# The call is written from the signed job, because the caller's own could hold the node, and with it a token.
#' @exportS3Method stats::getCall
getCall.althing_fit <- function(x, ...) {
  request <- as_plain_lists(x[["request"]])
  text <- if (!is.null(request)) study_call_text(request[setdiff(names(request), c("revision", "aggregation", "recipient"))])
  if (is.null(text)) return(NULL)
  if (length(request$analyses) == 1) str2lang(text) else call("[[", str2lang(text), as.numeric(x$index))
}

#' @rdname study_model
#' @export
terms.althing_fit <- function(x, ...) {
  formula <- stats::formula(x)
  model <- stats::terms(make_formula(formula[[2]], without_clusters(formula[[3]]) %||% 1))
  attr(model, "predvars") <- fixed_variables(model, x)
  model
}

#' @rdname study_model
#' @export
model.frame.althing_fit <- function(formula, data = NULL, ...) {
  model <- stats::terms(formula)
  if (!is.null(data)) return(stats::model.frame(stats::delete.response(model), with_named_sites(data, formula$site_names), ...))

  variables <- as.list(attr(model, "variables"))[-1]
  names <- vapply(variables, function(one) if (is.name(one)) as.character(one) else deparse1(one), "")
  columns <- stats::setNames(lapply(variables, empty_variable, formula), names)
  model <- structure(model, dataClasses = vapply(columns, stats::.MFclass, ""))
  structure(columns, row.names = integer(), class = "data.frame", terms = model)
}

#' @rdname study_model
#' @export
model.matrix.althing_fit <- function(object, data = NULL, ...) {
  if (is.matrix(stats::coef(object))) stop("A multinomial fit has no model matrix, because each level has its own coefficients.", call. = FALSE)
  design <- fit_design(object)
  names <- names(object$coefficients)
  assign <- ifelse(names == "(Intercept)", 0L, NA_integer_)
  for (at in seq_along(design$terms)) assign[design$terms[[at]]$coefficients + 1] <- at

  rows <- if (is.null(data)) numeric() else predictor_rows(object, data)[, -1, drop = FALSE]
  factors <- names(Filter(function(one) is.factor(one) || is.logical(one), stats::model.frame(object)[-1]))
  structure(
    matrix(rows, ncol = sum(!is.na(assign)), dimnames = list(rownames(rows), names[!is.na(assign)])), assign = assign[!is.na(assign)],
    contrasts = if (length(factors) > 0) sapply(factors, function(name) "contr.treatment", simplify = FALSE)
  )
}

#' @rdname study_model
#' @export
family.althing_fit <- function(object, ...) {
  name <- if (object$kind == "propensity") "binomial" else object[["family"]]
  if (is.null(name)) stop("Only a generalized linear model has a family.", call. = FALSE)
  if (name == "negative_binomial") return(if (is.finite(object$theta)) MASS::negative.binomial(object$theta) else stats::poisson())
  do.call(getExportedValue("stats", sub("^gamma$", "Gamma", name)), list(link = fit_link(object)))
}

#' @rdname study_model
#' @export
residuals.althing_fit <- function(object, ...) {
  stop(lacks_records("residuals", "To check the model, see summary(), or compare it with one that has splines or interactions."))
}

#' @rdname study_model
#' @export
fitted.althing_fit <- function(object, ...) stop(lacks_records("fitted values", "For rows that you have, use predict(fit, newdata)."))

lacks_records <- function(what, advice) {
  refusal(paste0("A study's fit has no ", what, ", because each belongs to a record, and records stay at their organizations. ", advice), "study.no_records")
}

# The node's FitDesign (src/techniques/study/presentation/fitDesign.ts).
fit_design <- function(fit) {
  fit$section[["design"]] %||% stop(refusal(
    "This method is not available for this fit. It requires a model with one coefficient for each column of its model matrix.",
    "study.unsupported"
  ))
}

make_formula <- function(...) structure(as.call(list(as.name("~"), ...)), class = "formula", .Environment = globalenv())

sum_of_terms <- function(terms) Reduce(function(sum, term) call("+", sum, term), terms)

# Removes the terms that have no coefficients: random effects, strata() and cluster(). NULL if nothing is left.
without_clusters <- function(right) {
  if (is_call(right, "|") || is_call(right, "||") || is_call(right, "strata") || is_call(right, "cluster")) return(NULL)
  if (!is_call(right, "(") && !is_call(right, "+") && !is_call(right, "-")) return(right)

  parts <- lapply(as.list(right)[-1], without_clusters)
  if (is.null(parts[[length(parts)]])) return(if (length(parts) == 2) parts[[1]])
  if (is.null(parts[[1]]) && is_call(right, "+")) return(parts[[2]])
  as.call(c(right[[1]], lapply(parts, `%||%`, 1)))
}

# Finds the item whose `field` is the text of a formula's variable.
find_by_variable <- function(items, field, variable) {
  Find(function(item) identical(deparse1(str2lang(item[[field]])), deparse1(variable)), items)
}

# The predictor names organizations as the coefficients do, also if two have the same name.
factor_levels <- function(factor, fit) {
  sites_in <- function(part) {
    if (!is.list(part)) return(NULL)
    if (identical(part[["column"]], "site()")) part$levels else unlist(lapply(part, sites_in))
  }
  as.character(unique(if (factor$name == "site()") sites_in(fit$answer[["predictor"]])) %||% factor$levels)
}

# The attribute `predvars`, so that new rows get the fit's knots and levels instead of their own.
fixed_variables <- function(model, fit) {
  factors <- fit_design(fit)$factors
  as.call(lapply(attr(model, "variables"), function(variable) {
    spline <- find_by_variable(fit$answer[["splines"]], "term", variable)
    if (!is.null(spline)) {
      knots <- list(knots = as.numeric(unlist(spline$knots)), Boundary.knots = as.numeric(spline$boundaryKnots))
      return(as.call(c(quote(splines::ns), str2lang(spline$variable), knots)))
    }

    polynomial <- find_by_variable(fit$answer[["polynomials"]], "term", variable)
    if (!is.null(polynomial)) return(as.call(list(evaluate_polynomial, polynomial, str2lang(polynomial$variable))))

    factor <- find_by_variable(factors, "name", variable)
    if (is.null(factor) || is_comparison(factor)) return(variable)
    if (!is.null(factor[["code"]])) {
      columns <- sapply(list_columns(factor$code), as.name, simplify = FALSE)
      return(as.call(list(recode_factor, factor, as.call(c(quote(list), columns)))))
    }
    values <- if (factor$name == "site()") quote(site) else if (is.null(factor[["column"]])) variable else as.name(factor$column)
    call("factor", values, levels = factor_levels(factor, fit))
  }))
}

evaluate_polynomial <- function(polynomial, x) {
  columns <- lapply(polynomial$columns, function(factors) outer(x - polynomial$center, seq_along(factors) - 1, `^`) %*% unlist(factors))
  matrix(unlist(columns), length(x), length(columns), dimnames = list(NULL, seq_along(columns)))
}

list_columns <- function(expression) {
  if (is.list(expression)) unique(c(expression[["column"]], unlist(lapply(unname(expression), list_columns))))
}

# Computes a factor such as cut(age, ...) as the node does, with any levels that it merged.
recode_factor <- function(factor, columns) {
  levels <- as.character(factor$levels)
  isMerged <- is_merged_column(factor) && all(columns[[1]] %in% c(levels, NA))
  base::factor(if (isMerged) columns[[1]] else levels[value_of(factor$code, list2DF(columns)) + 1], levels)
}

# Whether the formula names a plain column, whose rare levels the node merged.
is_merged_column <- function(factor) !is.null(factor[["code"]]) && is.name(str2lang(factor$name))

is_comparison <- function(factor) is.null(factor[["column"]]) && is.null(factor[["code"]]) && identical(as.character(factor$levels), c("FALSE", "TRUE"))

# A column of the model frame, with the job's label.
empty_variable <- function(variable, fit) {
  spline <- find_by_variable(fit$answer[["splines"]], "term", variable)
  factor <- find_by_variable(fit_design(fit)$factors, "name", variable)
  values <- numeric()
  if (!is.null(factor)) values <- if (is_comparison(factor)) logical() else factor(character(), factor_levels(factor, fit))
  if (!is.null(spline)) values <- matrix(values, 0, length(spline$knots) + 1, dimnames = list(NULL, seq_len(length(spline$knots) + 1)))
  polynomial <- find_by_variable(fit$answer[["polynomials"]], "term", variable)
  if (!is.null(polynomial)) values <- evaluate_polynomial(polynomial, numeric())

  column <- factor[["column"]] %||% if (is.name(variable)) as.character(variable)
  structure(values, label = labels_for(fit, column)[["label"]])
}

# As for polr(), the thresholds stand for the intercept.
#' @exportS3Method car::vif
vif.althing_ordinal_fit <- function(mod, ...) {
  slopes <- which(!is_threshold(mod))
  suppressWarnings(car::vif(select_equation(mod, slopes, names(mod$coefficients)[slopes]), ...))
}

# gtsummary asks broom.helpers for these. It would otherwise count the rows of the model frame.

#' @exportS3Method broom.helpers::model_get_n
model_get_n.althing_fit <- function(model) {
  rows <- count_by_coefficient(model)
  counts <- model[["level_counts"]]
  events <- if (model$kind == "cox") shown_count(model, "events") else if (NROW(counts) > 0) sum(counts$events[counts$term == counts$term[1]])
  structure(rows, N_obs = shown_count(model, "records"), N_event = events)
}

#' @exportS3Method broom.helpers::model_get_coefficients_type
model_get_coefficients_type.althing_fit <- function(model) {
  switch(model[["ratio"]] %||% "none", odds = "logistic", rate = "poisson", hazard = "prop_hazard", "generic")
}
