#' Fit an ordinal or a multinomial model on the records of all organizations
#'
#' `study_polr` fits the proportional odds model of `MASS::polr`, and `study_multinom` the multinomial logistic model of
#' `nnet::multinom`. `ordinal_analysis` and `multinomial_analysis` describe the same analyses for [althing_study()].
#' Both models are exact, and have no differentially private form.
#'
#' The results are [fits][study_fit]. `coef`, `vcov`, `confint` and `tidy` have the shapes that they have for those two
#' functions, but all intervals are Wald intervals. An ordinal fit has its thresholds in `zeta`, and the score tests of
#' proportional odds in `proportional_odds`, unless its errors are robust.
#'
#' @inheritParams study_glm
#' @param formula A formula, or its text. The outcome has three or more levels.
#' @param order The outcome's levels, from the lowest to the highest. It is required if the outcome is a category. By
#'   default, a number's levels are in ascending order.
#' @param reference Reference levels by column, such as `c(stage = "II")`. For a multinomial model, it may name the outcome.
#' @param ... `where` and the other arguments of [althing_study()], or further keys of the [analysis][study_analyses],
#'   such as `proportional_odds_test = FALSE`.
#' @param object,x A fit of `study_polr` or `study_multinom`.
#' @param newdata A data frame with the formula's columns. For `site()`, its column `site` names the organization.
#' @param type `"class"` for the most likely level, `"probs"` for a matrix with a column for each level, or `"link"` for
#'   the linear predictor. A multinomial model has one for each level after the reference.
#' @param term The variable of a spline, whose curve is then plotted.
#' @param outcome The level to plot against the reference. The default is the first after it.
#' @examples
#' \dontrun{
#' fit <- study_polr(node, pain ~ arm + age, "trial", order = c("none", "mild", "severe"))
#' exp(cbind(coef(fit), confint(fit)))
#' predict(fit, data.frame(arm = "active", age = 60), type = "probs")
#' study_multinom(node, discharge ~ arm + age, "trial", reference = c(discharge = "home"))
#' }
#' @export
study_polr <- function(node, formula, data, order = NULL, weights = NULL, errors = NULL, reference = NULL, ...) {
  single_result(node, ordinal_analysis(formula, order, weights, errors, reference), data, ...)
}

#' @rdname study_polr
#' @export
study_multinom <- function(node, formula, data, weights = NULL, errors = NULL, reference = NULL, ...) {
  single_result(node, multinomial_analysis(formula, weights, errors, reference), data, ...)
}

#' @rdname study_polr
#' @export
ordinal_analysis <- function(formula, order = NULL, weights = NULL, errors = NULL, reference = NULL, ...) {
  if (is.factor(order)) order <- as.character(order)
  keys <- multinomial_analysis(formula, weights, errors, reference, order = if (!is.null(order)) as.list(unname(order)), ...)
  replace(keys, "kind", "ordinal")
}

#' @rdname study_polr
#' @export
multinomial_analysis <- function(formula, weights = NULL, errors = NULL, reference = NULL, ...) {
  analysis_keys(
    kind = "multinomial", formula = formula_text(formula), weights = weights_name(weights), errors = errors,
    reference = reference_levels(reference), ...
  )
}

# `coefficients` has every parameter, in the order of vcov(), because the methods of all fits rely on that.

#' @export
complete_fit.althing_ordinal_fit <- function(fit) {
  fit$lev <- as.character(unlist(fit$answer[["levels"]]))
  fit$zeta <- plain_terms(fit$coefficients)[is_threshold(fit)]
  fit$title <- paste0("Proportional odds regression (", paste(fit$lev, collapse = " < "), ")")
  # Likelihoods compare only if the levels have the same order.
  fit$sample <- c(fit$sample, list(fit$lev))

  tests <- fit$answer[["proportionalOdds"]]
  if (is.null(tests)) return(fit)
  terms <- c(unclass(tests$terms), list(list(term = "GLOBAL", test = tests[["global"]])))
  fit$proportional_odds <- test_table(terms, "Score tests of proportional odds")
  fit
}

#' @export
complete_fit.althing_multinomial_fit <- function(fit) {
  fit$lev <- as.character(unlist(fit$answer[["levels"]]))
  fit$title <- paste0("Multinomial logistic regression (against ", fit$lev[1], ")")
  fit$df.residual <- NULL
  fit
}

is_threshold <- function(fit) seq_along(fit$coefficients) > length(fit$answer$predictor$columns)

# The names of one level's coefficients, without the level.
equation_terms <- function(fit) {
  substring(names(fit$coefficients)[seq_along(fit$answer$predictor$columns)], nchar(fit$lev[2]) + 2)
}

#' @export
coef.althing_ordinal_fit <- function(object, ...) object$coefficients[!is_threshold(object)]

#' @export
coef.althing_multinomial_fit <- function(object, ...) {
  names <- list(object$lev[-1], equation_terms(object))
  by_site(matrix(plain_terms(object$coefficients), length(names[[1]]), byrow = TRUE, dimnames = names), object$site_names)
}

