#' Type II and type III tests of a study's fit
#'
#' `car::Anova()` takes any of a study's regressions. A type II test of a term leaves out the interactions that contain it.
#'
#' As in car, the default is a likelihood ratio test, an F test for least squares, and a Wald test for a mixed model or
#' robust errors. Wald tests, and the F tests of least squares, work in this session. The others need smaller models, so
#' they submit one more exact study, as [drop1()][study_anova] does. A negative binomial model estimates its theta again
#' in each, whereas car keeps it fixed.
#'
#' @param mod A [fit][study_fit].
#' @param type `"II"` or `"III"`, or 2 or 3. With interactions, type III needs Wald tests or least squares. The intercept is
#'   not tested.
#' @param test.statistic `"LR"`, `"Wald"` or its synonym `"Chisq"`, or `"F"` for a GLM that estimates its dispersion.
#' @inheritParams study_refit
#' @param ... Not used.
#' @return A table of class `anova`, with a row for each term.
#' @name study_car
NULL

#' @rdname study_car
#' @usage \method{Anova}{althing_fit}(mod, type = "II", test.statistic = NULL, node = NULL, ...)
#' @exportS3Method car::Anova
Anova.althing_fit <- function(mod, type = "II", test.statistic = NULL, node = NULL, ...) {
  chkDots(...)
  type <- c("II", "III", "II", "III")[match(type[1], c("II", "III", 2, 3))]
  if (is.na(type)) stop("`type` must be \"II\" or \"III\".", call. = FALSE)
  test <- choose_test(test.statistic %||% choose_usual_test(mod), mod, c("LR", "Wald", "Chisq", "F"))

  model <- stats::terms(mod)
  relatives <- lapply(seq_along(labels(model)), function(term) if (type == "II") list_relatives(model, term) else integer())
  if (length(relatives) == 0) stop("The fit has no terms to test.", call. = FALSE)
  isRefitted <- test == "LR" || (test == "F" && mod$family != "gaussian")
  table <- if (isRefitted) test_by_refits(refit_by_ml(mod, node), relatives, test, node) else test_by_wald(mod, relatives, test)
  rownames(table) <- labels(model)
  as_anova(table, c(paste0("Type ", type, " tests"), paste0("Model: ", printable(mod$formula)), note_theta(mod, isRefitted), ""))
}

choose_usual_test <- function(fit) {
  if (fit$errors != "model" || !is.null(mixed_method(fit$answer)) || !is.null(fit$answer[["imputation"]])) return("Wald")
  if (has_deviance(fit) && fit$family == "gaussian") return("F")
  if (has_deviance(fit) || has_likelihood(fit)) "LR" else "Wald"
}

note_theta <- function(fit, isRefitted = TRUE) {
  if (isRefitted && identical(fit[["family"]], "negative_binomial")) "Each model has its own estimate of theta, as in MASS::dropterm()."
}

# The positions of the other terms that have all of a term's variables.
list_relatives <- function(model, term) {
  has <- attr(model, "factors") > 0
  setdiff(which(colSums(has[has[, term], , drop = FALSE]) == sum(has[, term])), term)
}

# Compares the model without each term's relatives with the one that also lacks the term.
test_by_refits <- function(fit, relatives, test, node) {
  smaller <- Map(function(others, term) sort(c(term, others)), relatives, seq_along(relatives))
  sets <- unique(Filter(length, c(smaller, relatives)))
  rows <- rbind(measure_fit(fit), measure_without(fit, sets, node))
  find_rows <- function(own) rows[vapply(own, function(set) Position(function(one) setequal(one, set), sets, nomatch = 0) + 1, 0), ]

  degrees <- find_rows(relatives)$parameters - find_rows(smaller)$parameters
  statistic <- pmax(0, find_rows(smaller)$misfit - find_rows(relatives)$misfit) / if (has_deviance(fit)) fit$dispersion else 1
  tabulate_tests(statistic, degrees, if (test == "F") fit$df.residual, "LR Chisq")
}

# The statistic of a term with its relatives, less that of the relatives, tests the term in the model without them.
test_by_wald <- function(fit, relatives, test) {
  if (fit$penalized) stop("A ridge fit has no tests of terms, because the penalty biases the estimates. Fit without `ridge`.", call. = FALSE)
  if (test == "F") require_comparable(list(fit))
  if (!is.null(fit$answer[["imputation"]]) || !is.null(fit[["promise"]]) || !is.null(fit$answer[["errorClusters"]])) {
    # The node's tests allow for the few copies or clusters behind the covariance, and for the noise.
    if (any(lengths(relatives) > 0)) stop("With interactions, this fit has only type III tests. Pass type = \"III\".", call. = FALSE)
    return(wald_tests(fit))
  }

  places <- lapply(fit_design(fit)$terms, function(term) unlist(term$coefficients) + 1)
  measure <- function(terms) {
    at <- unlist(places[terms])
    if (length(at) == 0) return(0)
    estimates <- plain_terms(fit$coefficients)[at]
    errors <- sqrt(diag(plain_terms(fit$vcov))[at])
    correlation <- plain_terms(fit$vcov)[at, at, drop = FALSE] / (errors %o% errors)
    if (anyNA(correlation) || rcond(correlation) < 1e-12) NA_real_ else sum(estimates / errors * solve(correlation, estimates / errors))
  }
  statistic <- unlist(Map(function(others, term) measure(c(term, others)) - measure(others), relatives, seq_along(relatives)))
  if (anyNA(statistic)) warning(caution("Some terms have no test, because some of their standard errors are withheld or their coefficients are perfectly correlated.", "study.no_tests"))
  tabulate_tests(pmax(0, statistic), lengths(places), if (test == "F") fit$df.residual, "Chisq")
}

# statistic: on the chi-squared scale. With `residual` degrees of freedom, the tests are F tests.
tabulate_tests <- function(statistic, degrees, residual, title) {
  if (is.null(residual)) {
    table <- data.frame(statistic, degrees, stats::pchisq(statistic, degrees, lower.tail = FALSE))
    return(stats::setNames(table, c(title, "Df", "Pr(>Chisq)")))
  }
  p <- stats::pf(statistic / degrees, degrees, residual, lower.tail = FALSE)
  data.frame(Df = degrees, `F value` = statistic / degrees, `Pr(>F)` = p, check.names = FALSE)
}

# These two would pair coef() with vcov(), which also has an ordinal model's thresholds and a parametric model's scale.

#' @exportS3Method car::linearHypothesis
linearHypothesis.althing_fit <- function(model, ..., coef. = plain_terms(model$coefficients)) NextMethod(coef. = coef.)

# By default, lmtest would use Student's t for every fit that has residual degrees of freedom.
#' @exportS3Method lmtest::coeftest
coeftest.althing_fit <- function(x, vcov. = NULL, df = NULL, ...) {
  df <- df %||% unique(x$df)
  if (length(df) > 1) stop("Each coefficient of an imputed fit has its own degrees of freedom. Use summary().", call. = FALSE)
  lmtest::coeftest.default(structure(x, class = "althing_fit"), vcov., df, ...)
}
