#' Fit a generalized linear model with federated learning
#'
#' Waits for a job that names this trainer, trains its rounds, and returns the fitted model. Each organization calls it
#' on its node's machine, and its records never leave it. Interrupt it to stop waiting.
#'
#' The organization must have approved the code: `node$trainer$add(name = "icu", folder = "/srv/icu")`.
#'
#' @param name The trainer's name.
#' @param model From [glm_model()].
#' @param data A data frame with this organization's records, one per row. The node recognizes records by all
#'   columns in their order: keep both for all models of the same records, so that they share one privacy budget.
#'   If the model has a `person`, the node recognizes persons by their IDs alone.
#' @param job From [glm_job()]: submitted as soon as this process has attached. Only one organization passes it, once
#'   the others are waiting.
#' @param directory The node's data directory; `ALTHING_DATA_DIR` or `~/.althing` by default.
#' @return An object of class `althing_glm`, with [summary()], [coef()], [vcov()] and [predict()].
#'
#'   `converged` is `FALSE`, with a warning, if the fit has not converged; `problems` says why. It is `NA` for a job that
#'   is not from [glm_job()], whose convergence is not checked.
#'
#'   An exact fit has `deviance`, `df.residual`, `dispersion`, and the numbers of `records` used, of `incomplete` ones
#'   that were left out, and of those `clamped` to the bounds. Aliased coefficients are `NA`, as is that of a level that no
#'   record has.
#'
#'   A private fit has no standard errors. Its `noise` estimates the standard deviation that the privacy noise adds to
#'   each coefficient; sampling error comes on top of it.
#' @seealso [study_glm()] fits gaussian, binomial and Poisson models without an R process at the other organizations,
#'   and has standard errors with differential privacy too.
#' @examples
#' \dontrun{
#' model <- glm_model(died ~ age + lactate, binomial(), bounds = list(age = c(18, 100), lactate = c(0, 20)))
#' fit <- althing_train("icu", model, icu)
#' summary(fit)
#' }
#' @export
althing_train <- function(name, model, data, job = NULL, directory = NULL) {
  node <- tryCatch(althing_connect(data_directory(directory)), node.no_token = function(error) NULL)
  trainer <- glm_trainer(model, data, if (is.null(job) && !is.null(node)) awaited_version(node, name, model) else GLM_VERSION)
  attached <- function() {
    if (!is.null(node)) register(node, name, model, length(trainer$digests) / 32)
    if (!is.null(job)) {
      if (is.null(node)) stop("Submitting the job requires the node's token. Run this where `althing job submit` works.")
      job <- node$job$submit(spec = job)
      message("Submitted job ", job$id, ".")
    }
    message("Waiting for a job that names trainer ", name, ".")
  }
  id <- serve(name, trainer, attached, function() trainer_wire(name, directory))
  about <- if (!is.null(node)) tryCatch(node$job$show(job = id), althing_error = function(error) NULL)
  fit_of(model, trainer$read(), id, about)
}

# The version of an unfinished job for this trainer and model, so that one that an earlier release started continues.
awaited_version <- function(node, name, model) {
  jobs <- tryCatch(unclass(node$job$list()$jobs), althing_error = function(error) list())
  isAwaited <- function(job) identical(job$dataset, name) && job$state %in% c("proposed", "queued", "running", "waiting")
  versions <- vapply(Filter(isAwaited, jobs), function(job) version_in(node$job$show(job = job$id), model), 0L)
  c(versions[!is.na(versions)], GLM_VERSION)[1]
}

# The node takes records as a data set when their trainer is there. Others than before, or with another response, are
# registered anew, with the budget that they had.
register <- function(node, name, model, records) {
  path <- paste0("trainer://", name)
  description <- glm_description(name, model)
  known <- tryCatch(node$data$show(name = name), data.not_found = function(error) NULL)
  if (!is.null(known)) {
    label <- as.character(unlist(known$records$label[names(description$label)]))
    isSame <- known$rows == records && identical(label, as.character(unlist(description$label))) &&
      identical(known$records[["person"]], model$person)
    if (known$path != path || isSame) return(invisible())
    node$data$remove(name = name)
  }
  node$data$add(name = name, path = path, description = description)
  message("Registered ", records, if (is.null(model$person)) " records" else " persons", " as dataset ", name, ".")
}

#' The fit of a finished job
#'
#' Rebuilds the result of [althing_train()] from the model stored on the node.
#'
#' @param node A node, from [althing_connect()].
#' @param job A job's id.
#' @param model From [glm_model()]: the one that the job trained.
#' @return An object of class `althing_glm`.
#' @export
glm_result <- function(node, job, model) {
  about <- node$job$show(job = job)
  version <- version_in(about, model)
  if (is.na(version)) stop("Job ", job, " trained a different model, or was run with a later version of this package.")
  tensors <- tensors_of(model, start_of(model, version))
  exported <- lapply(exported_tensors(node, job)$arrays, `[[`, "values")
  tensors[names(exported)] <- exported
  fit_of(model, unlist(tensors, use.names = FALSE), about$id, about)
}

# about: the job as `job.show` has it, or NULL.
fit_of <- function(model, parameters, id, about) {
  fit <- result_of(model, tensors_of(model, parameters), about)
  names(fit$coefficients) <- rownames(model$scaling)
  if (!is.null(fit$noise)) names(fit$noise) <- rownames(model$scaling)
  fit$converged <- if (is.null(fit$problems)) NA else length(fit$problems) == 0
  fit$organizations <- fit$organizations %||% recent_survivors(about, AVERAGED_ROUNDS)
  participants <- max(fit$max_organizations, about$secureSum$participants, 0)
  fit$max_organizations <- NULL
  fit$holds_out <- !is.null(about$spec) && !identical(about$spec$training[["records"]], "all")
  fit <- structure(
    c(fit, list(model = model, job = id, promise = about$promise, participants = participants, coverage = about[["coverage"]])),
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
    return(exact_result(model, replayer(model, exact_start, exact_advance)(tensors$sums, min(rows, SUM_ROWS - 1))))
  }
  private_result(model, replayer(model, private_start, private_advance)(tensors$sums, rows))
}

# Why the fit may differ from that of glm() on all records. Each is a warning, and is printed with the fit.
cautions_of <- function(fit) {
  c(
    if (isFALSE(fit$converged)) paste(c("The fit has not converged.", fit$problems), collapse = " "),
    if (is.na(fit$converged)) {
      "The fit may not have converged, and may include estimates for levels that occur in no record. Only jobs from glm_job() check for these problems."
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
