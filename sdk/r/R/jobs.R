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
#' Lists the files in a message. Leaves out hidden files, `__pycache__`, `venv` and `job.yaml`.
#'
#' @param folder A Python trainer's folder, as for `althing job submit --code`.
#' @return A list to pass to `node$job$submit(spec = ..., code = ...)`.
#' @export
read_code <- function(folder) {
  if (!dir.exists(folder)) stop(folder, " is not a folder.")
  paths <- code_paths(folder, "")
  sizes <- file.size(file.path(folder, paths))
  if (sum(sizes) > 512 * 1024) stop("The code is larger than 512 KiB. Keep data out of its folder.")
  files <- Map(function(path, size) {
    # An empty file is not opened, because a pipe has that size too.
    bytes <- if (size == 0) raw() else readBin(file.path(folder, path), "raw", size)
    if (any(bytes == 0) || !validUTF8(text <- rawToChar(bytes))) stop(path, " is not UTF-8 text, so nobody can review it. Remove it from the folder.")
    Encoding(text) <- "UTF-8"
    list(path = path, text = text)
  }, paths, sizes)
  message("Every member can read these files: ", paste(paths, collapse = ", "))
  unname(files)
}

code_paths <- function(folder, below) {
  paths <- paste0(below, list.files(file.path(folder, below)), recycle0 = TRUE)
  paths <- paths[!grepl("(^|/)(__pycache__|venv)$|^job\\.yaml$", paths)]
  as.character(unlist(lapply(paths, function(path) {
    if (nzchar(Sys.readlink(file.path(folder, path)))) stop(path, " is a link. Replace it with a copy.")
    if (dir.exists(file.path(folder, path))) code_paths(folder, paste0(path, "/")) else path
  })))
}
