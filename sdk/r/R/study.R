#' Run a study on the records of all organizations
#'
#' Submits several analyses as one job, waits for the other organizations to approve it, and returns the results. Their
#' nodes compute the sums, so they need no R process. The study uses all records, including the test set.
#'
#' The node checks the job first. Its warnings, such as too few records for an interval, have the class `job.notice`, and
#' stop a private study before anything is spent: see `force`. Interrupting the wait does not stop the job:
#' `study_result` returns to it.
#'
#' @param node A node, from [althing_connect()].
#' @param analyses A list of [analyses][study_analyses]. Its names name the results.
#' @param data The name under which every organization registered its dataset. If this organization has no such
#'   dataset, the study uses the schema that the others publish.
#' @param where The cohort, as a one-sided formula such as `~ age >= 18 & arm != "none"`, or as a text in SQL.
#' @param epsilon The privacy budget of the whole study. With `NULL` or `Inf` the results are exact, without
#'   differential privacy, which the charter and policies must allow. If the schema names a person, epsilon protects all
#'   rows of a person.
#' @param delta With `epsilon`: the delta of the guarantee. The default is the option `althing.delta`, or 1e-6.
#' @param rows_per_person,sites_per_person With `epsilon` and a schema that names a person: the total weight of one
#'   person's rows, and the number of organizations that may hold them. The defaults are the options
#'   `althing.rows_per_person` and `althing.sites_per_person`, or 1.
#' @param name The job's name.
#' @param check Whether only to check the job. The result is then that of `node$job$check()`, whose `cost` has the
#'   disclosure statement.
#' @param force Whether to submit a private study that the check warns about. Otherwise an interactive session asks, and
#'   any other raises an error of class `job.not_submitted`.
#' @param wait Whether to wait for the results. Otherwise the result is the job's id.
#' @param labels How tables and figures name columns, such as `list(age = "Age", sex = list(levels = list(f = "Female")))`.
#' @param levels The levels of numeric columns, such as `list(dose = c(0.5, 1, 2))`.
#' @param smallest_cell The fewest records or persons in a cell of an exact study. The default is the charter's.
#' @param purpose The purpose of the job, which approvers see and a standing approval can cover.
#' @param partial If some analyses wait for a privacy officer, return the others as soon as they are ready. They are also
#'   returned if the officer declines.
#' @param derive New columns for all analyses and for `where`, such as `list(band = ~ cut(age, c(0, 50, 70, Inf)))`. Each is
#'   a one-sided formula, a text in SQL, or a list of `expression` and `bounds`. A number in SQL needs its bounds.
#' @param small_levels With `"merge"`, a level that has too few records joins its neighbor, and does not refuse the
#'   analysis. The result warns of it.
#' @param wait_for Whom the start waits for: `"all"`, `"quorum"`, or the names of members that must take part.
#' @param job A study's id. It may have been submitted from anywhere.
#' @return A list of class `althing_study`, with [one result][study_fit] for each analysis. An analysis without a name is
#'   named by its kind. `as.data.frame` and `glance` give a row for each analysis, and `tidy` the coefficients of all fits.
#'
#'   An analysis that a disclosure guard refused raises a warning, and using its result is an error. Warnings and errors
#'   have their code as a class. A job that ends without results is an error of class `job.rejected`, `job.aborted` or
#'   `job.failed`.
#' @examples
#' \dontrun{
#' study <- althing_study(node, data = "admissions", where = "age >= 18", list(
#'   baseline = table_one_analysis(~ age + sex + stage | arm),
#'   odds = glm_analysis(died ~ age + sex + stage, binomial),
#'   ipw = propensity_analysis(arm ~ age + stage),
#'   hazards = cox_analysis(Surv(months, died) ~ arm, weights = "ipw")
#' ))
#' summary(study$odds)
#' }
#' @export
althing_study <- function(node, analyses, data, where = NULL, epsilon = getOption("althing.epsilon"), delta = NULL,
                          rows_per_person = NULL, sites_per_person = NULL, name = "r-study", check = FALSE,
                          force = FALSE, wait = TRUE, labels = NULL, levels = NULL, smallest_cell = NULL,
                          purpose = NULL, partial = FALSE, derive = NULL, small_levels = NULL, wait_for = NULL) {
  if (!is_text(data)) stop(invalid("`data` must be the name of a registered dataset, such as \"admissions\"."))
  if (!is.null(where)) where <- job_expression(where, WHERE_ADVICE)
  analyses <- with_small_levels(named_analyses(analyses), small_levels)
  bounds <- given(delta = delta, rowsPerPerson = rows_per_person, sitesPerPerson = sites_per_person)
  spec <- structure(class = c("althing_study_job", "list"), given(
    name = name, description = purpose, technique = "study", waitFor = awaited_members(wait_for),
    data = given(set = data, where = where, derive = derived_columns(derive)),
    privacy = study_privacy(node, data, epsilon, bounds, awaited_members(wait_for)), analyses = analyses,
    labels = if (length(labels) > 0) as.list(labels), levels = if (length(levels) > 0) lapply(levels, as.list),
    smallestCell = smallest_cell
  ))
  run_study(node, spec, check, force, wait, partial)
}

