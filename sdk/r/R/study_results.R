# Turns the answer of a study (src/techniques/study/contract/answer.ts) into R objects.

# detail: a completed job, as `job.show` has it. Raises the study's warnings.
study_of <- function(detail) {
  answer <- with_site_names(detail$answer, detail[["participants"]])
  about <- list(job = detail$id, organizations = answer$organizations, promise = detail[["promise"]], labels = detail$spec[["labels"]])
  about$site_names <- site_names(detail[["participants"]])
  about$yes_no_words <- list_yes_no_words(detail$spec[["data"]][["description"]])
  about$coverage <- detail[["coverage"]]
  about$request <- request_of(detail$spec)
  sections <- unclass(detail$presentation$result$sections) %||% list(NULL)
  specs <- lapply(detail$spec$analyses, c, list(cohort = detail$spec$data))
  abouts <- lapply(seq_along(specs), function(index) c(about, index = index))
  results <- Map(analysis_result, unclass(answer$analyses), specs, sections, abouts)
  named <- vapply(answer$analyses, function(one) one[["name"]] %||% NA_character_, "")
  # A name that the analyst chose is never changed.
  labels <- ifelse(is.na(named), vapply(answer$analyses, `[[`, "", "kind"), named)
  labels[order(is.na(named))] <- make.unique(labels[order(is.na(named))], "_")
  names(results) <- labels
  warn_of_version(detail)
  # These are the warnings about the whole job. The answer's own list also repeats those of each analysis.
  for (one in detail$presentation$result[["warnings"]]) warning(coded_caution(one))
  warn_of_analyses(results)
  structure(results, class = "althing_study", job = detail$id)
}

with_site_names <- function(answer, participants) rapply(answer, named_sites, how = "replace", sites = site_names(participants))

# The organizations' names by peer id. A shared name gets the end of the id.
site_names <- function(participants) {
  sites <- frame_of(participants, c(peer = "peer", name = "organization"))
  isShared <- sites$name %in% sites$name[duplicated(sites$name)]
  sites$name[isShared] <- paste0(sites$name, " (", substring(sites$peer, nchar(sites$peer) - 5), ")")[isShared]
  stats::setNames(printable(sites$name), sites$peer)
}

# Replaces the peer ids in texts.
named_sites <- function(value, sites) {
  if (!is.character(value)) return(value)
  for (peer in names(sites)) value[] <- gsub(peer, sites[[peer]], value, fixed = TRUE)
  value
}

# Raises each warning once, with the names of all analyses that have it. The refits of drop1() share most of theirs.
warn_of_analyses <- function(results) {
  name_all <- function(labels) if (length(results) > 1) paste0(toString(labels), ": ")
  own <- lapply(results, function(result) lapply(unclass(result$warnings), function(one) list(code = one$code, message = one$message)))
  for (one in unique(do.call(c, unname(own)))) {
    hasIt <- vapply(own, function(warnings) any(vapply(warnings, identical, NA, one)), NA)
    warning(coded_caution(one, name_all(names(results)[hasIt])))
  }
  for (label in names(results)) if (inherits(results[[label]], "althing_refused")) warn_of_refusal(results[[label]], name_all(label))
}

warn_of_refusal <- function(result, prefix) {
  refused <- coded_caution(list(message = result$explanation, code = result$code), prefix, "althing_refusal_warning")
  refused$message <- paste(c(refused$message, result[["next_step"]]), collapse = "\n")
  warning(refused)
}

# section: the node's presentation of the analysis.
analysis_result <- function(answer, spec, section, about) {
  common <- c(list(kind = answer$kind), about)
  if (!is.null(answer$refused)) {
    reason <- answer$refused[["explanation"]] %||% answer$refused$reason
    # The reason of a held analysis says whether it still waits.
    verdict <- if (answer$refused$code != "study.held") "The analysis was refused: "
    refused <- list(code = answer$refused$code, explanation = paste0(verdict, printable(reason)))
    refused$remedy <- as_plain_lists(answer$refused[["remedy"]])
    refused$next_step <- next_step_text(answer$refused[["nextStep"]])
    refused$message <- paste(c(refused$explanation, refused[["next_step"]]), collapse = "\n")
    return(structure(c(common, refused), class = "althing_refused"))
  }
  shown <- shown_answer(answer, section, about$site_names)
  common <- c(common, answer[intersect(c("records", "dropped", "persons", "eventLevel"), names(answer))], shown["warnings"])
  common$dropped <- number_in(answer, "dropped")
  common <- c(common, list(answer = answer, shown = shown, section = section, tables = section_tables(section)))
  result <- function(fields, class = answer$kind) {
    structure(c(common, fields), class = c(paste0("althing_", class), "althing_analysis"))
  }
  if (all(c("formula", "coefficients", "covariance") %in% names(answer))) {
    return(complete_fit(result(study_fit_of(answer, spec, about$site_names, shown), c(paste0(answer$kind, "_fit"), "fit"))))
  }
  switch(answer$kind,
    table_one = result(table_one_of(shown)),
    kaplan_meier = result(kaplan_meier_of(shown)),
    cumulative_incidence = result(incidence_of(answer)),
    meta_analysis = result(list(rows = stacked(lapply(answer$pooled, pooled_rows)))),
    validation = result(list(rows = performance_rows(answer))),
    event_rates = result(list(rows = rate_rows(shown))),
    two_by_two = result(list(rows = two_by_two_rows(shown))),
    # A newer node may know other kinds. Its tables are all that can be read of them.
    result(list(rows = c(common$tables, list(data.frame()))[[1]]), "unknown")
  )
}

# The answer without its approximate counts. Frames and printed summaries use it.
shown_answer <- function(answer, section, sites) {
  fields <- rapply(as.list(section[["shown"]]), named_sites, how = "replace", sites = sites)
  answer[names(fields)] <- fields
  answer
}

