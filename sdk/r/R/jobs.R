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
