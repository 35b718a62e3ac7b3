#' Read a job file
#'
#' @param path A YAML job file, as for `althing job submit`.
#' @return A list that you can edit and pass to `node$job$submit(spec = ...)`.
#' @export
read_job <- function(path) {
  if (!requireNamespace("yaml", quietly = TRUE)) stop("Reading job files requires the yaml package: install.packages(\"yaml\").")
  # As the node reads it: a list of one stays a list, 1e-6 is a number, and no and 01 are texts.
  number <- "^[-+]?([0-9]+\\.?[0-9]*|\\.[0-9]+)[eE][-+]?[0-9]+$"
  text <- function(value) if (grepl(number, value)) as.numeric(value) else value
  truth <- function(value) if (tolower(value) %in% c("true", "false")) as.logical(toupper(value)) else value
  # Beyond 2^31 the package would return NA.
  whole <- function(value) utils::type.convert(value, as.is = TRUE)
  handlers <- list(seq = as.list, str = text, int = whole, `int#oct` = identity, `bool#yes` = truth, `bool#no` = truth)
  job <- yaml::read_yaml(path, handlers = handlers)
  if (is.null(names(job))) stop(path, " is not a job file. It must be a YAML mapping.")
  job
}

#' Read the code that travels with a job
#'
#' Leaves out what Git ignores, hidden files, `__pycache__`, `venv` and `job.yaml`. Lists in messages what it read and
#' what it left out. A file that looks like records is an error, unless `include` names it.
#'
#' @param folder A Python trainer's folder, as for `althing job submit --code`.
#' @param include Paths in the folder to send even if Git ignores them or they look like records.
#' @return A list to pass to `node$job$submit(spec = ..., code = ...)`.
#' @export
read_code <- function(folder, include = character()) {
  if (!dir.exists(folder)) stop(folder, " is not a folder.")
  named <- sub("^(\\./)+", "", as.character(include))
  is_sent <- code_paths(folder, "", read_ignore_rules(folder), FALSE, named)
  paths <- as.character(names(is_sent)[is_sent])
  left_out <- names(is_sent)[!is_sent]

  for (path in setdiff(named, paths)) {
    stop("`include` names ", path, ", which is not a file that can be sent. Give the path of a file that is not hidden, relative to the code's folder.")
  }
  if ("train.py" %in% left_out) stop("Git ignores train.py. Change that rule, or pass include = \"train.py\".")
  # Before the size, which records often exceed.
  refuse_records(paths[is_named_like_records(paths)], named)
  sizes <- file.size(file.path(folder, paths))
  if (sum(sizes) > 512 * 1024) stop("The code is larger than 512 KiB. Keep data out of its folder.")

  files <- Map(function(path, size) {
    # An empty file is not opened, because a pipe has that size too.
    bytes <- if (size == 0) raw() else readBin(file.path(folder, path), "raw", size)
    if (any(bytes == 0) || !validUTF8(text <- rawToChar(bytes))) stop(path, " is not UTF-8 text, so nobody can review it. Remove it from the folder.")
    Encoding(text) <- "UTF-8"
    list(path = path, text = text)
  }, paths, sizes)
  refuse_records(paths[vapply(files, function(file) looks_like_records(file$path, file$text), TRUE)], named)

  message("Every member can read these files: ", paste(paths, collapse = ", "))
  if (length(left_out) > 0) message("Left out: ", paste(left_out, collapse = ", "))
  unname(files)
}

# Returns whether each path is sent, named by the path.
code_paths <- function(folder, below, rules, is_in_ignored, named) {
  entries <- sort(list.files(file.path(folder, below), all.files = TRUE, no.. = TRUE), method = "radix")
  c(logical(), unlist(lapply(entries, function(name) {
    path <- paste0(below, name)
    is_link <- nzchar(Sys.readlink(file.path(folder, path)))
    is_folder <- !is_link && dir.exists(file.path(folder, path))
    ignored <- is_in_ignored || is_ignored(rules, name, is_folder)
    is_wanted <- any(named == path | startsWith(named, paste0(path, "/")))
    if (grepl("(^|/)(\\.[^/]*|__pycache__|venv)$|^job\\.yaml$", path) || (ignored && !is_wanted)) return(stats::setNames(FALSE, path))
    if (is_link) stop(path, " is a link. Replace it with a copy.")
    if (is_folder) code_paths(folder, paste0(path, "/"), enter_folder(rules, name), ignored, named) else stats::setNames(TRUE, path)
  })))
}

refuse_records <- function(paths, named) {
  unnamed <- setdiff(paths, named)
  if (length(unnamed) == 0) return(invisible())
  stop(
    "Every member could read what looks like records in ", paste(unnamed, collapse = ", "), ". Move records out of the folder, ",
    "or list them in .gitignore. To send public data, pass include = ", deparse1(c(named, unnamed)), ".",
    call. = FALSE
  )
}
