#' Save a job's report
#'
#' Writes the report that `althing job report` writes.
#'
#' @param node A node, from [althing_connect()].
#' @param job A finished job's id, a [study][althing_study], or one of its results. The report covers the whole job.
#' @param path The file, whose extension sets the format: `.html`, `.pdf`, `.docx` or `.csv`. An existing file is never overwritten.
#' @return The path, invisibly.
#' @export
study_report <- function(node, job, path) {
  format <- tolower(sub(".*\\.", ".", basename(path)))
  if (!format %in% c(".html", ".pdf", ".docx", ".csv")) stop("`path` must end in .html, .pdf, .docx or .csv.", call. = FALSE)
  if (file.exists(path)) stop(path, " exists. Choose another path.", call. = FALSE)
  id <- if (inherits(job, "althing_study")) attr(job, "job") else if (is.list(job)) job[["job"]] else job
  report <- node$call("job.report", job = id, format = substring(format, 2))
  writeBin(jsonlite::base64_dec(report$base64), path)
  invisible(path)
}
