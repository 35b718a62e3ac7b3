#' Coefficients, standard errors and predictions of a trained model
#'
#' @param object From [glm_result()].
#' @param newdata A data frame with the model's variables.
#' @param type `"link"` for linear predictors, `"response"` for means.
#' @param ... Not used.
#' @return `predict`: a number for each row. It is `NA` where a variable has no value that the model knows, and, with a
#'   warning, where the prediction depends on an aliased coefficient. A value beyond its bounds counts as the bound, with a
#'   warning. `vcov` is an error unless the fit is exact.
#' @name althing_glm
NULL

#' @rdname althing_glm
#' @export
predict.althing_glm <- function(object, newdata, type = c("link", "response"), ...) {
  type <- match.arg(type)
  model <- object$model
  # Of the response any value will do.
  newdata <- as.data.frame(newdata, optional = TRUE)
  newdata[[model$response]] <- rep(c(model$bounds, model$levels)[[model$response]][2], nrow(newdata))
  known <- described(model, newdata)
  complete <- stats::complete.cases(known)
  predictors <- rep(NA_real_, nrow(known))
  if (any(complete)) {
    warn_of_clamping(model, newdata[complete, , drop = FALSE])
    design <- design_of(model, known[complete, , drop = FALSE])
    coefficients <- ifelse(is.na(object$coefficients), 0, object$coefficients)
    isEstimable <- is_estimable(model, object$null_space, design$x)
    if (!all(isEstimable)) {
      warning(sum(!isEstimable), " predictions are NA, because they depend on a coefficient that is NA.", call. = FALSE)
    }
    predictors[complete] <- ifelse(isEstimable, predictors_of(design, coefficients), NA)
  }
  if (type == "link") predictors else model$family$linkinv(predictors)
}

warn_of_clamping <- function(model, data) {
  beyond <- Map(function(column, ends) column < ends[1] | column > ends[2], data[names(model$bounds)], model$bounds)
  count <- sum(Reduce(`|`, beyond))
  if (count > 0) warning(count, " rows have a value beyond the model's bounds, and are predicted at the bound.", call. = FALSE)
}

#' @rdname althing_glm
#' @export
vcov.althing_glm <- function(object, ...) {
  if (is.null(object$vcov)) stop(without_errors(object))
  object$vcov
}

without_errors <- function(fit) {
  if (is.null(fit$promise)) return("There are no standard errors: this job did not compute them. Fit the model again with study_glm().")
  paste0(
    "There are no standard errors: with epsilon ", format(fit$promise$epsilon), " and delta ", format(fit$promise$delta),
    " the coefficients contain privacy noise."
  )
}

#' @rdname althing_glm
#' @export
summary.althing_glm <- function(object, ...) {
  estimates <- object$coefficients
  if (is.null(object$vcov)) {
    object$table <- cbind(Estimate = estimates, `Noise SD` = object$noise)
  } else {
    object$table <- wald_table(estimates, object$vcov, if (has_fixed_dispersion(object$model)) Inf else object$df.residual)
  }
  structure(object, class = "summary.althing_glm")
}

# The coefficients of summary.glm(). df: of Student's t, or Inf for the normal distribution.
wald_table <- function(estimates, vcov, df) {
  errors <- sqrt(diag(vcov))
  ratios <- estimates / errors
  table <- cbind(estimates, errors, ratios, 2 * stats::pt(-abs(ratios), df))
  colnames(table) <- c("Estimate", "Std. Error", if (all(is.finite(df))) c("t value", "Pr(>|t|)") else c("z value", "Pr(>|z|)"))
  table
}

#' @export
print.althing_glm <- function(x, digits = max(3L, getOption("digits") - 3L), ...) {
  print_heading(x)
  print(format(x$coefficients, digits = digits), quote = FALSE)
  print_notes(x)
  invisible(x)
}

#' @export
print.summary.althing_glm <- function(x, digits = max(3L, getOption("digits") - 3L), ...) {
  print_heading(x)
  if (is.null(x$vcov)) {
    print(x$table, digits = digits)
    cat("\n", without_errors(x), "\n", sep = "")
    if (!is.null(x$noise)) cat("Noise SD estimates the privacy noise alone. Sampling error comes on top of it.\n")
  } else {
    stats::printCoefmat(x$table, digits = digits)
    cat(
      "\n", whole(x$records), " records of ", x$organizations, " organizations.\n",
      if (isTRUE(x$incomplete > 0)) c("  (", whole(x$incomplete), " observations deleted due to missingness)\n"),
      "Residual deviance: ", format(x$deviance, digits = max(5L, digits + 1L)), " on ", whole(x$df.residual),
      " degrees of freedom; dispersion ", format(x$dispersion, digits = digits), ".\n", sep = ""
    )
  }
  print_notes(x)
  invisible(x)
}

print_heading <- function(fit) {
  model <- fit$model
  cat(model$family$family, " model with link ", model$family$link, ": ", deparse1(model$formula), "\n\n", sep = "")
}

print_notes <- function(fit) {
  aliased <- names(which(is.na(fit$coefficients)))
  singular <- if (length(aliased) > 0) {
    paste0(
      "Not defined because of singularities: ", toString(aliased), ". No record has such a level, or the column is a linear ",
      "combination of earlier ones. If no record has a factor's first level, the level with NA is the reference."
    )
  }
  coverage <- fit[["coverage"]]
  covered <- printable(c(coverage$summary, vapply(unclass(coverage$warnings), `[[`, "", "message")))
  weighting <- if (!is.null(fit$noise)) {
    paste(
      "Records with extreme values have less weight in a private fit. If a column is heavily skewed and its effect is not",
      "linear, the coefficients can differ from those of glm() by many times their noise, even if the fit has converged.",
      "Transform such a column, with log() for example."
    )
  }
  for (note in c(covered, singular, weighting, person_note(fit), cautions_of(fit))) cat("", strwrap(note), sep = "\n")
}

person_note <- function(fit) {
  if (is.null(fit$model$person)) return(NULL)
  if (is.null(fit$null_space)) return("Each person has the same weight in this fit, whatever their number of rows.")
  "As in glm(), each row has its own weight, and the standard errors assume that a person's rows are independent."
}
