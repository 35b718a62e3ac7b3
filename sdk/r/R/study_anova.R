#' Test the terms of a study's fit
#'
#' `anova(fit)` and `test = "Wald"` test each term given all others, like `car::Anova(type = 3)`. They and the comparison
#' of several fits work in this session. `drop1(fit)` and `anova(fit, test = "Chisq")` need smaller models, so they submit
#' one more exact study, which the organizations must approve. The smaller models have the fit's own records. As in lme4,
#' these tests first refit each REML fit by maximum likelihood, in a study of its own.
#'
#' Likelihood ratio and F tests need model-based errors, and a fit without noise, a ridge or imputation. Other fits have
#' Wald tests. A negative binomial model estimates its theta again in each smaller model, as `MASS::dropterm` does. For type
#' II tests, use [car::Anova()][study_car].
#'
#' @param object A [fit][study_fit].
#' @param ... For `anova`, other fits of the same records. Each must contain the one before, or be contained in it.
#' @param scope The terms to drop, as a formula or as text. The default is all that are not part of an interaction.
#' @param test `"Chisq"` or `"LRT"` for likelihood ratio tests, `"F"`, or `"Wald"`. Without it, `anova` of several fits
#'   takes the smallest first, and has likelihood ratio tests, or F tests for least squares.
#' @param k The penalty of each parameter in the AIC.
#' @inheritParams study_refit
#' @return A table of class `anova`. With `test`, it has the columns that it has for `glm` or `coxph`. Wald tests warn if
#'   a term has none, as in a ridge fit.
#' @name study_anova
#' @importFrom stats anova drop1
NULL

#' @rdname study_anova
#' @export
anova.althing_fit <- function(object, ..., test = NULL, node = NULL) {
  fits <- list(object, ...)
  if (!all(vapply(fits, inherits, NA, "althing_fit"))) stop("anova() of a study's fits takes only other fits and `test`.", call. = FALSE)
  test <- if (!is.null(test)) choose_test(test, object, c("Chisq", "LRT", "F", if (length(fits) == 1) "Wald"))
  if (length(fits) == 1 && (is.null(test) || test == "Wald")) return(wald_tests(object))
  fits <- lapply(fits, refit_by_ml, node)
  if (length(fits) == 1) return(test_in_turn(fits[[1]], test, node))

  require_comparable(fits)
  # lme4 sorts the models by their size.
  if (!is.null(mixed_method(object$answer))) fits <- fits[order(stacked(lapply(fits, measure_fit))$parameters)]
  measures <- stacked(lapply(fits, measure_fit))
  heading <- paste0("Model ", seq_along(fits), ": ", printable(vapply(fits, `[[`, "", "formula")))
  largest <- fits[[which.max(measures$parameters)]]
  table <- if (is.null(test)) compare_ascending(measures, largest) else compare_rows(measures, largest, test)
  as_anova(table, heading)
}

#' @rdname study_anova
#' @export
drop1.althing_fit <- function(object, scope, test = "none", k = 2, node = NULL, ...) {
  chkDots(...)
  test <- choose_test(test, object, c("none", "Chisq", "LRT", "F", "Wald"))
  model <- stats::terms(object)
  if (missing(scope)) scope <- stats::drop.scope(model)
  if (!is.character(scope)) scope <- labels(stats::terms(stats::update.formula(model, scope)))
  chosen <- match(scope, labels(model))
  if (anyNA(chosen)) stop("`scope` must name terms of the fit: ", printable(toString(labels(model))), ".", call. = FALSE)
  if (test == "Wald") {
    tests <- wald_tests(object)
    return(as_anova(tests[chosen, ], attr(tests, "heading")))
  }

  object <- refit_by_ml(object, node)
  rows <- rbind(measure_fit(object), measure_without(object, as.list(chosen), node))
  degrees <- c(NA, rows$parameters[1] - rows$parameters[-1])
  loss <- rows$misfit - rows$misfit[1]
  isDeviance <- has_deviance(object)
  isScaled <- isDeviance && object$dispersion != 1
  statistic <- if (isScaled && object$family != "gaussian") loss / object$dispersion else 2 * (rows$logLik[1] - rows$logLik)
  statistic <- pmax(0, if (isDeviance && !isScaled) loss else statistic)

  table <- data.frame(Df = degrees, row.names = c("<none>", scope))
  if (isDeviance) table$Deviance <- rows$misfit
  if (has_likelihood(object)) table$AIC <- stats::AIC(object, k = k) + statistic - k * c(0, degrees[-1])
  if (test == "F") {
    table$`F value` <- pmax(0, loss) / degrees / (object$deviance / object$df.residual)
    table$`Pr(>F)` <- stats::pf(table$`F value`, degrees, object$df.residual, lower.tail = FALSE)
  } else if (test != "none") {
    table[[if (isScaled) "scaled dev." else "LRT"]] <- c(NA, statistic[-1])
    table$`Pr(>Chi)` <- stats::pchisq(statistic, degrees, lower.tail = FALSE)
  }
  as_anova(table, c("Single term deletions", "\nModel:", printable(object$formula), note_theta(object)))
}

