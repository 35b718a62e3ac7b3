#' The fit of a finished R trainer's job
#'
#' Rebuilds the fit of a job that `althing_train()` ran in version 0.5.0 or earlier, from the model stored on the node.
#' To fit a new model, use [study_glm()].
#'
#' @param node A node, from [althing_connect()].
#' @param job A job's id.
#' @param model From [glm_model()]: the one that the job trained.
#' @return An object of class `althing_glm`, with [summary()], [coef()], [vcov()] and [predict()].
#'
#'   `converged` is `FALSE`, with a warning, if the fit has not converged; `problems` says why. It is `NA` for a job that
#'   took gradient steps, whose convergence is not checked.
#'
#'   An exact fit has `deviance`, `df.residual`, `dispersion`, and the numbers of `records` used, of `incomplete` ones
#'   that were left out, and of those `clamped` to the bounds. Aliased coefficients are `NA`, as is that of a level that no
#'   record has.
#'
#'   A private fit has no standard errors. Its `noise` estimates the standard deviation that the privacy noise adds to
#'   each coefficient; sampling error comes on top of it. Such a fit downweights records with high leverage and clips large
#'   residuals. With a wrong model or heavily skewed columns, it can differ from `glm()` by many times its noise.
#' @export
glm_result <- function(node, job, model) {
  about <- node$job$show(job = job)
  version <- version_in(about, model)
  if (is.na(version)) stop("Job ", job, " trained a different model. Pass the glm_model() that it was run with.")
  tensors <- tensors_of(model, start_of(model, version))
  exported <- lapply(exported_tensors(node, job)$arrays, `[[`, "values")
  tensors[names(exported)] <- exported
  fit_of(model, unlist(tensors, use.names = FALSE), about)
}

# about: the job as `job.show` has it.
fit_of <- function(model, parameters, about) {
  fit <- result_of(model, tensors_of(model, parameters), about)
  names(fit$coefficients) <- rownames(model$scaling)
  if (!is.null(fit$noise)) names(fit$noise) <- rownames(model$scaling)
  fit$converged <- if (is.null(fit$problems)) NA else length(fit$problems) == 0
  fit$organizations <- fit$organizations %||% recent_survivors(about, AVERAGED_ROUNDS)
  participants <- max(fit$max_organizations, about$secureSum$participants, 0)
  fit$max_organizations <- NULL
  fit$holds_out <- !identical(about$spec$training[["records"]], "all")
  fit <- structure(
    c(fit, list(model = model, job = about$id, promise = about$promise, participants = participants, coverage = about[["coverage"]])),
    class = "althing_glm"
  )
  for (caution in cautions_of(fit)) warning(caution, call. = FALSE)
  fit
}

# The fewest organizations in any of the last `count` rounds.
recent_survivors <- function(about, count) {
  rounds <- utils::tail(unclass(about$history), count)
  if (length(rounds) > 0) min(lengths(lapply(rounds, `[[`, "survivors")))
}

# Which kind of job it was shows in the tensors that it has changed.
result_of <- function(model, tensors, about) {
  rows <- filled_rows(tensors$sums)
  if (rows == 0 || any(tensors$information != 0)) return(gradient_result(model, tensors, about))
  first <- parts_of(tensors$sums[, 1])
  if (first$organizations + first$overflow > 0 && all(first$empty == 0)) {
    return(exact_result(model, replay_sums(model, tensors$sums, min(rows, SUM_ROWS - 1), exact_start, exact_advance)))
  }
  private_result(model, replay_sums(model, tensors$sums, rows, private_start, private_advance))
}

# Why the fit may differ from that of glm() on all records. Each is a warning, and is printed with the fit.
cautions_of <- function(fit) {
  c(
    if (isFALSE(fit$converged)) paste(c("The fit has not converged.", fit$problems), collapse = " "),
    if (is.na(fit$converged)) {
      "The fit may not have converged, and may include estimates for levels that occur in no record. Fit it again with study_glm(), which checks for these problems."
    },
    if (isTRUE(fit$holds_out)) "The fit leaves out the test set, a fifth of the records: `training$records` is not \"all\".",
    if (isTRUE(fit$organizations < fit$participants)) {
      paste0("Only ", fit$organizations, " of ", fit$participants, " organizations contributed to the final rounds.")
    },
    if (isTRUE(fit$clamped > 0)) {
      paste0(whole(fit$clamped), " records have a value beyond the model's bounds, which was replaced by the bound.")
    }
  )
}

whole <- function(count) format(count, scientific = FALSE)