run_study <- function(node, spec, check = FALSE, force = FALSE, wait = TRUE, partial = FALSE) {
  checked <- checked_study(node, spec, given(check = if (check) TRUE, wait = if (!wait) FALSE, partial = if (partial) TRUE))
  if (check) return(checked)
  isDoubtful <- spec$privacy$mechanism != "none" && length(checked$notices) > 0 && !force
  if (isDoubtful && !(interactive() && isTRUE(utils::askYesNo("Spend the budget anyway?", default = FALSE)))) {
    stop(refusal("Nothing was proposed or spent. To spend the budget anyway, pass `force = TRUE`.", "job.not_submitted"))
  }
  id <- submit_job(node, spec)
  message("Submitted study ", id, ". ", promise_text(checked$cost$promise))
  if (wait) study_result(node, id, partial) else id
}

# The notes that this R session has shown.
SHOWN_NOTES <- new.env(parent = emptyenv())

# Returns the job's id, after showing the node's new notes, such as where the schema comes from.
submit_job <- function(node, spec) {
  submitted <- node$job$submit(spec = spec)
  for (note in setdiff(unlist(submitted[["notes"]]), SHOWN_NOTES$texts)) {
    message(printable(note))
    SHOWN_NOTES$texts <- c(SHOWN_NOTES$texts, note)
  }
  submitted$id
}

#' @rdname althing_study
#' @export
study_result <- function(node, job, partial = FALSE) {
  shown <- NULL
  held <- NULL
  hasPart <- function(detail) !is.null(detail[["partialAnswer"]])
  isReady <- function(detail) {
    if (!detail$state %in% ENDED) return(partial && hasPart(detail))
    # The part of a study may outlast it, if a privacy officer declines the rest.
    all(detail[["held"]][["partState"]] %in% ENDED)
  }
  show <- function(detail) {
    if (!identical(detail$spec$technique, "study")) stop(refusal(paste("Job", job, "is not a study."), "job.not_a_study"))
    if (!is.null(detail[["held"]]) && !identical(detail$held$message, held)) {
      held <<- detail$held$message
      line <- call_text("study_result", list(quote(node), detail$id, partial = TRUE))
      message(printable(held), if (!isReady(detail) && hasPart(detail)) paste(" To get them now, run:", line))
    }
    if (detail$state %in% c(ENDED, shown)) return()
    message(if (detail$state == "proposed") approval_text(detail$id) else state_text(detail))
    shown <<- detail$state
  }
  raised <- take_raised_codes(job)
  # study_of() raises these warnings under the names that the analyses have in R.
  detail <- suppressWarnings(until_ended(node, job, show, isReady, await_approvals(node, job, show, isReady)), classes = "althing_warning")
  take_raised_codes(job)
  remember_node(detail$id, node)
  if (inherits(node, "althing_testnet")) show_notices(attr(node, "process"))
  if (detail$state == "completed") return(without_raised(study_of(detail), raised))
  if (hasPart(detail)) {
    detail$answer <- detail$partialAnswer
    return(study_of(detail))
  }
  stop(refusal(
    paste0("The study has no results. ", state_text(detail)), paste0("job.", detail$state), list(job = detail$id)
  ))
}