as_anova <- function(table, heading) structure(table, heading = heading, class = c("anova", "data.frame"))

choose_test <- function(test, fit, allowed) {
  chosen <- if (is_text(test)) allowed[pmatch(test, allowed)] else NA
  if (is.na(chosen)) stop("`test` must be one of ", toString(dQuote(allowed, FALSE)), ".", call. = FALSE)
  if (chosen == "F" && !(has_deviance(fit) && fit$dispersion != 1)) {
    stop("An F test needs an exact GLM that estimates its dispersion. Use test = \"Chisq\" or \"Wald\".", call. = FALSE)
  }
  chosen
}

# Whether differences of deviances compare its models, as in glm(). Other fits are compared by their likelihoods.
has_deviance <- function(fit) {
  isPlain <- fit$kind == "glm" && is.null(mixed_method(fit$answer)) && !identical(fit[["family"]], "negative_binomial")
  isPlain && !is.null(fit[["deviance"]]) && !is.null(fit[["dispersion"]]) && !fit$penalized
}

# One row. `misfit` is the deviance, or else minus twice the log likelihood.
measure_fit <- function(fit) {
  require_comparable(list(fit))
  logLik <- if (has_likelihood(fit)) fit$logLikelihood else NA_real_
  data.frame(
    logLik, misfit = if (has_deviance(fit)) fit$deviance else -2 * logLik,
    parameters = fit[["parameters"]] %||% count_parameters(fit$answer), residual = fit[["df.residual"]] %||% NA_real_
  )
}

require_comparable <- function(fits) {
  for (fit in fits) if (!has_deviance(fit)) logLik(fit)
  if (any(vapply(fits, `[[`, "", "errors") != "model")) {
    stop("Likelihood ratio and F tests need model-based errors. For one fit with robust errors, use test = \"Wald\".", call. = FALSE)
  }
  facts <- lapply(fits, function(fit) fit[intersect(c("kind", "family", "method", "records", "events", "sample"), names(fit))])
  if (length(unique(facts)) > 1) stop("The fits must have the same outcome, records and strata.", call. = FALSE)
  mixed <- Filter(Negate(is.null), lapply(fits, function(fit) fit$answer[["randomIntercepts"]]))
  if (length(unique(lapply(mixed, `[[`, "integration"))) > 1) {
    stop("Laplace's approximation and quadrature give different likelihoods. Fit the models with the same `nAGQ`.", call. = FALSE)
  }
}

# Fits a model without each set of terms, and returns their measures. A removed term's missing values still drop records.
# sets: a list of positions among the fit's terms.
measure_without <- function(fit, sets, node) {
  whole <- measure_fit(fit)
  terms <- unclass(fit_design(fit)$terms)
  isEmpty <- fit$kind == "cox" & lengths(sets) == length(terms)
  formulas <- vapply(sets[!isEmpty], function(set) {
    paste(c(own_analysis(fit)$formula, vapply(terms[set], `[[`, "", "term")), collapse = " - ")
  }, "")
  # A fit whose size is a range cannot show that it has the records of another study's, so that study repeats it.
  isBounded <- has_bounded_size(fit$answer)
  smaller <- refit_all(fit, c(formulas, if (isBounded) own_analysis(fit)$formula), node)
  repeated <- if (isBounded) smaller[[length(smaller)]] else fit
  smaller <- smaller[seq_along(formulas)]
  require_comparable(c(list(repeated), smaller))
  if (!isTRUE(all.equal(stats::coef(repeated), stats::coef(fit)))) stop("The records have changed since the fit. Fit it again.", call. = FALSE)

  rows <- vector("list", length(sets))
  rows[!isEmpty] <- lapply(smaller, measure_fit)
  rows[isEmpty] <- if (any(isEmpty)) list(measure_empty_cox(fit, whole))
  rows <- stacked(rows)
  rows$misfit[!isEmpty] <- rows$misfit[!isEmpty] + whole$misfit - measure_fit(repeated)$misfit
  removed <- vapply(sets, function(set) length(unlist(lapply(terms[set], `[[`, "coefficients"))), 0)
  if (any(whole$parameters - rows$parameters != removed)) {
    stop("Removing a term changes how the others are coded. Compare the fits of update() with anova() instead.", call. = FALSE)
  }
  rows
}

