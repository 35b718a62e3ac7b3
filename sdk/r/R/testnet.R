TESTNET_POLL_SECONDS <- 0.1
# What a node takes for missing in a file, unless the schema lists it (src/data/features/cellCodes.ts).
MISSING_WORDS <- c("na", "n/a", "#n/a", "#nv", "nan", "null", "none", "nil", "(null)", "\\n", "-", "--", ".", "?")

#' Turn a data frame into a federation on this machine
#'
#' Starts one node for each site, with its share of the records, by running `althing testnet --keep`. Every node approves
#' every job. `close()` or the end of R stops the nodes and removes the copies of the records.
#'
#' @param data A data frame, or a named list with one for each site. Factors keep the order of their levels. Durations
#'   become numbers in the schema's unit, or else in days.
#' @param site_column The column that names each record's site. Without it, one data frame is split at random.
#' @param label The column that models predict. Studies and queries need none.
#' @param nodes The number of sites, 5 by default. With `site_column`, the smallest sites are merged.
#' @param name The dataset's name in jobs, `records` by default.
#' @param person The column that identifies persons, or `FALSE` to protect single rows. By default, a column named like
#'   `patient_id`.
#' @param ignore Columns to leave out.
#' @param schema The file of a public schema. Without it, one is inferred for rehearsal only.
#' @param command The shell command that starts the command line. Defaults to `ALTHING_COMMAND`, or the installed `althing`.
#' @param mapping The file that relates the frames' names, codes and units to the schema.
#' @param clusters Columns of groups within sites, such as hospitals. A random split keeps each group whole.
#' @param accept Confirms that values such as 999 are real, and no codes for missing values.
#' @return The first site's node, as from [althing_connect()]. Its attribute `directories` has each site's data directory.
#' @examples
#' \dontrun{
#' node <- althing_testnet(survival::lung, site_column = "inst", nodes = 3)
#' close(node)
#' }
#' @export
althing_testnet <- function(data, site_column = NULL, label = NULL, nodes = NULL, name = NULL, person = NULL,
                            ignore = NULL, schema = NULL, command = NULL, mapping = NULL, clusters = NULL,
                            accept = FALSE) {
  # The nodes have their own copies by the time that this folder is removed.
  folder <- tempfile("althing-frames-")
  dir.create(folder, mode = "0700")
  on.exit(unlink(folder, recursive = TRUE))
  frames <- frames_of(data)
  given <- list(
    `site-column` = site_column, label = label, nodes = nodes, name = name, person = if (!isFALSE(person)) person,
    ignore = ignore, schema = if (!is.null(schema)) path.expand(schema), data = write_frames(frames, folder),
    mapping = if (!is.null(mapping)) path.expand(mapping), cluster = clusters,
    `categories-file` = if (is.null(schema)) write_categories(frames, folder)
  )
  flags <- unlist(Map(function(flag, values) sprintf("--%s=%s", flag, as.character(values)), names(given), given))
  if (isFALSE(person)) flags <- c(flags, "--no-person")
  if (isTRUE(accept)) flags <- c(flags, "--accept")

  output <- tempfile("althing-output-")
  file.create(output)
  command <- command %||% find_command()
  started <- paste(command, "testnet --keep --no-job --json --stop-with-input", paste(shQuote(flags), collapse = " "))
  script <- sprintf("exec >%s 2>&1; %s; echo \"ended $?\"", shQuote(output), started)
  # The testnet stops when this pipe closes, also if R is killed. In its own session, Ctrl-C does not reach it.
  process <- list2env(list(output = output, shown = 0))
  process$input <- pipe(paste(if (nzchar(Sys.which("setsid"))) "setsid", "sh -c", shQuote(script)), "w")
  reg.finalizer(process, stop_testnet, onexit = TRUE)
  directories <- NULL
  on.exit(if (is.null(directories)) stop_testnet(process), add = TRUE, after = FALSE)
  directories <- wait_for_nodes(process)

  node <- althing_connect(directories[[1]])
  structure(node, class = c("althing_testnet", class(node)), directories = directories, process = process)
}

#' @export
close.althing_testnet <- function(con, ...) stop_testnet(attr(con, "process"))

# Closing the pipe waits for the testnet to remove its files.
stop_testnet <- function(process) {
  input <- process$input
  process$input <- NULL
  if (!is.null(input)) close(input)
  unlink(process$output)
  invisible(NULL)
}

frames_of <- function(data) {
  frames <- if (is.data.frame(data)) list(frame = data) else data
  if (!is.list(frames) || is.null(names(frames)) || !all(vapply(frames, is.data.frame, TRUE))) {
    stop(refusal("Pass a data frame, or a named list with one for each site.", "usage.invalid"))
  }
  frames
}