#' Fit one model on the records of all organizations
#'
#' Each function runs a [study][althing_study] with one analysis. The other organizations approve it at their nodes, and
#' need no R process. To get several analyses under one approval and one epsilon, use [althing_study()].
#'
#' @inheritParams althing_study
#' @inheritParams study_analyses
#' @param ... `subset`, which is `where` as an unquoted condition. `where`, `epsilon` and the other arguments of [althing_study()], or further keys of the
#'   [analysis][study_analyses], such as `impute = TRUE`.
#' @return A [fit][study_fit], [survival curves or Table 1][study_tables]. If a disclosure guard refuses the analysis,
#'   the error's class is the refusal's code.
#' @examples
#' \dontrun{
#' fit <- study_glm(node, died ~ age + sex, "admissions", binomial, subset = age >= 18)
#' broom::tidy(fit, conf.int = TRUE, exponentiate = TRUE)
#' study_coxph(node, Surv(months, died) ~ arm + age, "admissions", epsilon = 2)
#' }
#' @export
study_glm <- function(node, formula, data, family = stats::gaussian(), weights = NULL, offset = NULL, errors = NULL,
                      ridge = NULL, reference = NULL, ...) {
  single_result(node, glm_analysis(formula, family, weights, offset, errors, ridge, reference), data, ...)
}

#' @rdname study_glm
#' @export
study_coxph <- function(node, formula, data, weights = NULL, errors = NULL, ridge = NULL, reference = NULL,
                        baseline = NULL, step = NULL, horizon = NULL, ...) {
  single_result(node, cox_analysis(formula, weights, errors, ridge, reference, baseline, step, horizon), data, ...)
}

#' @rdname study_glm
#' @export
study_kaplan_meier <- function(node, formula, data, step = NULL, horizon = NULL, ..., weights = NULL) {
  single_result(node, kaplan_meier_analysis(formula, step, horizon, weights), data, ...)
}

#' @rdname study_glm
#' @export
study_table_one <- function(node, formula, data, ...) single_result(node, table_one_analysis(formula), data, ...)

single_result <- function(node, analysis, data, ...) {
  arguments <- list_arguments(...)
  named <- names(arguments) %||% character(length(arguments))
  isKey <- nzchar(named) & is.na(pmatch(named, names(formals(althing_study))))
  analysis <- do.call(analysis_keys, c(analysis, arguments[isKey]))
  study <- suppressWarnings(
    do.call("althing_study", c(list(node, list(analysis), data), arguments[!isKey])), classes = "althing_refusal_warning"
  )
  if (!inherits(study, "althing_study")) return(study)
  if (inherits(study[[1]], "althing_refused")) raise_refusal(study[[1]])
  study[[1]]
}

named_analyses <- function(analyses) {
  isAnalysis <- function(one) is.list(one) && is_text(one[["kind"]])
  if (!is.list(analyses) || length(analyses) == 0 || !all(vapply(analyses, isAnalysis, NA))) {
    stop(invalid("`analyses` must be a list of analyses, such as list(odds = glm_analysis(died ~ age, binomial))."))
  }
  named <- function(one, name) if (nzchar(name)) utils::modifyList(one, list(name = name)) else one
  unname(Map(named, analyses, names(analyses) %||% ""))
}

# A job lists even a single member.
awaited_members <- function(whom) if (is_text(whom) && whom %in% c("all", "quorum")) whom else as_texts(whom)

