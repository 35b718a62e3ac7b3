#' Absolute risks from a study
#'
#' `absolute_effects` lists what the nodes computed for `standardize` in a GLM or a Cox model, and for `times` and
#' `restricted_mean` in Kaplan-Meier curves. `predict_survival` and `predict(type = "survival")` compute a Cox model's
#' survival for new rows in this session, from the baseline hazard of all organizations together.
#'
#' Standard errors and intervals need the baseline's variance, which the nodes compute at the analysis's `times`. At other
#' times they are `NA`, and the estimates are less precise.
#'
#' @param x A [fit][study_fit], or Kaplan-Meier curves.
#' @param object A Cox model.
#' @param newdata A data frame with the columns of the terms and the strata. For `predict`, it also has the time.
#' @param times The times to predict at. The default is the analysis's.
#' @param conf.level The level of the intervals, which are on the scale of log survival, as in `survfit`.
#' @param type `"survival"`, `"expected"` for the cumulative hazard, or a type of [predict()][study_predict].
#' @param se.fit Whether to add standard errors.
#' @param ... For other types, as in [predict()][study_predict].
#' @return `absolute_effects` returns a data frame. Its `measure` is `estimate`, or a `difference` from or `ratio` to the
#'   group `reference`. The `std.error` of a ratio is that of its logarithm.
#'
#'   `predict_survival` returns a data frame with a line for each `row` and `time`.
#' @examples
#' \dontrun{
#' fit <- study_coxph(node, Surv(days, died) ~ arm + age, "trial", times = c(365, 1825), standardize = "arm")
#' absolute_effects(fit)
#' predict_survival(fit, data.frame(arm = c("control", "active"), age = 60))
#' absolute_effects(study_kaplan_meier(node, Surv(days, died) ~ arm, "trial", restricted_mean = 1825))
#' }
#' @export
absolute_effects <- function(x) {
  if (inherits(x, "althing_refused")) raise_refusal(x)
  answer <- if (inherits(x, "althing_analysis")) x$answer
  standardized <- answer[["standardized"]]
  rows <- rbind(
    comparison_rows(standardized[["quantity"]], standardized),
    comparison_rows("risk", list(contrasts = answer[["riskContrasts"]])),
    comparison_rows("restricted mean", answer[["restrictedMeans"]])
  )
  if (!is.null(rows)) return(rows)
  stop(
    "This result has no absolute effects. Fit a model with `standardize`, or curves with `times` or `restricted_mean`. ",
    "If you already asked for them, the result's warnings say why there are none.", call. = FALSE
  )
}

comparison_rows <- function(quantity, comparison) {
  rows <- c(lapply(comparison[["estimates"]], c, measure = "estimate"), unclass(comparison[["contrasts"]]))
  if (length(rows) == 0) return(NULL)
  numbers <- c(
    time = "time", estimate = "estimate", std.error = "standardError", conf.low = "lower", conf.high = "upper", p.value = "pValue"
  )
  cbind(quantity, frame_of(rows, c(measure = "measure", group = "group", reference = "reference"), numbers))
}

#' @rdname absolute_effects
#' @export
predict_survival <- function(object, newdata, times = NULL, conf.level = 0.95) {
  if (inherits(object, "althing_refused")) raise_refusal(object)
  if (!is.numeric(conf.level) || !isTRUE(conf.level > 0 & conf.level < 1)) {
    stop("The confidence level must be between 0 and 1.", call. = FALSE)
  }
  require_baseline(object)
  times <- times %||% unlist(object$answer[["times"]])
  if (length(times) == 0) stop("Pass `times` to say when to predict. To get confidence intervals too, pass `times` to study_coxph() instead.", call. = FALSE)

  newdata <- as.data.frame(newdata)
  row <- rep(seq_len(nrow(newdata)), each = length(times))
  time <- rep_len(times, length(row))
  hazard <- predict_hazards(object, newdata[row, , drop = FALSE], time, hasErrors = TRUE)
  reach <- stats::qnorm((1 + conf.level) / 2) * hazard$se.fit
  survival <- exp(-hazard$fit)
  data.frame(
    row, time, estimate = survival, std.error = survival * hazard$se.fit, conf.low = survival * exp(-reach),
    conf.high = pmin(1, survival * exp(reach)), row.names = NULL
  )
}

#' @rdname absolute_effects
#' @export
predict.althing_cox_fit <- function(object, newdata, type = "lp", se.fit = FALSE, ...) {
  if (!is.null(object$answer[["split"]])) {
    stop(refusal("With `split_at`, a row has a different risk score in each period, so the fit cannot make predictions.", "study.unsupported"))
  }
  if (missing(newdata) || !isTRUE(type %in% c("survival", "expected"))) return(NextMethod())
  chkDots(...)
  require_baseline(object)

  newdata <- as.data.frame(newdata)
  hazard <- predict_hazards(object, newdata, read_times(object, newdata), se.fit)
  fit <- stats::setNames(if (type == "survival") exp(-hazard$fit) else hazard$fit, rownames(newdata))
  if (se.fit) list(fit = fit, se.fit = hazard$se.fit * if (type == "survival") fit else 1) else fit
}

