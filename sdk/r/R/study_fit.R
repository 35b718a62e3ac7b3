#' Coefficients, intervals and measures of a study's fit
#'
#' A GLM, a Cox model and a propensity model answer [print()], [summary()], [coef()], [vcov()], [confint()], [nobs()],
#' [logLik()], [AIC()] and [as.data.frame()], and `tidy()` and `glance()` of the packages broom and generics. They also
#' answer [predict()][study_predict], [anova() and drop1()][study_anova], [update()][study_refit], [terms() and its
#' relatives][study_model], and [plot()][study_plots]. For other results, see [study_tables].
#'
#' Intervals are Wald intervals, unlike the profile intervals of `confint()` on a `glm`. They use Student's t where the
#' node's p-values do. In a private fit they include the noise, and a value that the data cannot support is `NA`:
#' `withheld` says why. A private survival fit is piecewise exponential.
#'
#' @param object,x From [study_glm()] or [study_coxph()], or an element of [althing_study()].
#' @param parm The names or positions of coefficients. The default is all. Here and in subscripts, a coefficient of `site()`
#'   may be named with the organization or with its peer id.
#' @param level,conf.level The confidence level.
#' @param conf.int Whether to add `conf.low` and `conf.high`.
#' @param exponentiate Whether estimates and intervals are odds, rate or hazard ratios. As in broom, `std.error` stays on
#'   the log scale.
#' @param ... Not used.
#' @return `tidy` has a row for each term, and `as.data.frame` adds the intervals and `withheld`. `glance` has one row, with
#'   `NA` for what the node does not report. `logLik` and `AIC` are errors of class `study.no_likelihood` for a fit that
#'   has none, such as a private fit. As in the package survival, `nobs` of a Cox model is the number of events. If the
#'   node gives a range for that count, `nobs` is its middle, and `df.residual` and `BIC` are approximate too.
#'
#'   A GLM and its summary have `df.residual`. For counts, an exact study also gives them `pearson`, a list with Pearson's
#'   `dispersion` and `statistic`. If the dispersion is clearly above 1, the fit warns; then use `errors = "robust"`.
#'
#'   A propensity model also has the data frames `balance` and `groups`. A Cox model with `proportional_hazards_test` has
#'   `proportional_hazards`, the table of `cox.zph`.
#' @name study_fit
#' @importFrom stats coef confint logLik nobs vcov
NULL

FIT_TITLES <- c(
  gaussian = "Linear regression", binomial = "Logistic regression", poisson = "Poisson regression",
  quasibinomial = "Quasi-binomial regression", quasipoisson = "Quasi-Poisson regression", gamma = "Gamma regression",
  negative_binomial = "Negative binomial regression", propensity = "Propensity model", stratified = "Cox model, stratified by organization",
  common_baseline = "Cox model with a common baseline", piecewise_exponential = "Piecewise exponential model"
)

study_fit_of <- function(answer, spec, sites, shown = answer) {
  rows <- frame_of(answer$coefficients, c(term = "term", withheld = "withheld"), c(estimate = "estimate", df = "degreesOfFreedom"))
  covariance <- unlist(lapply(answer$covariance, function(row) lapply(row, `%||%`, NA_real_)))
  fit <- list(
    coefficients = by_site(stats::setNames(rows$estimate, rows$term), sites),
    vcov = by_site(matrix(as.numeric(covariance), nrow(rows), byrow = TRUE, dimnames = list(rows$term, rows$term)), sites),
    withheld = by_site(stats::setNames(rows$withheld, rows$term), sites),
    # Of Student's t, which at infinity is the normal distribution. After imputation, each coefficient has its own.
    df = if (anyNA(rows$df)) answer[["degreesOfFreedom"]] %||% Inf else rows$df,
    references = frame_of(answer$references, c(column = "column", level = "level")),
    penalized = isTRUE(spec[["ridge"]] > 0),
    # Likelihoods compare only among fits that agree in this.
    sample = c(
      spec[intersect(c("cohort", "where", "onePerPerson", "weights", "horizon", "step"), names(spec))],
      sub(" *~.*", "", answer$formula), regmatches(answer$formula, gregexpr("strata\\([^)]*\\)", answer$formula)),
      mixed_method(answer), answer[["bounds"]][["sample"]]
    )
  )
  tests <- answer[["proportionalHazards"]]
  if (!is.null(tests)) {
    terms <- c(unclass(tests$terms), list(list(term = "GLOBAL", test = tests[["global"]])))
    fit$proportional_hazards <- test_table(terms, paste0("Tests of proportional hazards, with the transform ", tests$transform))
  }
  if (answer$kind == "propensity") {
    fit$balance <- frame_of(answer$balance, c(term = "term"), c(before = "before", after = "after"))
    fit$groups <- frame_of(shown$groups, c(group = "group"), c(records = "records", effective = "effectiveRecords"))
  }
  copied <- c(
    "formula", "family", "method", "errors", "ratio", "estimand", "events", "concordance", "tests", "dispersion", "deviance",
    "nullDeviance", "logLikelihood", "pearson"
  )
  fit$df.residual <- count_residual_degrees(answer, fit$penalized)
  if (!is.null(answer[["theta"]])) {
    fit[c("theta", "SE.theta")] <- list(answer$theta[["estimate"]] %||% Inf, number_in(answer$theta, "standardError"))
  }
  fit$working_correlation <- answer[["workingCorrelation"]]
  fit$parameters <- count_parameters(answer)
  # The node leaves out this total, which would give the exact size. The approximate one serves to compare fits.
  if (has_bounded_size(answer) && identical(answer[["family"]], "gaussian") && is.null(mixed_method(answer)) && !is.null(fit$df.residual)) {
    fit$deviance <- answer[["dispersion"]] * fit$df.residual
  }
  c(fit, comparison_frames(shown), answer[intersect(copied, names(answer))])
}

