# job.file takes these, and data.match does not.
REGISTRATION_KEYS <- c("review", "statement", "stream", "person", "accept")

#' Approve a training with your own file
#'
#' Approves a training with this organization's file or data frame, as `althing job approve --file` does. It shows every
#' difference between the file and the job's schema. The call fails until you have accepted or declined each
#' suggested correction, and answered each question. It needs an admin's token.
#'
#' @param node A node, from [althing_connect()].
#' @param job The job's id, from `node$inbox$list()`. Read the request with `node$inbox$show` first.
#' @param data A data frame, which is saved as `file`. An existing file is never replaced.
#' @param file A path on the node's machine.
#' @param accept_mapping Whether to read the file through the suggested mapping. Doubtful matches need `answers`.
#' @param answers Named by the shown id of a doubtful match, one of its choices, or `""` for none.
#' @param mapping The file's names, units and codes for the job's columns, as a list in the form of a mapping file.
#' @param ... Other keys of `job.file`, such as `sheet`, `statement` or `review`.
#' @return Invisibly, a list of `job`, `dataset`, the file's `mismatches`, and the `mapping` through which it is read. A
#'   file that does not fit raises `data.mapping_needed`, `data.wrong_columns` or `data.unknown_label`. The job is then not
#'   approved, and the proposer learns only that the file did not fit.
#' @export
althing_approve_training <- function(node, job, data = NULL, file, accept_mapping = FALSE, answers = NULL,
                                     mapping = NULL, ...) {
  status <- node$job$status(job = job)
  # The node would add the file to the dataset for later jobs, and only the approval would fail.
  if (!identical(status[["decision"]], "pending") || status$state %in% ENDED) {
    stop(refusal("The job is no longer waiting for this organization's file.", "job.decided"))
  }

  given <- list(job = status$id, path = place_file(data, file), mapping = mapping, answers = as_answers(answers), ...)
  fit <- do.call(node$data$match, given[!names(given) %in% REGISTRATION_KEYS])
  show_lines(vapply(fit$mismatches, describe_mismatch, ""))

  named <- restating_choices(do.call(node$job$file, c(given, list(acceptMapping = accept_mapping, strict = TRUE))))
  report_delivery(named)
  node$job$approve(job = status$id)
  invisible(c(list(job = status$id), unclass(named)))
}

describe_mismatch <- function(mismatch) {
  text <- paste0(mismatch$status, ": ", mismatch$message)
  if (is.null(mismatch[["choices"]])) return(text)
  quoted <- function(texts) toString(encodeString(as.character(texts), quote = "\""))
  paste0(text, " Choices for ", quoted(mismatch$id), ": ", quoted(mismatch$choices))
}

# Says what a file has changed in an existing dataset, and signals the node's warnings about the file.
report_delivery <- function(delivered) {
  delivery <- delivered[["delivery"]]
  if (!is.null(delivery)) {
    change <- if (delivery$change == "added") "were added to the dataset" else "replace earlier ones"
    show_lines(sprintf("%.0f records %s.", delivery$rows, change))
  }
  warn_about_training(delivered[["warnings"]])
}

as_answers <- function(answers) if (length(answers) > 0) as.list(answers)
