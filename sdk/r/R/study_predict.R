#' Predict from a study's fit, and test its terms
#'
#' Both work in this session, from the coefficients and their covariance. Nothing is sent or spent.
#'
#' @param object A [fit][study_fit].
#' @param newdata A data frame with the formula's columns. For `site()`, its column `site` names the organization. It is
#'   required, because the study's records stay at their organizations.
#' @param type `"link"`, the default, or `"response"`. For a Cox model, `"lp"` and `"risk"` mean the same.
#' @param se.fit Whether to add standard errors.
#' @param reference One row like those of `newdata`. Predictions are then differences from it, or ratios to it. Without it,
#'   a Cox model compares with a row whose terms are all 0, as `predict.coxph(reference = "zero")` does.
#' @param ... For `anova`, larger fits of the same records, each of which contains the one before.
#' @return `predict` returns a vector, or with `se.fit` a list of `fit` and `se.fit`. Random intercepts count as 0.
#'
#'   `anova` of one fit has a Wald test of each term, given all others, like `car::Anova(type = 3)`. Of several fits, it has
#'   likelihood ratio tests, or F tests for least squares. It warns if a term has no test, as in a ridge fit.
#' @name study_predict
#' @importFrom stats anova predict
NULL

# A formula never reaches eval(): the answer names these functions, and no others are looked up.
FORMULA_FUNCTIONS <- c(
  "+", "-", "*", "/", "^", "==", "!=", "<", "<=", ">", ">=", "&", "|", "log", "log2", "log10", "log1p", "sqrt", "exp", "abs"
)

#' @rdname study_predict
#' @export
predict.althing_fit <- function(object, newdata, type = c("link", "response", "lp", "risk"), se.fit = FALSE,
                                reference = NULL, ...) {
  chkDots(...)
  if (missing(newdata)) stop("`newdata` is required: the study's records stay at their organizations.", call. = FALSE)
  predictor <- object$answer[["predictor"]]
  if (is.null(predictor)) stop(unsupported_by_fit("predictions, because it has strata(site()) or"))
  isLink <- match.arg(type) %in% c("link", "lp") || is.null(object[["ratio"]])

  rows <- model_rows(predictor, with_named_sites(newdata, object$site_names))
  if (!is.null(reference)) {
    base <- model_rows(predictor, with_named_sites(reference, object$site_names))
    if (nrow(base) != 1) stop("`reference` must have one row.", call. = FALSE)
    rows <- sweep(rows, 2, base[1, ])
  }

  x <- rows[, -1, drop = FALSE]
  link <- rows[, 1] + drop(x %*% plain_terms(object$coefficients))
  isProbability <- !isLink && object$ratio == "odds" && is.null(reference)
  fit <- if (isLink) link else if (isProbability) stats::plogis(link) else exp(link)
  slope <- if (isLink) 1 else if (isProbability) stats::dlogis(link) else fit
  if (se.fit) list(fit = fit, se.fit = slope * sqrt(rowSums((x %*% object$vcov) * x))) else fit
}

# Replaces the peer ids in the column of sites, as in the fit's levels.
with_named_sites <- function(data, sites) {
  data <- as.data.frame(data)
  for (name in intersect(c("site", "site()"), names(data))) {
    data[[name]] <- named_sites(if (is.factor(data[[name]])) as.character(data[[name]]) else data[[name]], sites)
  }
  data
}

unsupported_by_fit <- function(lack) {
  refusal(paste("This fit has no", lack, "ran with a build without the capability `revised-studies`."), "study.unsupported")
}

# A matrix of the offset, and then a column for each coefficient.
model_rows <- function(predictor, data) {
  expressions <- c(list(predictor[["offset"]] %||% 0), as.list(unclass(predictor$columns)))
  values <- lapply(expressions, function(one) rep_len(as.numeric(value_of(one, data)), nrow(data)))
  matrix(unlist(values), nrow(data), length(values), dimnames = list(rownames(data), NULL))
}

