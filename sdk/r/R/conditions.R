# A condition of class `code`, so that tryCatch() can tell refusals apart.
refusal <- function(message, code, facts = list(), status = NULL) {
  structure(
    class = c(code, "althing_error", "error", "condition"),
    list(message = message, call = NULL, code = code, facts = facts, status = status)
  )
}

# Signals each warning in the answer of a job or query, as a condition of its code's class. Returns `result`.
warn_about <- function(result) {
  # A release of several queries has one list of warnings beside its answers.
  answer <- if (!is.list(result)) NULL else if (is.null(result[["answers"]])) result[["answer"]] else result
  for (one in if (is.list(answer)) answer[["warnings"]]) {
    warning(structure(
      class = c(one$code, "althing_warning", "warning", "condition"),
      list(message = sprintf("%s (%s)", one$message, one$code), call = NULL, code = one$code)
    ))
  }
  result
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
  refusal(
    sprintf("Cannot reach a node at %s (%s). If it is not running, start it with `althing start`.", where, said),
    "node.unreachable"
  )
}
