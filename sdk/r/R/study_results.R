# Turns the answer of a study (src/techniques/study/contract/answer.ts) into R objects.

# detail: a completed job, as `job.show` has it. Raises the study's warnings.
study_of <- function(detail) {
  answer <- detail$answer
  about <- list(job = detail$id, organizations = answer$organizations, promise = detail[["promise"]])
  results <- Map(analysis_result, unclass(answer$analyses), unclass(detail$spec$analyses), list(about))
  named <- vapply(answer$analyses, function(one) one[["name"]] %||% NA_character_, "")
  # A name that the analyst chose is never changed.
  labels <- ifelse(is.na(named), vapply(answer$analyses, `[[`, "", "kind"), named)
  labels[order(is.na(named))] <- make.unique(labels[order(is.na(named))], "_")
  names(results) <- labels
  for (one in answer$warnings) if (!startsWith(one$message, "analyses[")) warning(coded_caution(one))
  for (label in labels) warn_of_analysis(results[[label]], if (length(labels) > 1) paste0(label, ": "))
  structure(results, class = "althing_study", job = detail$id)
}

warn_of_analysis <- function(result, prefix) {
  for (one in result$warnings) warning(coded_caution(one, prefix))
  if (inherits(result, "althing_refused")) warning(coded_caution(result, prefix, "althing_refusal_warning"))
}

analysis_result <- function(answer, spec, about) {
  common <- c(list(kind = answer$kind), about)
  if (!is.null(answer$refused)) {
    refused <- list(code = answer$refused$code, message = paste("The analysis was refused:", printable(answer$refused$reason)))
    return(structure(c(common, refused), class = "althing_refused"))
  }
  common <- c(common, answer[intersect(c("records", "dropped", "persons", "eventLevel", "warnings"), names(answer))])
  switch(answer$kind,
    table_one = structure(c(common, table_one_of(answer)), class = c("althing_table_one", "althing_analysis")),
    kaplan_meier = structure(c(common, kaplan_meier_of(answer)), class = c("althing_kaplan_meier", "althing_analysis")),
    structure(c(common, study_fit_of(answer, spec)), class = c("althing_fit", "althing_analysis"))
  )
}

# JSON's null, and a field that is absent, are NA.
number_in <- function(row, field) as.numeric(row[[field]] %||% NA)
text_in <- function(row, field) as.character(row[[field]] %||% NA)

# A data frame of rows. Each of `texts` and `numbers` maps its columns to the rows' fields.
frame_of <- function(rows, texts = NULL, numbers = NULL) {
  list2DF(c(
    lapply(texts, function(field) vapply(rows, text_in, "", field)),
    lapply(numbers, function(field) vapply(rows, number_in, 0, field))
  ))
}

stacked <- function(frames) do.call(rbind, c(unname(frames), make.row.names = FALSE))

test_text <- function(test, digits) {
  paste0(
    test$name, " test: ", format(test$statistic, digits = digits), " on ", toString(test$degreesOfFreedom),
    " degrees of freedom, p ", sub("^([0-9])", "= \\1", format.pval(test$pValue, digits = digits))
  )
}

# Prints the counts, the privacy guarantee, `notes` and the warnings.
print_footer <- function(result, notes = NULL) {
  counts <- paste0(
    whole(round(result$records)), " records", if (!is.null(result$persons)) paste(" of", whole(round(result$persons)), "persons"),
    " at ", result$organizations, " organizations",
    if (result$dropped > 0) paste0("; ", whole(round(result$dropped)), " dropped for missing values"), "."
  )
  event <- if (!is.null(result$eventLevel)) paste0("The event is \"", result$eventLevel, "\".")
  warnings <- vapply(result$warnings, function(one) paste("Warning:", one$message), "")
  writeLines(c("", strwrap(printable(c(paste(counts, event), notes, promise_text(result$promise), warnings)), exdent = 2)))
}

#' @export
nobs.althing_analysis <- function(object, ...) object$records

#' @export
print.althing_study <- function(x, ...) {
  for (label in names(x)) {
    cat("$", printable(label), "\n", sep = "")
    print(x[[label]], ...)
    cat("\n")
  }
  invisible(x)
}

#' @export
summary.althing_study <- function(object, ...) {
  object[] <- lapply(object, function(one) if (inherits(one, "althing_refused")) one else summary(one, ...))
  object
}

#' @export
as.data.frame.althing_study <- function(x, ...) {
  rows <- frame_of(unname(unclass(x)), c(kind = "kind", refused = "code"), c(records = "records", dropped = "dropped"))
  cbind(analysis = names(x), rows)
}

#' @exportS3Method generics::glance
glance.althing_study <- function(x, ...) as.data.frame(x)

#' @exportS3Method generics::tidy
tidy.althing_study <- function(x, ...) {
  fits <- Filter(function(one) inherits(one, "althing_fit"), unclass(x))
  if (length(fits) == 0) stop("The study has no fits. Call tidy() on one of its analyses.", call. = FALSE)
  stacked(Map(function(fit, label) cbind(analysis = label, tidy.althing_fit(fit, ...)), fits, names(fits)))
}

raise_refusal <- function(result) stop(refusal(result$message, result$code, list(job = result$job)))

#' @export
print.althing_refused <- function(x, ...) {
  writeLines(strwrap(paste0(x$message, " (", x$code, ")")))
  invisible(x)
}

#' @export
summary.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
coef.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
vcov.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
nobs.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
logLik.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
confint.althing_refused <- function(object, parm, level = 0.95, ...) raise_refusal(object)

#' @export
as.data.frame.althing_refused <- function(x, ...) raise_refusal(x)

#' @exportS3Method generics::tidy
tidy.althing_refused <- function(x, ...) raise_refusal(x)

#' @exportS3Method generics::glance
glance.althing_refused <- function(x, ...) raise_refusal(x)
