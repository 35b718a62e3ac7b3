#' Train the default model
#'
#' Trains the default model on a registered dataset, a file or a data frame, as `althing train` does. The node makes the
#' plan. Give one of `epsilon`, `exact` and `again`.
#'
#' @param node A node, from [althing_connect()].
#' @param data The name of a registered dataset, or a data frame. A data frame is saved as `file`, which the node keeps
#'   reading as a dataset.
#' @param epsilon What the whole training may cost.
#' @param label The column to predict. A dataset's schema has a default.
#' @param file A path on the node's machine. It needs an admin's token. With `federation`, the call shows what it
#'   publishes about the file, and each other member calls [althing_approve_training()] with its own.
#' @param federation Whether to train together with the other members.
#' @param delta,model,hidden,where,derive,features,rows_per_person,sites_per_person,ignore,rounds,wait_for As the flags
#'   of `althing train`.
#' @param bounds,categories Public knowledge, as lists named by column. They become part of the model, so never take
#'   them from the records.
#' @param wait Whether to follow the job to its end.
#' @param ... Other keys of `file` in `train.start`, such as `person`, `schema`, `sheet` or `statement`.
#' @param exact Whether to train without noise, and so without differential privacy. The other participants see exact
#'   sums.
#' @param time,event,horizons Train a survival model, in place of `label`. `event` is a column, or `"COLUMN=VALUE"`.
#'   With `label`, `event` is the class whose risk the model predicts.
#' @param again The name of an earlier training or of its dataset. It is repeated with its choices, after `file` or else
#'   the dataset's new records are added. It needs an admin's token.
#' @param accept_mapping,answers With `again`, as for [althing_approve_training()].
#' @param name The job's name. For a file without `federation`, what the new dataset is named after.
#' @param confirm With a file and `federation`, a function that gets the text that will be published for each column,
#'   and returns whether to propose it. By default, the call does not ask.
#' @param leave_sites_out With `exact` and `federation`, whether to also validate by leaving out each organization in
#'   turn. The participants learn each organization's own totals. The result is in the job's `answer`.
#' @param expected_records With a dataset, `federation` and `epsilon`, about how many records or persons all members
#'   have together. The settings follow from it, so give it if this organization has none.
#' @return A list of `job`, `dataset`, the `plan` with its `hash`, `reasons` and `cost`, the parts of epsilon as
#'   `spent`, and after waiting the `model` with its test metrics. A job that does not complete raises `train.failed`.
#'   A plan with `exact` costs no budget, and has no privacy guarantee.
#'
#'   For a file in a federation, `proposal` is the id that the members approve. Without waiting, a private training has
#'   no `job` or `plan` yet. Repeat the call to follow it, which costs nothing more.
#' @export
althing_train_model <- function(node, data = NULL, epsilon = NULL, label = NULL, file = NULL, federation = FALSE,
                                delta = NULL, model = NULL, hidden = NULL, where = NULL, derive = NULL, features = NULL,
                                rows_per_person = NULL, sites_per_person = NULL, bounds = NULL, categories = NULL,
                                ignore = NULL, wait = TRUE, ..., exact = FALSE, time = NULL, event = NULL,
                                horizons = NULL, again = NULL, accept_mapping = FALSE, answers = NULL, name = NULL,
                                rounds = NULL, wait_for = NULL, confirm = NULL, leave_sites_out = FALSE,
                                expected_records = NULL) {
  if (is.null(again) && exact == !is.null(epsilon)) {
    text <- "Give either `epsilon`, for differential privacy, or `exact = TRUE`, to train without noise."
    stop(refusal(text, "usage.invalid"))
  }
  namesDataset <- !is.null(file) && !federation
  asked <- without_nulls(list(
    epsilon = epsilon, exact = if (exact) TRUE, label = label, time = time, event = event,
    horizons = as_array(unname(horizons)), again = again, acceptMapping = if (accept_mapping) TRUE,
    answers = as_answers(answers), name = if (!namesDataset) name, federation = if (federation) TRUE, waitFor = wait_for,
    delta = delta, model = model, hidden = hidden, rounds = rounds, where = as_texts(where), derive = as_texts(derive),
    features = as_texts(features), rowsPerPerson = rows_per_person, sitesPerPerson = sites_per_person,
    leaveSitesOut = if (leave_sites_out) TRUE, expectedRecords = expected_records
  ))
  described <- without_nulls(list(
    bounds = as_declarations(bounds), categories = as_declarations(categories, "\""), ignore = as_texts(ignore),
    name = if (namesDataset) name, ...
  ))
  progress <- restating_choices(start_training(node, data, file, asked, described, confirm))
  report_delivery(progress[["delivered"]])

  started <- c(unclass(progress[["started"]]), list(spent = progress$spent))
  if (!is.null(progress[["proposed"]])) started <- follow_proposal(node, progress, wait)
  plan <- started[["plan"]]
  if (!is.null(plan)) show_lines(c(unlist(plan$reasons), paste("Plan:", substr(plan$hash, 1, 12))))
  warn_about_training(plan$warnings)
  invisible(if (wait) c(started, list(model = await_model(node, started$job))) else started)
}