# No Cox model is without terms, but each tests itself against that one.
measure_empty_cox <- function(fit, whole) {
  ratio <- Find(function(test) test$name == "likelihood ratio", fit$tests)
  logLik <- whole$logLik - ratio$statistic / 2
  data.frame(logLik, misfit = -2 * logLik, parameters = 0, residual = NA_real_)
}

# Adds the terms one by one, as anova() does for one glm or coxph.
test_in_turn <- function(fit, test, node) {
  labels <- labels(stats::terms(fit))
  rows <- rbind(measure_without(fit, lapply(seq_along(labels), seq, length(labels)), node), measure_fit(fit))
  table <- compare_rows(rows, fit, test)
  rownames(table) <- c("NULL", labels)
  if (has_deviance(fit)) table <- table[c(3, 4, 1, 2, 5:ncol(table))]
  as_anova(table, c(paste("Model:", printable(fit$formula)), "Terms added sequentially (first to last)\n"))
}

# Compares each row of measure_fit() with the one before.
compare_rows <- function(rows, largest, test) {
  degrees <- c(NA, diff(rows$parameters))
  gain <- c(NA, -diff(rows$misfit))
  if (has_deviance(largest)) {
    table <- data.frame(`Resid. Df` = rows$residual, `Resid. Dev` = rows$misfit, Df = degrees, Deviance = gain, check.names = FALSE)
    return(stats::stat.anova(table, test, largest$dispersion, largest$df.residual, largest$records))
  }

  # A larger model that fits worse, or one of the same size, cannot contain the other.
  isNested <- degrees != 0 & gain * sign(degrees) > -1e-6
  p <- ifelse(isNested, stats::pchisq(abs(gain), abs(degrees), lower.tail = FALSE), NA_real_)
  data.frame(loglik = rows$logLik, Chisq = abs(gain), Df = abs(degrees), `Pr(>|Chi|)` = p, check.names = FALSE)
}

compare_ascending <- function(rows, largest) {
  if (any(diff(rows$parameters) <= 0)) stop("List the fits with the smallest first, or name a `test`.", call. = FALSE)
  table <- data.frame(logLik = rows$logLik, Df = c(NA, diff(rows$parameters)))
  gain <- c(NA, -diff(rows$misfit))
  if (has_deviance(largest) && largest$dispersion != 1) {
    table$F <- gain / table$Df / largest$dispersion
    table$`Pr(>F)` <- stats::pf(table$F, table$Df, largest$df.residual, lower.tail = FALSE)
  } else {
    table$Chisq <- gain
    table$`Pr(>Chisq)` <- stats::pchisq(gain, table$Df, lower.tail = FALSE)
  }
  table
}

wald_tests <- function(object) {
  if (is.null(object$answer[["terms"]])) stop(unsupported_by_fit("tests of terms, because it"))
  table <- test_table(object$answer$terms, "Wald tests of each term, given all others")
  untested <- rownames(table)[is.na(table$Df)]
  if (length(untested) == 0) return(table)

  reason <- if (isTRUE(object$penalized)) {
    "A ridge fit has no tests of terms, because the penalty biases the estimates. To test them, fit without `ridge`."
  } else {
    paste0("There is no test of ", printable(toString(untested)), ", because some of their standard errors are withheld or their coefficients are perfectly correlated.")
  }
  warning(caution(reason, "study.no_tests"))
  attr(table, "heading") <- c(attr(table, "heading"), paste0(reason, "\n"))
  table
}

# terms: rows with a `term` and perhaps a `test`.
test_table <- function(terms, heading) {
  tests <- lapply(terms, `[[`, "test")
  isF <- any(vapply(tests, function(test) length(test$degreesOfFreedom) == 2, NA))
  degrees <- vapply(tests, function(test) as.numeric(test$degreesOfFreedom %||% NA)[1], 0)
  table <- cbind(Df = degrees, frame_of(tests, numbers = c(statistic = "statistic", p = "pValue")))
  dimnames(table) <- list(vapply(terms, `[[`, "", "term"), c("Df", if (isF) c("F", "Pr(>F)") else c("Chisq", "Pr(>Chisq)")))
  as_anova(table, paste0(heading, "\n"))
}