require_baseline <- function(fit) {
  if (!inherits(fit, "althing_cox_fit")) stop("Only a Cox model predicts survival.", call. = FALSE)
  strata <- fit$answer[["baselineHazard"]][["strata"]]
  if (length(strata) == 1 || (length(strata) > 1 && !is.null(strata[[1]][["conditions"]]))) return()
  stop(refusal(
    paste(
      "This fit cannot predict survival, because it has no baseline hazard. A baseline hazard requires a study of version 0.5.0 or later, a finite bound on",
      "the time, at most 125 strata (none in a private study), and neither `competing` nor `split_at`."
    ),
    "study.unsupported"
  ))
}

read_times <- function(fit, data) {
  response <- tryCatch(match.call(function(time, event) NULL, sides_of(fit$formula)$left), error = function(error) NULL)
  if (is.name(response$time)) return(column_values(data, as.character(response$time), NULL))
  stop("The time in the formula is an expression, so it cannot be read from `newdata`. Use predict_survival() with `times`.", call. = FALSE)
}

# Each row's cumulative hazard at its own time, with the standard error.
predict_hazards <- function(fit, data, times, hasErrors) {
  if (!is.numeric(times) || any(times < 0, na.rm = TRUE)) stop("Times must be numbers, 0 or more.", call. = FALSE)
  baseline <- fit$answer$baselineHazard
  rows <- predictor_rows(fit, data)
  x <- rows[, -1, drop = FALSE]
  risk <- unname(exp(rows[, 1] + drop(x %*% plain_terms(fit$coefficients)) - baseline$center))

  isPlaced <- logical(nrow(data))
  cumulative <- variance <- rep(NA_real_, nrow(data))
  for (stratum in baseline$strata) {
    isIn <- Reduce(`&`, lapply(stratum[["conditions"]], value_of, data), !is.na(times)) %in% TRUE
    isPlaced <- isPlaced | isIn
    if (length(stratum$times) == 0) next
    cumulative[isIn] <- stats::approx(c(0, unlist(stratum$times)), c(0, unlist(stratum$cumulative)), times[isIn], ties = max)$y
    for (known in stratum[["atTimes"]]) {
      own <- isIn & times == known$time
      away <- sweep(x[own, , drop = FALSE], 2, unlist(known$means))
      cumulative[own] <- known$cumulative
      variance[own] <- known$variance + known$cumulative^2 * rowSums((away %*% plain_terms(fit$vcov)) * away)
    }
  }

  if (anyNA(cumulative[isPlaced])) {
    warning(caution("Some predictions are NA, because their time is beyond the follow-up or their stratum has too few events.", "study.no_baseline"))
  }
  if (hasErrors && anyNA(variance[!is.na(cumulative * risk)])) {
    warning(caution("Some standard errors are NA. To get them, list their times in `times` when you fit an exact model.", "study.no_variance"))
  }
  list(fit = cumulative * risk, se.fit = sqrt(variance) * risk)
}

#' @export
complete_fit.althing_cox_fit <- function(fit) {
  if (!is.null(fit$answer[["competing"]])) fit$title <- paste0("Fine-Gray model", if (!has_common_baseline(fit)) ", stratified by organization")
  periods <- fit$answer[["split"]]
  if (!is.null(periods)) fit$equal_periods <- test_table(periods$terms, "Wald tests of equal hazard ratios in all periods")
  fit
}

# Gives these keys the shapes that they have in a job file. A data frame has a scenario in each row.
with_risk_keys <- function(keys) {
  as_plain <- function(value) if (is.factor(value)) as.character(value) else value
  if (is_one_sided(keys[["splitTerms"]])) keys$splitTerms <- labels(stats::terms(keys$splitTerms))
  for (key in intersect(c("competing", "splitAt", "splitTerms"), names(keys))) keys[[key]] <- as.list(unname(as_plain(keys[[key]])))

  stated <- keys[["standardize"]]
  if (is_one_sided(stated)) keys$standardize <- column_name(stated[[2]], "Write `standardize` with one column, as in ~ arm.")
  if (is.data.frame(stated)) stated <- lapply(seq_len(nrow(stated)), function(row) lapply(stated, `[`, row))
  if (!is.list(stated)) return(keys)
  if (!all(vapply(stated, function(one) length(one) == 0 || !is.null(names(one)), NA))) {
    stop(invalid("`standardize` must name a column, or be a data frame with a scenario in each row, such as data.frame(age = c(50, 70))."))
  }
  keys$standardize <- unname(lapply(stated, function(one) stats::setNames(lapply(one, as_plain), as.character(names(one)))))
  keys
}