# Returns a dataset's `records` and `columns`. A member without the dataset gets those that the others publish.
describe_dataset <- function(node, name, waitFor = NULL) {
  tryCatch(node$data$show(name = name), data.not_found = function(error) {
    do.call(node$call, c("data.schema", given(name = name, waitFor = waitFor)))
  })
}

# bounds: those of delta, rowsPerPerson and sitesPerPerson that the caller gave.
study_privacy <- function(node, data, epsilon, bounds, waitFor = NULL) {
  if (is.null(epsilon) || identical(epsilon, Inf)) {
    # Whoever passes one of these must not mistake an exact study for a private one.
    if (length(bounds) > 0) stop(invalid("`delta`, `rows_per_person` and `sites_per_person` require `epsilon`."))
    return(list(mechanism = "none"))
  }
  if (!is.numeric(epsilon) || !isTRUE(epsilon > 0)) stop(invalid("`epsilon` must be a positive number, or NULL for exact results."))
  described <- tryCatch(describe_dataset(node, data, waitFor), data.not_found = function(error) NULL)
  utils::modifyList(c(list(mechanism = "distributed_gaussian"), promise_of(list(described = described), epsilon)), bounds)
}

# Returns the result of job.check, after raising its warnings and problems. options: those that the line to paste keeps.
checked_study <- function(node, spec, options = list()) {
  checked <- node$job$check(file = json_of(spec, isLossless = TRUE))
  # R would otherwise hold the warnings back until the study has ended.
  before <- options(warn = max(1, getOption("warn")))
  on.exit(options(before))
  for (notice in checked$notices) warning(caution(notice, "job.notice"))
  if (length(checked$problems) == 0) return(checked)
  lines <- vapply(checked$problems, function(one) {
    isNamed <- is.null(one$key) || startsWith(one$key, "analyses") || grepl(one$key, one$message, fixed = TRUE)
    if (isNamed) one$message else paste0(one$key, ": ", one$message)
  }, "")
  step <- next_step_text(checked$problems[[1]][["nextStep"]], options)
  stop_in_full(refusal(
    paste(c(lines, "Nothing was proposed or spent.", step), collapse = "\n"), checked$problems[[1]]$code,
    list(problems = checked$problems)
  ))
}

# Members that approve automatically answer sooner, so they are not named.
QUIET_SECONDS <- 2

# Says whom a proposed study waits for, until it starts or is ready. It polls, because no event has that.
# Returns the last details that it has read. The stream of events brings those up to date, and outlasts a restart.
await_approvals <- function(node, job, show, isReady) {
  said <- NULL
  quietUntil <- Sys.time() + QUIET_SECONDS
  interrupted <- function(error) NULL
  detail <- node$job$show(job = job)
  while (detail$state == "proposed" && !isReady(detail)) {
    show(detail)
    isQuiet <- Sys.time() < quietUntil
    Sys.sleep(if (isQuiet) 0.1 else 0.5)
    status <- tryCatch(node$job$status(job = job), node.unreachable = interrupted, rpc.stopping = interrupted, rpc.rate_limited = interrupted)
    if (!identical(status[["state"]], "proposed")) break
    waiting <- status[["now"]][["message"]]
    if (!isQuiet && !is.null(waiting) && !identical(waiting, said)) {
      message(printable(waiting))
      said <- waiting
    }
    if (!identical(status[["held"]], detail[["held"]])) detail <- node$job$show(job = job)
  }
  detail
}

approval_text <- function(id) paste0("Waiting for approvals. You can interrupt, and return with study_result(node, \"", id, "\").")

promise_text <- function(promise, isApproximate = FALSE) {
  if (is.null(promise) && isApproximate) return("The results have no added noise, and no differential privacy.")
  if (is.null(promise)) return("The results are exact, without differential privacy.")
  paste0(
    "The results are differentially private, with epsilon ", format(promise$epsilon), " and delta ", format(promise$delta),
    " per ", promise[["unit"]] %||% "record", " for the whole study. All values include noise, even the counts."
  )
}
