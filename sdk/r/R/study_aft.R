#' Fit a parametric survival model on the records of all organizations
#'
#' `study_survreg` fits the accelerated failure time model of `survival::survreg` to right-censored times. `aft_analysis`
#' describes the same analysis for [althing_study()]. The model is exact, and has no differentially private form.
#'
#' The result is a [fit][study_fit], with the scale in `scale`. As for `survreg`, `vcov` and `tidy` include `Log(scale)`,
#' and `coef` and `confint` do not. The exponential of a coefficient is a time ratio.
#'
#' @inheritParams study_glm
#' @param formula A formula such as `Surv(months, died) ~ arm + age`, or its text.
#' @param dist `"weibull"`, `"exponential"`, `"lognormal"` or `"loglogistic"`.
#' @param ... `where` and the other arguments of [althing_study()], or further keys of the [analysis][study_analyses].
#' @param object A fit of `study_survreg`.
#' @param newdata A data frame with the formula's columns. For `site()`, its column `site` names the organization.
#' @param type `"lp"`, `"link"` or `"linear"` for the linear predictor, and `"response"` for its exponential. `"quantile"`
#'   gives the time by which the share `p` has had an event, and `"uquantile"` its logarithm.
#' @param se.fit Whether to add standard errors.
#' @param p The shares for the quantiles. Use 0.5 for the median time.
#' @examples
#' \dontrun{
#' fit <- study_survreg(node, Surv(months, died) ~ arm + age, "trial", dist = "weibull")
#' exp(cbind(coef(fit), confint(fit)))
#' predict(fit, data.frame(arm = "active", age = 60), type = "quantile", p = 0.5)
#' }
#' @export
study_survreg <- function(node, formula, data, dist = "weibull", weights = NULL, errors = NULL, reference = NULL,
                          horizon = NULL, ...) {
  single_result(node, aft_analysis(formula, dist, weights, errors, reference, horizon), data, ...)
}

#' @rdname study_survreg
#' @export
aft_analysis <- function(formula, dist = "weibull", weights = NULL, errors = NULL, reference = NULL, horizon = NULL, ...) {
  keys <- analysis_keys(
    kind = "aft", formula = formula_text(formula), weights = weights_name(weights), errors = errors,
    reference = reference_levels(reference), horizon = horizon, ...
  )
  # `...` may have the job file's name for `dist`.
  keys$distribution <- keys[["distribution"]] %||% dist
  keys
}

# The quantile functions of (log time - linear predictor) / scale.
ERROR_QUANTILES <- list(
  weibull = function(p) log(-log1p(-p)), exponential = function(p) log(-log1p(-p)), lognormal = stats::qnorm, loglogistic = stats::qlogis
)

#' @export
complete_fit.althing_aft_fit <- function(fit) {
  fit[c("scale", "dist")] <- fit$answer[c("scale", "distribution")]
  # An exponential model is a Weibull model whose scale is 1, so their likelihoods compare.
  fit$sample <- c(fit$sample, sub("exponential", "weibull", fit$dist))
  fit
}

is_slope <- function(fit) seq_along(fit$coefficients) <= length(fit$answer$predictor$columns)

# Returns a plain fit with the coefficients of the linear predictor.
without_scale <- function(fit) select_equation(fit, which(is_slope(fit)), names(fit$coefficients)[is_slope(fit)])

#' @export
coef.althing_aft_fit <- function(object, ...) object$coefficients[is_slope(object)]

#' @export
confint.althing_aft_fit <- function(object, parm, level = 0.95, ...) {
  confint.althing_fit(object, if (missing(parm)) is_slope(object) else parm, level)
}

#' @export
summary.althing_aft_fit <- function(object, ...) {
  parts <- NextMethod()
  parts$ratios <- parts$ratios[is_slope(object), , drop = FALSE]
  parts$table <- parts$coefficients
  parts$scale <- object$scale
  parts
}

#' @export
update.althing_aft_fit <- function(object, formula., ..., dist = NULL) {
  if (!is.null(dist)) object$request$analyses[[object$index]]$distribution <- dist
  update.althing_fit(object, formula., ...)
}

#' @rdname study_survreg
#' @export
predict.althing_aft_fit <- function(object, newdata, type = c("response", "link", "lp", "linear", "quantile", "uquantile"),
                                    se.fit = FALSE, p = c(0.1, 0.9), ...) {
  chkDots(...)
  type <- match.arg(type)
  if (missing(newdata)) stop("`newdata` is required: the study's records stay at their organizations.", call. = FALSE)
  if (!is.numeric(p) || !isTRUE(all(p > 0 & p < 1))) stop("`p` must be between 0 and 1.", call. = FALSE)

  x <- predictor_rows(object, newdata)[, -1, drop = FALSE]
  shifts <- if (endsWith(type, "quantile")) object$scale * ERROR_QUANTILES[[object$dist]](p) else 0
  fit <- outer(drop(x %*% plain_terms(coef(object))), shifts, `+`)
  errors <- fit
  for (at in seq_along(shifts)) {
    # A shift is also its own derivative by the logarithm of the scale.
    gradient <- cbind(x, rep(shifts[at], nrow(x)))[, seq_along(object$coefficients), drop = FALSE]
    errors[, at] <- sqrt(rowSums((gradient %*% plain_terms(object$vcov)) * gradient))
  }

  if (type %in% c("response", "quantile")) {
    fit <- exp(fit)
    errors <- errors * fit
  }
  if (se.fit) list(fit = drop(fit), se.fit = drop(errors)) else drop(fit)
}

#' @export
plot.althing_aft_fit <- function(x, term = NULL, ...) plot(without_scale(x), term, ...)

#' @exportS3Method car::vif
vif.althing_aft_fit <- function(mod, ...) car::vif(without_scale(mod), ...)

#' @exportS3Method emmeans::emm_basis
emm_basis.althing_aft_fit <- function(object, ...) emm_basis.althing_fit(without_scale(object), ...)