#' @export
confint.althing_ordinal_fit <- function(object, parm, level = 0.95, ...) {
  confint.althing_fit(object, if (missing(parm)) !is_threshold(object) else parm, level)
}

#' @export
confint.althing_multinomial_fit <- function(object, parm, level = 0.95, ...) {
  ends <- plain_terms(confint.althing_fit(object, level = level))
  names <- list(equation_terms(object), object$lev[-1], colnames(ends))
  ends <- aperm(array(ends, lengths(names), names), c(1, 3, 2))
  if (missing(parm)) ends else ends[named_sites(parm, object$site_names), , , drop = FALSE]
}

#' @exportS3Method generics::tidy
tidy.althing_ordinal_fit <- function(x, ...) {
  cbind(tidy.althing_fit(x, ...), coef.type = ifelse(is_threshold(x), "scale", "coefficient"))
}

#' @exportS3Method generics::tidy
tidy.althing_multinomial_fit <- function(x, ...) {
  terms <- equation_terms(x)
  cbind(y.level = rep(x$lev[-1], each = length(terms)), term = terms, tidy.althing_fit(x, ...)[-1])
}

# A summary prints all of the node's tables but the first, which repeats its coefficients.

#' @export
summary.althing_ordinal_fit <- function(object, ...) {
  parts <- NextMethod()
  hasSlopes <- !all(is_threshold(object))
  parts["ratios"] <- list(if (hasSlopes) parts$ratios[!is_threshold(object), , drop = FALSE])
  if (hasSlopes) parts$fit$tables <- object$tables[-1]
  parts
}

#' @export
summary.althing_multinomial_fit <- function(object, ...) {
  parts <- NextMethod()
  parts$fit$tables <- object$tables[-seq_len(length(object$lev) - 2)]
  parts
}

#' @rdname study_polr
#' @export
predict.althing_ordinal_fit <- function(object, newdata, type = c("class", "probs", "link"), ...) {
  chkDots(...)
  x <- categorical_rows(object, newdata)
  link <- stats::setNames(c(x %*% plain_terms(object$coefficients)[!is_threshold(object)]), rownames(x))
  if (match.arg(type) == "link") return(link)

  # This form of the difference of two logistic functions keeps the digits of a small probability.
  ends <- c(-Inf, object$zeta, Inf)
  shares <- vapply(seq_along(object$lev), function(level) {
    stats::plogis(ends[level + 1] - link) * stats::plogis(link - ends[level]) * -expm1(ends[level] - ends[level + 1])
  }, link)
  as_prediction(shares, x, object, match.arg(type))
}

#' @rdname study_polr
#' @export
predict.althing_multinomial_fit <- function(object, newdata, type = c("class", "probs", "link"), ...) {
  chkDots(...)
  x <- categorical_rows(object, newdata)
  link <- x %*% t(plain_terms(coef(object)))
  if (match.arg(type) == "link") return(link)

  logits <- cbind(numeric(nrow(x)), link)
  odds <- exp(logits - apply(logits, 1, max))
  as_prediction(odds / rowSums(odds), x, object, match.arg(type))
}

categorical_rows <- function(fit, newdata) {
  if (missing(newdata)) stop("`newdata` is required: the study's records stay at their organizations.", call. = FALSE)
  model_rows(fit$answer$predictor, with_fit_levels(newdata, fit))[, -1, drop = FALSE]
}

as_prediction <- function(shares, x, fit, type) {
  shares <- matrix(shares, nrow(x), length(fit$lev), dimnames = list(rownames(x), fit$lev))
  if (type == "probs") shares else factor(fit$lev[max.col(shares, "first")], fit$lev)
}

#' @export
plot.althing_ordinal_fit <- function(x, term = NULL, ...) {
  slopes <- which(!is_threshold(x))
  plot(select_equation(x, slopes, names(x$coefficients)[slopes]), term, ...)
}

#' @rdname study_polr
#' @export
plot.althing_multinomial_fit <- function(x, term = NULL, outcome = x$lev[2], ...) {
  index <- match(outcome, x$lev[-1])
  if (length(index) != 1 || is.na(index)) stop("`outcome` must be one of ", printable(toString(x$lev[-1])), ".", call. = FALSE)
  terms <- equation_terms(x)
  own <- select_equation(x, (index - 1) * length(terms) + seq_along(terms), terms)
  own$tables <- x$tables[index]
  own$answer$splines <- lapply(x$answer[["splines"]], function(one) c(one, one$byLevel[[index]]["curve"]))

  title <- paste(level_labels(x, x$answer$outcome, x$lev[c(index + 1, 1)]), collapse = " versus ")
  do.call(plot, c(list(own, term), utils::modifyList(list(main = title), list(...))))
}

# Returns a plain fit with the coefficients at these positions, under the names in `terms`.
select_equation <- function(fit, positions, terms) {
  fit$coefficients <- stats::setNames(plain_terms(fit$coefficients)[positions], terms)
  fit$vcov <- matrix(plain_terms(fit$vcov)[positions, positions], length(terms), dimnames = list(terms, terms))
  fit$answer$coefficients <- lapply(terms, function(term) list(term = term))
  structure(fit, class = class(fit)[-1])
}
