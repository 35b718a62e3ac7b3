# The line that ends a refusal, as a call in R. A step is the node's NextStep (src/techniques/study/contract/finding.ts).

# options: the caller's arguments that are not part of the job, such as `wait`.
next_step_text <- function(step, options = list()) {
  if (is.null(step)) return(NULL)
  step <- as_plain_lists(step)
  line <- if (is.null(step[["job"]])) call_text("node$call", c(step$method, step$params)) else study_call_text(step$job, options)
  if (is.null(line)) printable(step$text) else paste0(printable(step$purpose), ", run:\n  ", line)
}

# NULL if the job has a key for which althing_study() has no argument.
study_call_text <- function(job, options = list()) {
  known <- c("name", "description", "technique", "data", "privacy", "analyses", "labels", "levels", "smallestCell", "waitFor")
  if (!all(names(job) %in% known, names(job$data) %in% c("set", "where", "derive"))) return(NULL)

  privacy <- job$privacy
  arguments <- given(
    job$analyses, data = job$data$set, where = job$data[["where"]], derive = job$data[["derive"]],
    epsilon = privacy[["epsilon"]] %||% if (!is.null(getOption("althing.epsilon"))) Inf, delta = privacy[["delta"]],
    rows_per_person = privacy[["rowsPerPerson"]], sites_per_person = privacy[["sitesPerPerson"]],
    name = if (!identical(job$name, "r-study")) job$name, purpose = job[["description"]], labels = job[["labels"]],
    levels = job[["levels"]], smallest_cell = job[["smallestCell"]], wait_for = unlist(job[["waitFor"]])
  )
  returnsResults <- !any(c("check", "wait") %in% names(options))
  paste0(call_text("althing_study", c(quote(node), arguments, options)), if (returnsResults && length(job$analyses) == 1) "[[1]]")
}

call_text <- function(name, arguments) {
  arguments <- as.list(arguments)
  keys <- names(arguments) %||% character(length(arguments))
  isPlain <- keys == "" | keys == make.names(keys)
  keys[!isPlain] <- vapply(keys[!isPlain], quote_text, "")
  paste0(name, "(", paste0(ifelse(keys == "", "", paste(keys, "= ")), vapply(arguments, value_text, ""), collapse = ", "), ")")
}

value_text <- function(value) {
  if (is.list(value) && length(value) == 0) return(deparse(value))
  if (is.list(value)) return(call_text("list", value))
  if (length(value) > 1) return(call_text("c", value))
  if (is.character(value)) quote_text(value) else expression_text(value)
}

# Other organizations choose names and levels. Every character that a terminal would obey is written as an escape.
quote_text <- function(text) {
  characters <- strsplit(gsub("([\"\\\\])", "\\\\\\1", enc2utf8(text)), "")[[1]]
  isHidden <- printable(characters) != characters | characters %in% c("\u2028", "\u2029")
  characters[isHidden] <- sprintf("\\u%04x", vapply(characters[isHidden], utf8ToInt, 0L))
  paste0("\"", paste(characters, collapse = ""), "\"")
}

# A value as it came from JSON, in lists alone, so that a list of one item is still a list when it is sent again.
as_plain_lists <- function(value) {
  if (is.null(value)) return(NULL)
  isList <- is.list(value) || inherits(value, "AsIs") || length(value) != 1
  if (isList) lapply(unclass(value), as_plain_lists) else value
}

# R cuts off a condition's message after this many bytes, 1,000 by default, which would break the line.
stop_in_full <- function(condition) {
  before <- options(warning.length = 8170)
  on.exit(options(before))
  stop(condition)
}