# expression: an Expression of src/techniques/study/contract/modelTerms.ts.
value_of <- function(expression, data) {
  if (is.numeric(expression)) return(expression)
  if (!is.null(expression[["column"]])) return(column_values(data, expression$column, expression[["levels"]]))
  if (!is.null(expression[["spline"]])) {
    return(stats::splinefun(expression$knots, expression$values, "natural")(value_of(expression$spline, data)))
  }
  operands <- lapply(as.list(unclass(expression$of)), value_of, data)
  if (expression$call == "%in%") return(operands[[1]] %in% unlist(operands[-1]))
  do.call(get(match.arg(expression$call, FORMULA_FUNCTIONS), baseenv()), operands)
}

# Numbers, days since 1970, or positions among `levels` from 0.
column_values <- function(data, name, levels) {
  if (name == "site()" && !name %in% names(data)) name <- "site"
  values <- data[[name]]
  if (is.null(values)) stop("`newdata` has no column \"", printable(name), "\".", call. = FALSE)
  if (is_duration(values)) {
    stop(
      "\"", printable(name), "\" holds durations. Pass numbers in the unit of the dataset's schema, such as ",
      "as.numeric(x, units = \"days\").", call. = FALSE
    )
  }
  if (is.null(levels)) {
    if (is.numeric(values) || is.logical(values) || inherits(values, "Date")) return(as.numeric(values))
    stop("\"", printable(name), "\" must hold numbers or dates.", call. = FALSE)
  }

  positions <- match(as.character(values), levels) - 1
  if (identical(as.character(levels), c("no", "yes"))) positions[values %in% 0:1] <- (values %in% 1)[values %in% 0:1]
  if (!anyNA(positions[!is.na(values)])) return(positions)
  stop("\"", printable(name), "\" has a level that the fit lacks. It has ", printable(toString(levels)), ".", call. = FALSE)
}

#' @rdname study_predict
#' @export
anova.althing_fit <- function(object, ...) {
  others <- Filter(function(one) inherits(one, "althing_fit"), list(...))
  if (length(others) < ...length()) stop("anova() of a study's fits takes only other fits.", call. = FALSE)
  if (length(others) > 0) return(compared_fits(c(list(object), others)))
  if (is.null(object$answer[["terms"]])) stop(unsupported_by_fit("tests of terms, because it"))
  table <- test_table(object$answer$terms, "Wald tests of each term, given all others")
  untested <- rownames(table)[is.na(table$Df)]
  if (length(untested) == 0) return(table)

  reason <- if (isTRUE(object$penalized)) {
    "A ridge fit has no tests of terms, because the penalty biases the estimates. To test them, fit without `ridge`."
  } else {
    paste0("There is no test of ", printable(toString(untested)), ", because the coefficients' covariance is withheld or singular.")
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
  structure(table, heading = paste0(heading, "\n"), class = c("anova", "data.frame"))
}

compared_fits <- function(fits) {
  likelihoods <- lapply(fits, logLik)
  facts <- lapply(fits, function(fit) fit[intersect(c("kind", "family", "method", "records", "events", "sample"), names(fit))])
  parameters <- vapply(likelihoods, attr, 0, "df")
  if (length(unique(facts)) > 1 || any(diff(parameters) <= 0) || any(vapply(fits, `[[`, "", "errors") != "model")) {
    stop("The fits must have the same outcome, records, strata and model-based errors, with the smallest first.", call. = FALSE)
  }

  random <- fits[[1]]$answer[["randomIntercepts"]]
  if (identical(random$method, "reml")) stop("Restricted likelihoods do not compare. Fit with reml = FALSE.", call. = FALSE)

  table <- data.frame(logLik = vapply(likelihoods, as.numeric, 0), Df = c(NA, diff(parameters)))
  largest <- fits[[length(fits)]]
  if (identical(largest$family, "gaussian") && is.null(random)) {
    table$F <- c(NA, -diff(vapply(fits, `[[`, 0, "deviance"))) / table$Df / largest$dispersion
    table$`Pr(>F)` <- stats::pf(table$F, table$Df, largest$df, lower.tail = FALSE)
  } else {
    table$Chisq <- c(NA, 2 * diff(table$logLik))
    table$`Pr(>Chisq)` <- stats::pchisq(table$Chisq, table$Df, lower.tail = FALSE)
  }
  heading <- paste0("Model ", seq_along(fits), ": ", printable(vapply(fits, `[[`, "", "formula")))
  structure(table, heading = heading, class = c("anova", "data.frame"))
}