# Whether a range stands for the number of records, of which `records` is the middle.
has_bounded_size <- function(answer) !is.null(answer[["bounds"]][["size"]])

# Every answer with a formula, coefficients and a covariance becomes a fit of the classes althing_KIND_fit and althing_fit.
# A kind's method adds fields of its own, or corrects `title`, `parameters` and `df.residual`.
complete_fit <- function(fit) UseMethod("complete_fit")

#' @export
complete_fit.default <- function(fit) fit

# A Cox model's is the logarithm, as its hazard ratios are.
fit_link <- function(fit) fit$answer[["link"]] %||% switch(fit[["ratio"]] %||% "none", none = "identity", odds = "logit", "log")

# The organizations or clusters that are strata, or NULL.
count_strata <- function(answer) answer[["siteStrata"]] %||% answer[["clusterStrata"]][["clusters"]]

# The degrees of freedom of the log likelihood.
count_parameters <- function(answer) {
  intercepts <- count_strata(answer) %||% count_variances(answer)
  length(answer$coefficients) + isTRUE(answer[["family"]] %in% c("gaussian", "gamma", "negative_binomial")) + if (answer$kind == "cox") 0 else intercepts
}

# As in glm() and lme4. NULL for a Cox model, and for a ridge fit unless the node reports its effective degrees of freedom.
count_residual_degrees <- function(answer, penalized) {
  if (!is.null(answer[["pearson"]])) return(answer$pearson$degreesOfFreedom)
  if (answer$kind == "cox" || penalized) return(NULL)
  variances <- if (is.null(mixed_method(answer))) 0 else count_variances(answer) + identical(answer$family, "gaussian")
  strata <- count_strata(answer) %||% 0
  answer$records - length(answer$coefficients) - strata - variances
}

#' @rdname study_fit
#' @export
vcov.althing_fit <- function(object, ...) object$vcov

#' @rdname study_fit
#' @export
confint.althing_fit <- function(object, parm, level = 0.95, ...) {
  if (!is.numeric(level) || !isTRUE(level > 0 & level < 1)) stop("The confidence level must be between 0 and 1.", call. = FALSE)
  tails <- c(1 - level, 1 + level) / 2
  ends <- plain_terms(object$coefficients) + (sqrt(diag(plain_terms(object$vcov))) * stats::qt(tails[2], object$df)) %o% c(-1, 1)
  dimnames(ends) <- list(names(object$coefficients), paste(format(100 * tails, trim = TRUE, scientific = FALSE, digits = 3), "%"))
  ends <- by_site(ends, object$site_names)
  if (missing(parm)) ends else ends[parm, , drop = FALSE]
}

#' @rdname study_fit
#' @export
nobs.althing_fit <- function(object, ...) number_in(object, if (object$kind == "cox") "events" else "records")

#' @rdname study_fit
#' @export
logLik.althing_fit <- function(object, ...) {
  if (!has_likelihood(object)) {
    stop(refusal(
      "This fit has no log likelihood. Private fits, rounded fits, ridge fits, quasi-likelihood fits, estimating equations and GLMs with propensity weights have none. For Wald tests of its terms, use anova(fit).",
      "study.no_likelihood"
    ))
  }
  # A fit that an earlier version saved has no `parameters`.
  parameters <- object[["parameters"]] %||% count_parameters(object$answer)
  structure(object$logLikelihood, df = parameters, nobs = nobs(object), class = "logLik")
}

