# The node says something every 15 s.
SILENCE_SECONDS <- 60
# Longer than a node takes to start again.
PATIENCE_SECONDS <- 60
PAUSE_SECONDS <- 1

#' Stream a node's events
#'
#' Reconnects automatically after an interruption, and resumes after the last event.
#'
#' @param node A node, from [althing_connect()].
#' @param on_event A function of one event, a list of `id`, `type`, `at`, `job` and `data`. The first result that is
#'   not `NULL` ends the stream. `stream.gap` says that events were deleted before they were fetched.
#' @param job A job's id, to get only its events.
#' @param after Start after the event with this id, or at 0 for all events that the node still has; by default, only
#'   new events.
#' @return The result that ended the stream.
#' @export
althing_events <- function(node, on_event, job = NULL, after = NULL) {
  wire <- attr(node, "wire")
  path <- paste0("/events", if (!is.null(job)) paste0("?job=", utils::URLencode(job, reserved = TRUE)))
  brokenSince <- NULL
  repeat {
    ended <- tryCatch(
      read_stream(wire, path, after, function(event) {
        after <<- event$id
        brokenSince <<- NULL
        on_event(event)
      }),
      # A node that starts again is not there for a while; a refusal is final.
      node.unreachable = function(error) {
        if (!is.null(brokenSince) && Sys.time() - brokenSince > PATIENCE_SECONDS) stop(error)
      }
    )
    if (!is.null(ended)) return(ended)
    brokenSince <- brokenSince %||% Sys.time()
    Sys.sleep(PAUSE_SECONDS)
  }
}

# Why a stream does not open: a plain request is told.
refused_stream <- function(wire, path, error) {
  response <- tryCatch(perform(wire, path, 5), node.unreachable = function(error) NULL)
  if (is.null(response)) unreachable(wire$where, error) else problem(response)
}

# Server-Sent Events (WHATWG HTML section 9.2). NULL when the stream breaks off.
read_stream <- function(wire, path, after, on_event) {
  handle <- curl::new_handle()
  curl::handle_setopt(handle, .list = c(wire$options, list(low_speed_limit = 1, low_speed_time = SILENCE_SECONDS)))
  curl::handle_setheaders(handle, .list = c(
    list(authorization = paste("Bearer", wire$token)),
    if (!is.null(after)) list(`last-event-id` = sprintf("%.0f", after))
  ))
  stream <- curl::curl(paste0(base_url(wire$where), path), handle = handle)
  on.exit(close(stream))
  tryCatch(open(stream, "rb", blocking = FALSE), error = function(error) stop(refused_stream(wire, path, error)))
  repeat {
    lines <- tryCatch(readLines(stream, warn = FALSE), error = function(error) NULL)
    for (line in lines[startsWith(lines, "data: ")]) {
      ended <- on_event(with_vectors(jsonlite::fromJSON(substring(line, 7), simplifyVector = FALSE)))
      if (!is.null(ended)) return(ended)
    }
    if (is.null(lines) || !isIncomplete(stream)) return(NULL)
    if (length(lines) == 0) Sys.sleep(0.05)
  }
}