start_training <- function(node, data, file, asked, described, confirm) {
  isProposal <- !is.null(file) && isTRUE(asked[["federation"]])
  if (!is.null(confirm) && !isProposal) stop(refusal("`confirm` needs a `file` and `federation = TRUE`.", "usage.invalid"))
  start <- function(...) {
    request <- c(list(...), asked)
    if (isProposal) propose_training(node, request, confirm) else call_method(attr(node, "wire"), "train.start", request)
  }
  if (is.null(file)) {
    if (!(is.character(data) || (is.null(data) && !is.null(asked[["again"]])))) {
      stop(refusal("Pass a dataset's name, a `file`, or a data frame and the `file` to save it as.", "usage.invalid"))
    }
    if (length(described) > 0) {
      stop(refusal(paste0("You can pass ", toString(names(described)), " only with a file or a data frame. A dataset already has a schema."), "usage.invalid"))
    }
    return(start(data = data))
  }

  path <- place_file(data, file)
  on_file <- function(...) start(file = c(list(path = path, ...), described))
  if (is.null(data)) return(on_file())
  # The node doubts names that look like a record before it spends anything, but a data frame's names are certain.
  tryCatch(on_file(), data.no_header = function(refused) on_file(headerLine = 1))
}

follow_proposal <- function(node, progress, wait) {
  proposed <- progress$proposed
  spent <- progress$spent
  proposal <- proposed[["measurement"]]
  warn_about_training(proposed$notices)
  verb <- if (is.null(proposed[["earlier"]])) "Proposed" else "No budget is spent again, because this was already proposed"
  show_lines(sprintf("%s as job %s (%s). Each of the other members approves it with its own data file.", verb, proposed$name, substr(proposal, 1, 12)))

  # Without noise, the members approve the training itself.
  if (wait && !identical(proposed[["training"]], proposal)) {
    proposed <- await_training(node, proposal)
    spent$description <- spent$description + proposed$measurementEpsilon
  }
  started <- list(proposal = proposal, dataset = proposed$dataset, spent = spent)
  if (is.null(proposed[["training"]])) return(started)

  plan <- c(proposed$plan, list(warnings = proposed$warnings))
  started$spent$training <- plan$cost$jobEpsilon
  c(started, list(job = proposed$training, plan = plan))
}

await_model <- function(node, job) {
  await_state(node, job, c("running", "waiting", ENDED))
  ended <- althing_follow(node, job)
  require_completed(ended, "training")
  for (notice in ended[["codedNotices"]]) if (notice$code == "job.records_omitted") warning(coded_caution(notice))

  trained <- node$model$show(job = job)
  warn_about_training(trained$qualityWarnings)
  trained
}

# Returns the absolute path of `file`, after saving the data frame there if there is one.
place_file <- function(frame, file) {
  if (!is.null(frame) && !is.data.frame(frame)) {
    stop(refusal("With a `file`, `data` must be a data frame, which is saved as that file.", "usage.invalid"))
  }
  # A link stays, because a file is registered under the path that the command line would use.
  path <- path.expand(file)
  if (!startsWith(path, "/")) path <- file.path(normalizePath(dirname(path)), basename(path))
  if (!is.null(frame)) save_frame(frame, path)
  path
}

# Never replaces a file, which may be a registered dataset.
save_frame <- function(frame, path) {
  folder <- tempfile("althing-frame-")
  dir.create(folder, mode = "0700")
  on.exit(unlink(folder, recursive = TRUE))
  written <- write_frames(list(frame = frame), folder)
  bytes_of <- function(name) readBin(name, "raw", file.size(name))

  if (!file.exists(path)) {
    if (!file.copy(written, path)) stop(refusal(paste0(path, " cannot be written. Choose another `file`."), "usage.invalid"))
  } else if (dir.exists(path) || !identical(bytes_of(path), bytes_of(written))) {
    stop(refusal(paste0(path, " already exists, and its contents differ from the data frame. Choose another `file`."), "usage.invalid"))
  }
}

without_nulls <- function(values) Filter(Negate(is.null), values)

as_texts <- function(values) if (!is.null(values)) as.list(unname(as.character(values)))

# Writes declarations as the flags do. Categories are quoted as in CSV.
as_declarations <- function(columns, quote = "") {
  if (is.null(columns)) return(NULL)
  spelled <- function(values) paste0(quote, gsub("\"", "\"\"", as.character(values), fixed = TRUE), quote, collapse = ",")
  as_texts(paste0(names(columns), "=", vapply(columns, spelled, "")))
}