# With a penalty, the number of coefficients is not the degrees of freedom that AIC() needs.
has_likelihood <- function(fit) !is.null(fit$logLikelihood) && !fit$penalized

#' @rdname study_fit
#' @exportS3Method generics::tidy
tidy.althing_fit <- function(x, conf.int = FALSE, conf.level = 0.95, exponentiate = FALSE, ...) {
  table <- unname(wald_table(x$coefficients, x$vcov, x$df))
  scale <- if (exponentiate) exp else identity
  rows <- data.frame(
    term = names(x$coefficients), estimate = scale(table[, 1]), std.error = table[, 2], statistic = table[, 3],
    p.value = table[, 4]
  )
  if (conf.int) rows[c("conf.low", "conf.high")] <- as.data.frame(scale(plain_terms(confint.althing_fit(x, level = conf.level))))
  rows
}

#' @rdname study_fit
#' @exportS3Method generics::glance
glance.althing_fit <- function(x, ...) {
  measures <- if (x$kind == "cox") {
    c(n = "records", nevent = "events", concordance = "concordance")
  } else {
    c(null.deviance = "nullDeviance", deviance = "deviance", dispersion = "dispersion")
  }
  criterion <- function(of) if (has_likelihood(x)) as.numeric(of(logLik(x))) else NA_real_
  # The difference of BIC and AIC gives this count.
  size <- shown_count(x, if (x$kind == "cox") "events" else "records")
  cbind(
    frame_of(list(x[["shown"]] %||% x), numbers = measures),
    logLik = criterion(identity), AIC = criterion(stats::AIC), BIC = if (is.na(size)) NA_real_ else criterion(stats::BIC), nobs = size,
    dropped = shown_count(x, "dropped"), epsilon = number_in(x$promise, "epsilon")
  )
}

#' @rdname study_fit
#' @export
as.data.frame.althing_fit <- function(x, ..., conf.level = 0.95, exponentiate = FALSE) {
  cbind(tidy.althing_fit(x, TRUE, conf.level, exponentiate), withheld = unname(x$withheld))
}

#' @rdname study_fit
#' @export
summary.althing_fit <- function(object, conf.level = 0.95, ...) {
  ratios <- if (!is.null(object$ratio)) exp(cbind(object$coefficients, confint.althing_fit(object, level = conf.level)))
  if (!is.null(ratios)) colnames(ratios)[1] <- paste(object$ratio, "ratio")
  table <- by_site(wald_table(object$coefficients, object$vcov, object$df), object$site_names)
  parts <- list(fit = object, coefficients = table, ratios = by_site(ratios, object$site_names))
  structure(c(parts, object[intersect(c("df.residual", "dispersion", "pearson"), names(object))]), class = "summary.althing_fit")
}

#' @export
print.althing_fit <- function(x, digits = max(3L, getOption("digits") - 3L), ...) {
  print_title(x)
  print(format(plain_terms(x$coefficients), digits = digits), quote = FALSE)
  print_footer(x, c(model_notes(x), withheld_notes(x)))
  invisible(x)
}

#' @export
print.summary.althing_fit <- function(x, digits = max(3L, getOption("digits") - 3L), ...) {
  fit <- x$fit
  print_title(fit)
  stats::printCoefmat(plain_terms(x$coefficients), digits = digits, ...)
  for (table in Filter(Negate(is.null), list(x$ratios, fit$balance, fit$groups))) {
    cat("\n")
    print(table, digits = digits)
  }
  # Like summary.coxph(), this omits the baseline, which misleads without its centering.
  others <- fit$tables[-1]
  if (fit$kind != "propensity") print_tables(others[names(others) != "Baseline hazard"])
  print_footer(fit, c(measure_notes(fit, digits), model_notes(fit), hidden_count_notes(fit), withheld_notes(fit)))
  invisible(x)
}

print_title <- function(fit) {
  known <- unname(FIT_TITLES[fit$family %||% fit$method %||% fit$kind])
  title <- fit[["title"]] %||% if (is.na(known)) fit$section$title %||% fit$kind else known
  cat(printable(title), ": ", printable(fit$formula), "\n\n", sep = "")
}

describe_integration <- function(fit) {
  random <- fit$answer[["randomIntercepts"]]
  if (is.null(random) || identical(fit$answer[["family"]], "gaussian")) return(toupper(random$method))
  if (is.null(random[["integration"]])) "ML, adaptive quadrature" else "ML, Laplace's approximation"
}