# NA if it is hidden. A result that an earlier version saved has no `shown`.
shown_count <- function(result, field) number_in(result[["shown"]] %||% result, field)

# The node's tables by their titles, as data frames of rounded text.
section_tables <- function(section) {
  tables <- lapply(section$tables, function(table) {
    cells <- matrix(printable(as.character(unlist(table$rows))), ncol = length(table$columns), byrow = TRUE)
    indented <- unlist(table[["indented"]]) + 1
    cells[indented, 1] <- paste0("  ", cells[indented, 1])
    stats::setNames(as.data.frame(cells), printable(table$columns))
  })
  stats::setNames(tables, printable(vapply(section$tables, `[[`, "", "title")))
}

print_tables <- function(tables) {
  for (index in seq_along(tables)) {
    cat("\n", names(tables)[index], "\n", sep = "")
    cells <- as.matrix(tables[[index]])[, -1, drop = FALSE]
    rownames(cells) <- tables[[index]][[1]]
    print(cells, quote = FALSE, right = TRUE)
  }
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

counts_text <- function(result) {
  if (anyNA(c(shown_count(result, "records"), shown_count(result, "dropped")))) return(result$shown$countsText)
  paste0(
    whole(round(result$records)), " records", if (!is.null(result$persons)) paste(" of", whole(round(result$persons)), "persons"),
    " at ", result$answer[["contributors"]] %||% result$organizations, " organizations",
    if (result$dropped > 0) paste0("; ", whole(round(result$dropped)), " dropped for missing values")
  )
}

# Prints the counts, the privacy guarantee, `notes` and the warnings.
print_footer <- function(result, notes = NULL, hasCounts = TRUE) {
  counts <- if (hasCounts) paste0(counts_text(result), ".")
  event <- if (hasCounts && (result$eventLevel %||% "TRUE") != "TRUE") paste0("The event is \"", result$eventLevel, "\".")
  # A study prints what holds for all of its analyses once, at its end.
  isAlone <- !isTRUE(result[["isPart"]])
  coverage <- if (isAlone) result[["coverage"]]
  warnings <- vapply(c(unclass(coverage$warnings), unclass(result$warnings)), function(one) paste("Warning:", one$message), "")
  promise <- if (isAlone) promise_text(result$promise, is_approximate(result))
  notes <- unique(c(notes, unlist(result[["section"]][["caveats"]])))
  writeLines(c("", strwrap(printable(c(paste(counts, event), coverage$summary, notes, promise, unique(warnings))), exdent = 2)))
}

is_approximate <- function(result) has_common_baseline(result) || isTRUE(result[["answer"]][["isGrouped"]])

#' @export
nobs.althing_analysis <- function(object, ...) object$records

#' @export
print.althing_analysis <- function(x, ...) {
  writeLines(strwrap(printable(c(x$section$title %||% x$kind, paste(x$section$summary, collapse = " ")))))
  print_tables(x$tables)
  print_footer(x, unlist(x$section$notes), hasCounts = FALSE)
  invisible(x)
}

#' @export
summary.althing_analysis <- function(object, ...) object

#' @export
as.data.frame.althing_analysis <- function(x, ...) x$rows

#' @exportS3Method generics::tidy
tidy.althing_analysis <- function(x, conf.level = 0.95, ...) {
  require_node_level(conf.level)
  x$rows
}

#' @export
print.althing_study <- function(x, ...) {
  for (label in names(x)) {
    cat("$", printable(label), "\n", sep = "")
    part <- x[[label]]
    if (inherits(part, "summary.althing_fit")) part$fit$isPart <- TRUE else part$isPart <- TRUE
    print(part, ...)
    cat("\n")
  }

  first <- x[[1]][["fit"]] %||% x[[1]]
  warnings <- vapply(first$coverage$warnings, function(one) paste("Warning:", one$message), "")
  isApproximate <- any(vapply(x, function(one) is_approximate(one[["fit"]] %||% one), NA))
  writeLines(strwrap(printable(c(first$coverage$summary, promise_text(first$promise, isApproximate), warnings)), exdent = 2))
  invisible(x)
}

#' @export
summary.althing_study <- function(object, ...) {
  object[] <- lapply(object, function(one) if (inherits(one, "althing_refused")) one else summary(one, ...))
  object
}

#' @export
as.data.frame.althing_study <- function(x, ...) {
  results <- unname(unclass(x))
  counts <- lapply(c(records = "records", dropped = "dropped"), function(field) vapply(results, shown_count, 0, field))
  cbind(analysis = names(x), frame_of(results, c(kind = "kind", refused = "code")), counts)
}

#' @exportS3Method generics::glance
glance.althing_study <- function(x, ...) as.data.frame(x)

#' @exportS3Method generics::tidy
tidy.althing_study <- function(x, ...) {
  fits <- Filter(function(one) inherits(one, "althing_fit"), unclass(x))
  if (length(fits) == 0) stop("The study has no fits. Call tidy() on one of its analyses.", call. = FALSE)
  stacked(Map(function(fit, label) cbind(analysis = label, tidy.althing_fit(fit, ...)), fits, names(fits)))
}

raise_refusal <- function(result) stop_in_full(refusal(result$message, result$code, list(job = result$job)))

#' @export
print.althing_refused <- function(x, ...) {
  writeLines(c(strwrap(paste0(x[["explanation"]] %||% x$message, " (", x$code, ")")), x[["next_step"]]))
  invisible(x)
}

#' @export
summary.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
coef.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
predict.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
anova.althing_refused <- function(object, ...) raise_refusal(object)

#' @export
plot.althing_refused <- function(x, ...) raise_refusal(x)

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
