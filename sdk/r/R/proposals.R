# Proposes a training on the members' files, and waits while they approve it and measure their columns.

POLL_SECONDS <- 0.5
# The steps that can last until a person acts.
LONG_STEPS <- c("approval", "queue", "quorum")
MEASURED <- paste(
  "All members will see the following information about your file. The column names come from its header.",
  "Everything else was either measured with noise or declared by you.",
  "Measured ranges are noisy estimates, not the minimum and maximum of your data,",
  "so they can include values that never occur."
)
READ_EXACTLY <- paste(
  "All members will see the following information about your file.",
  "It was read WITHOUT NOISE, but rare values are left out and the ranges are rounded.",
  "During training, the members will also see exact sums over all members' records."
)

# Runs train.start step by step, because only a step says what will be published.
propose_training <- function(node, request, confirm) {
  progress <- call_method(attr(node, "wire"), "train.start", c(request, list(stepwise = TRUE)))
  unanswered <- NULL
  # The node would keep the run's thread for an hour. It reports a cancellation as an error.
  on.exit(if (!is.null(unanswered)) try(node$train$continue(run = unanswered, answer = "cancel"), silent = TRUE))

  warned <- character()
  while (!is.null(paused <- progress[["paused"]])) {
    unanswered <- paused$run
    warnings <- setdiff(unlist(paused$step[["warnings"]]), warned)
    warn_about_training(warnings)
    warned <- c(warned, warnings)
    isYes <- answer_step(paused$step, confirm)
    unanswered <- NULL
    progress <- node$train$continue(run = paused$run, answer = if (isYes) "yes" else "no")
  }
  progress
}

answer_step <- function(step, confirm) {
  # A line that could be a record must not become public names.
  if (step$kind != "proposal") return(step$kind != "header")

  columns <- stats::setNames(vapply(step$columns, `[[`, "", "text"), vapply(step$columns, `[[`, "", "name"))
  show_lines(c(if (step$isExact) READ_EXACTLY else MEASURED, paste0("  ", names(columns), ": ", columns)))
  is.null(confirm) || isTRUE(confirm(columns))
}

# Returns the result of train.progress once the node has submitted the training that follows a measurement.
await_training <- function(node, measurement) {
  await_state(node, measurement, ENDED)
  require_completed(node$job$show(job = measurement), "proposal")
  repeat {
    progress <- node$train$progress(job = measurement)
    if (!is.null(progress[["problem"]])) stop(refusal(printable(progress$problem), "train.failed", list(job = measurement)))
    if (!is.null(progress[["training"]])) return(progress)
    Sys.sleep(POLL_SECONDS)
  }
}

# Says whom a job waits for, and whose file did not fit, until it is in one of the states.
await_state <- function(node, job, states) {
  said <- NULL
  while (!(status <- node$job$status(job = job))$state %in% states) {
    now <- status[["now"]]
    if (isTRUE(now$step %in% LONG_STEPS) && !identical(now$message, said)) {
      said <- now$message
      show_lines(said)
    }
    Sys.sleep(POLL_SECONDS)
  }
}

# Raises train.failed, with the members' reasons, unless a job that has ended is completed.
require_completed <- function(job, subject) {
  if (job$state == "completed") return(invisible())
  refusers <- Filter(function(member) member$decision == "rejected", unclass(job$participants))
  describe <- function(member) paste0(member$organization, " refused the job: ", member[["reason"]] %||% "it gave no reason")
  summary <- paste0("The ", subject, " ended as ", job$state, ": ", job[["reason"]] %||% "see `althing job show`")
  stop(refusal(paste(printable(c(summary, vapply(refusers, describe, ""))), collapse = "\n"), "train.failed", list(job = job$id)))
}

show_lines <- function(lines) if (length(lines) > 0) message(paste(printable(lines), collapse = "\n"))

warn_about_training <- function(texts) {
  for (text in unlist(texts)) warning(coded_caution(list(message = text, code = "train.warning")))
}
