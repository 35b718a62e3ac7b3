#' Weights of a trained model
#'
#' @param node A node, from [althing_connect()].
#' @param job A job's id.
#' @param personal Whether to read this organization's personalized model, if the job trains one.
#' @return A list: `network`, layer by layer, and `weights`, arrays by name, in the network's own shapes: a dense
#'   layer's scores are `x %*% kernel + bias`. The weights of an R trainer's job are its rounds' sums, not its
#'   coefficients, and a warning says so: [glm_result()] returns the fit.
#' @export
althing_weights <- function(node, job, personal = FALSE) {
  file <- exported_tensors(node, job, personal)
  weights <- lapply(file$arrays, function(array) in_shape(array$values, array$shape))
  if (identical(names(weights), "sums") && nrow(weights$sums) == SUM_ROWS) {
    warning("Job ", job, " stored its rounds' sums, not coefficients. glm_result() returns the fit of an R trainer's job.", call. = FALSE)
  }
  list(network = jsonlite::fromJSON(file$metadata$model, simplifyVector = FALSE), weights = weights)
}

exported_tensors <- function(node, job, personal = FALSE) {
  exported <- node$model$export(job = job, format = "safetensors", personal = if (personal) TRUE)
  isFile <- vapply(exported$files, function(file) endsWith(file$name, ".safetensors"), NA)
  read_safetensors(fetch(node, exported$files[[which(isFile)[1]]]$path))
}

# R's arrays run down their first dimension, files along the last.
in_shape <- function(values, shape) {
  if (length(shape) < 2) return(values)
  aperm(array(values, rev(shape)))
}

#' Write a trained model to files
#'
#' @param node A node, from [althing_connect()].
#' @param job A job's id.
#' @param directory The output directory. Existing files are never overwritten.
#' @param format `"onnx"`; `"xgboost"` for tree models; `"tfjs"` or `"safetensors"` for networks.
#' @param horizons For a survival model, the ascending times at which the file gives risks.
#' @param analysis For a study with several fits, the name of an analysis, or its number from 1.
#' @return The paths: the model first, then its card and, if it has any, its feature effect curves.
#' @export
althing_export <- function(node, job, directory, format = "onnx", horizons = NULL, analysis = NULL) {
  files <- node$model$export(job = job, format = format, horizons = horizons, analysis = analysis)$files
  paths <- file.path(directory, basename(vapply(files, function(file) file$name, "")))
  taken <- paths[file.exists(paths)]
  if (length(taken) > 0) stop(taken[1], " exists. Choose another directory.", call. = FALSE)
  contents <- lapply(files, function(file) fetch(node, file$path))
  dir.create(directory, recursive = TRUE, showWarnings = FALSE)
  Map(writeBin, contents, paths)
  paths
}
