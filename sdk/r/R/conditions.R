# A condition of class `code`, so that tryCatch() can tell refusals apart.
refusal <- function(message, code, facts = list(), status = NULL) {
  structure(
    class = c(code, "althing_error", "error", "condition"),
    list(message = message, call = NULL, code = code, facts = facts, status = status)
  )
}

# Signals each warning in the answer of a job or query, or about a trained model, as a condition of its code's
# class. Returns `result`.
warn_about <- function(result) {
  # A release of several queries has one list of warnings beside its answers.
  answer <- if (!is.list(result)) NULL else if (is.null(result[["answers"]])) result[["answer"]] else result
  if (is.list(result) && !is.null(result[["excluded"]]) && !is.null(result[["task"]])) answer <- result
  if (is.null(answer) && is.list(result) && identical(result[["state"]], "completed")) answer <- result[["coverage"]]
  for (one in if (is.list(answer)) answer[["warnings"]]) warning(coded_caution(one))
  if (is.list(answer) && !is.null(answer[["analyses"]]) && is_text(result[["id"]])) {
    assign(result$id, vapply(unclass(answer[["warnings"]]), `[[`, "", "code"), envir = RAISED_CODES)
  }
  if (is.list(result)) warn_of_version(result)
  warn_about_model(result)
  if (is.list(result)) warn_about_model(result[["against"]], "against: ")
  result
}

# By study, the codes of the warnings that node$job$show() has raised. The next study_result() does not repeat them.
RAISED_CODES <- new.env(parent = emptyenv())

# Returns those codes, and forgets them. job: an id, or its beginning.
take_raised_codes <- function(job) {
  ids <- Filter(function(id) is_text(job) && startsWith(id, job), ls(RAISED_CODES))
  codes <- as.character(unlist(mget(ids, envir = RAISED_CODES)))
  rm(list = ids, envir = RAISED_CODES)
  codes
}

# A refusal is no repetition, even if a warning has had its code.
without_raised <- function(value, codes) {
  withCallingHandlers(value, althing_warning = function(one) {
    if (one$code %in% codes && !inherits(one, "althing_refusal_warning")) invokeRestart("muffleWarning")
  })
}

warn_of_version <- function(job) {
  for (one in job[["codedNotices"]]) if (one$code == "job.earlier_version") warning(coded_caution(one))
}

warn_about_model <- function(model, prefix = NULL) {
  codes <- c(
    versionWarning = "job.earlier_version",
    erasureWarning = "model.erased_records", unfinishedWarning = "model.unfinished", inputWarning = "model.input_gaps"
  )
  for (field in intersect(names(codes), names(model))) {
    warning(coded_caution(list(message = model[[field]], code = codes[[field]]), prefix))
  }
}

# A warning of class `code`.
caution <- function(message, code, class = NULL) {
  structure(
    class = c(code, class, "althing_warning", "warning", "condition"),
    list(message = message, call = NULL, code = code)
  )
}

# Other organizations choose names, formulas and levels, and a terminal obeys control characters.
printable <- function(text) gsub("[\u0001-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]", "?", text, perl = TRUE)

# one: a list of `code` and `message`.
coded_caution <- function(one, prefix = NULL, class = NULL) {
  caution(printable(paste0(prefix, one$message, " (", one$code, ")")), one$code, class)
}

# The error of a problem document (RFC 9457).
problem <- function(response) {
  status <- httr2::resp_status(response)
  said <- tryCatch(
    jsonlite::fromJSON(httr2::resp_body_string(response), simplifyVector = FALSE),
    error = function(error) NULL
  )
  if (is.list(said) && is.character(said$detail) && is.character(said$code)) {
    return(refusal(said$detail, said$code, said$facts, status))
  }
  refusal(sprintf("The response has status %d and did not come from an Althing node.", status), "node.other_server", status = status)
}

unreachable <- function(where, error) {
  said <- conditionMessage(if (is.null(error$parent)) error else error$parent)
  remedy <- suggest_service(dirname(where)) %||% "If it is not running, start it with `althing start --detach`."
  refusal(sprintf("Cannot reach a node at %s (%s). %s", where, said, remedy), "node.unreachable")
}