# Writes one file for each data frame. The testnet names a site after its file.
write_frames <- function(frames, folder) {
  paths <- file.path(folder, paste0(gsub("/", "-", names(frames), fixed = TRUE), ".csv"))
  for (site in seq_along(frames)) {
    frame <- as.data.frame(frames[[site]])
    frame[] <- Map(spelled_column, frame, names(frame))
    utils::write.csv(frame, paths[site], row.names = FALSE, na = "", fileEncoding = "UTF-8")
  }
  paths
}

# A difftime or hms, or a duration or period of the package lubridate.
is_duration <- function(column) inherits(column, c("difftime", "Duration", "Period"))

# write.csv() would drop the unit of a duration, and all but 15 digits of a long code.
spelled_column <- function(column, name) {
  if (is_duration(column)) {
    seconds <- if (inherits(column, "difftime")) as.numeric(column, units = "secs") else as.numeric(column)
    return(ifelse(is.finite(seconds), sprintf("%sPT%.6fS", ifelse(seconds < 0, "-", ""), abs(seconds)), NA))
  }
  if ((is.character(column) || is.factor(column)) && any(trimws(column) == "", na.rm = TRUE)) {
    message("In column \"", printable(name), "\", empty strings are treated as missing.")
  }
  isLong <- is.double(column) && !is.object(column) && is.null(dim(column)) &&
    any(abs(column) >= 1e15, na.rm = TRUE) && all(column == round(column), na.rm = TRUE)
  if (isLong) ifelse(is.na(column), NA, sprintf("%.0f", column)) else column
}

# Writes the levels of factors, and of texts that a CSV file would turn into numbers or gaps. They are merged as by rbind().
write_categories <- function(frames, folder) {
  levels_of <- function(name) {
    columns <- lapply(frames, `[[`, name)
    is_factor <- any(vapply(columns, is.factor, TRUE))
    if (!is_factor && !all(vapply(columns, is.character, TRUE))) return(NULL)
    texts <- sort(setdiff(unlist(lapply(columns, as.character)), c(NA, "")))
    has_word <- any(tolower(trimws(texts)) %in% MISSING_WORDS)
    if (!is_factor && !has_word && anyNA(suppressWarnings(as.numeric(texts)))) return(NULL)
    setdiff(c(unlist(lapply(columns, levels)), texts), NA)
  }
  categories <- Filter(length, sapply(unique(unlist(lapply(frames, names))), levels_of, simplify = FALSE))
  if (length(categories) == 0) return(NULL)

  path <- file.path(folder, "categories.json")
  jsonlite::write_json(categories, path)
  path
}

is_event <- function(lines) startsWith(lines, "{") & vapply(lines, jsonlite::validate, TRUE, USE.NAMES = FALSE)

events_named <- function(lines, name) {
  Filter(function(one) identical(one$event, name), lapply(lines[is_event(lines)], jsonlite::fromJSON))
}

# Restates a message's advice in the arguments of the function, because a session cannot pass flags.
with_arguments <- function(message) {
  message <- gsub("--nodes N", "nodes = N", gsub("--site-column", "`site_column`", restate_choices(message)))
  message <- gsub("--(nodes|label|ignore|schema|mapping)\\b", "`\\1`", message)
  if (!grepl("--(decimal|date-format|missing-values)\\b", message)) {
    return(message)
  }
  paste(message, "In a data frame, convert the column instead, with as.numeric or as.Date.")
}

# Shows the notices that the testnet has printed since the last call, such as the findings on a flagged study.
show_notices <- function(process) {
  notices <- events_named(readLines(process$output, warn = FALSE, encoding = "UTF-8"), "notice")
  for (one in notices[seq_along(notices) > process$shown]) message(encodeString(with_arguments(one$notice)))
  process$shown <- length(notices)
}

# Shows the testnet's notices, and returns each site's data directory.
wait_for_nodes <- function(process) {
  named <- function(name) events_named(lines, name)
  repeat {
    lines <- readLines(process$output, warn = FALSE, encoding = "UTF-8")
    ended <- grep("^ended [0-9]+$", lines, value = TRUE)
    if (length(ended) + length(named("testnet.kept")) > 0) break
    Sys.sleep(TESTNET_POLL_SECONDS)
  }

  show_notices(process)
  for (one in named("failed")) stop(refusal(with_arguments(one$message), one$code))
  for (one in named("testnet.kept")) return(stats::setNames(one$nodes$dataDirectory, one$nodes$organization))
  text <- paste(setdiff(lines[!is_event(lines)], ended), collapse = "\n")
  if (ended[[1]] == "ended 127") {
    stop(refusal(paste0(text, ". ", HOW_TO_INSTALL), "testnet.not_installed"))
  }
  stop(refusal(
    if (nzchar(text)) with_arguments(text) else "The testnet ended before its nodes were ready.",
    if (ended[[1]] == "ended 2") "usage.invalid" else "testnet.failed"
  ))
}
