#' Train the default model
#'
#' Trains a private model on a registered dataset, a file or a data frame, as `althing train` does. The node makes the
#' plan.
#'
#' @param node A node, from [althing_connect()].
#' @param data The name of a registered dataset, or a data frame. A data frame is saved as `file`, which the node keeps
#'   reading as a dataset.
#' @param epsilon What the whole training may cost.
#' @param label The column to predict. A dataset's schema has a default.
#' @param file A path on the node's machine. It needs an admin's token.
#' @param federation Whether to train together with the other members.
#' @param delta,model,hidden,where,derive,features,rows_per_person,sites_per_person,ignore As the flags of `althing
#'   train`.
#' @param bounds,categories Public knowledge, as lists named by column. They become part of the model, so never take
#'   them from the records.
#' @param wait Whether to follow the job to its end.
#' @param ... Other keys of `file` in `train.start`, such as `person`, `schema`, `sheet` or `statement`.
#' @return A list of `job`, `dataset`, the `plan` with its `hash`, `reasons` and `cost`, the parts of epsilon as
#'   `spent`, and after waiting the `model` with its test metrics. A job that does not complete raises `train.failed`.
#' @export
althing_train_model <- function(node, data = NULL, epsilon, label = NULL, file = NULL, federation = FALSE, delta = NULL,
                                model = NULL, hidden = NULL, where = NULL, derive = NULL, features = NULL,
                                rows_per_person = NULL, sites_per_person = NULL, bounds = NULL, categories = NULL,
                                ignore = NULL, wait = TRUE, ...) {
  asked <- without_nulls(list(
    epsilon = epsilon, label = label, federation = if (federation) TRUE, delta = delta, model = model, hidden = hidden,
    where = as_texts(where), derive = as_texts(derive), features = as_texts(features), rowsPerPerson = rows_per_person,
    sitesPerPerson = sites_per_person
  ))
  described <- without_nulls(list(
    bounds = as_declarations(bounds), categories = as_declarations(categories, "\""), ignore = as_texts(ignore), ...
  ))
  progress <- start_training(node, data, file, asked, described)

  started <- c(unclass(progress$started), list(spent = progress$spent))
  plan <- started$plan
  message(paste(printable(c(unlist(plan$reasons), paste("Plan:", substr(plan$hash, 1, 12)))), collapse = "\n"))
  for (text in unlist(plan$warnings)) warning(coded_caution(list(message = text, code = "train.warning")))
  if (!wait) return(invisible(started))

  job <- althing_follow(node, started$job)
  if (job$state != "completed") stop(refusal(state_text(job), "train.failed", list(job = job$id)))

  trained <- node$model$show(job = job$id)
  for (text in unlist(trained$qualityWarnings)) warning(coded_caution(list(message = text, code = "train.warning")))
  invisible(c(started, list(model = trained)))
}

start_training <- function(node, data, file, asked, described) {
  start <- function(...) call_method(attr(node, "wire"), "train.start", c(list(...), asked))
  if (is.character(data) && is.null(file)) {
    if (length(described) > 0) {
      stop(refusal(paste0("Only a file or a data frame takes ", toString(names(described)), ". A dataset has its schema."), "usage.invalid"))
    }
    return(start(data = data))
  }
  if (is.null(file) || !(is.data.frame(data) || is.null(data))) {
    stop(refusal("Pass a dataset's name, a `file`, or a data frame and the `file` to save it as.", "usage.invalid"))
  }

  # A link stays, because a file is registered under the path that the command line would use.
  path <- path.expand(file)
  if (!startsWith(path, "/")) path <- file.path(normalizePath(dirname(path)), basename(path))
  on_file <- function(...) start(file = c(list(path = path, ...), described))
  if (is.null(data)) return(on_file())

  save_frame(data, path)
  # The node doubts names that look like a record before it spends anything, but a data frame's names are certain.
  tryCatch(on_file(), data.no_header = function(refused) on_file(headerLine = 1))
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
    stop(refusal(paste0(path, " exists, and holds other records than the data frame. Choose another `file`."), "usage.invalid"))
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