model_notes <- function(fit) {
  random <- fit$answer[["randomIntercepts"]]
  working <- fit[["working_correlation"]]
  knots <- function(one) toString(sort(c(unlist(one$knots), one$boundaryKnots)))
  c(
    describe_baseline(fit),
    vapply(fit$answer[["splines"]], function(one) paste0("Knots of ", one$term, ", with the boundary knots: ", knots(one), "."), ""),
    sprintf(
      "Random intercepts by %s (%s): %s clusters, standard deviation %.4g.", random[["column"]] %||% random[["cluster"]],
      describe_integration(fit), random$clusters, random$standardDeviation
    ),
    describe_components(fit$answer),
    sprintf(
      "Generalized estimating equations: %s working correlation %.4g, scale %.4g.", working$structure, working$estimate, working$scale
    ),
    sprintf("Pooled from %s imputed copies.", fit$answer[["imputation"]]$copies),
    if (identical(fit$family, "poisson") && !is.null(fit[["promise"]])) {
      "A private study does not measure the dispersion. The intervals assume that it is 1, and may be too narrow if the counts vary more. With noise, robust standard errors correct for that only in part."
    }
  )
}

has_common_baseline <- function(result) identical(result[["method"]], "common_baseline")

# How a Cox model differs from coxph() on the pooled records.
describe_baseline <- function(fit) {
  if (fit$kind != "cox") return(NULL)
  if (has_common_baseline(fit)) {
    spec <- if (!is.null(fit[["index"]])) unclass(fit$request$analyses)[[fit$index]]
    intervals <- fit$answer[["intervals"]]
    grid <- if (is.null(intervals)) "rounds the times up to multiples of `step`" else paste("groups the times into", intervals, "intervals")
    closer <- if (!is.null(intervals) && !isTRUE(spec[["revealTimes"]])) " reveal_times = TRUE is usually closer, but reveals every event's time."
    return(paste0("This fit is an approximation: it ", grid, ", so its estimates and tests differ from those of coxph() on the pooled records.", closer))
  }
  if (!identical(fit[["method"]], "stratified") || !is.null(fit$answer[["clusterStrata"]])) return(NULL)
  pooled <- if (grepl("site()", fit$formula, fixed = TRUE)) {
    # The formula asks for these strata, and so refuses a common baseline.
    NULL
  } else if (!is.null(fit$answer[["proportionalHazards"]])) {
    " To approximate the pooled model, pass baseline = \"common\" and remove proportional_hazards_test, which needs separate baselines. Adding reveal_times = TRUE is usually closer, but reveals every event's time."
  } else if (is.null(fit$answer[["competing"]])) {
    " To approximate the pooled model, pass baseline = \"common\". Adding reveal_times = TRUE is usually closer, but reveals every event's time."
  } else {
    " To approximate the pooled model, pass baseline = \"common\" and reveal_times = TRUE, which reveals every event's time."
  }
  paste0("The fit is stratified by organization: each has its own baseline hazard, so it differs from a pooled fit without strata(organization).", pooled)
}

# pearson: as the node's tables show it, so without its degrees of freedom if those would restate a hidden count.
describe_dispersion <- function(pearson, digits) {
  if (is.null(pearson[["dispersion"]])) return(NULL)
  degrees <- pearson[["degreesOfFreedom"]]
  paste0(
    "Pearson's dispersion is ", format(pearson[["dispersion"]], digits = digits),
    if (!is.null(degrees)) paste(" on", format(round(degrees, 1), scientific = FALSE), "residual degrees of freedom"), "."
  )
}

withheld_notes <- function(fit) {
  reasons <- fit$withheld[!is.na(fit$withheld)]
  sprintf("No interval for %s: %s", names(reasons), reasons)
}

measure_notes <- function(fit, digits) {
  shown <- fit[["shown"]] %||% fit
  measures <- unlist(list(
    events = shown$events, concordance = fit$concordance, `residual deviance` = shown$deviance, `null deviance` = shown$nullDeviance,
    dispersion = if (identical(fit$family, "gaussian")) fit$dispersion, theta = fit[["theta"]], scale = fit[["scale"]],
    AIC = if (has_likelihood(fit)) stats::AIC(fit)
  ))
  texts <- paste(names(measures), vapply(measures, format, "", digits = max(5L, digits + 1L)))
  clusters <- fit$answer[["errorClusters"]]
  by <- if (is.null(clusters)) "person" else paste0(sub("^site\\(\\)$", "organization", clusters$column), " (", clusters$clusters, " clusters)")
  errors <- c(model = "model-based", robust = "robust", clustered = paste("clustered by", by))[[fit$errors]]
  c(
    paste0(paste(c(paste("Standard errors are", errors), texts), collapse = "; "), "."),
    describe_dispersion(shown[["pearson"]], digits),
    if (nrow(fit$references) > 0) paste0("Reference levels: ", toString(paste(fit$references$column, "=", fit$references$level)), "."),
    vapply(fit$tests, test_text, "", digits)
  )
}
