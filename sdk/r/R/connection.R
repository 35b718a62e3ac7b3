# These wait for a pass over a dataset, for which the node allows a day.
PASS_METHODS <- c("data.extend", "data.match", "job.file", "query.ask", "query.release", "train.continue", "train.start")
PASS_SECONDS <- 86430
# These may wait for a trainer's code to load, for up to the node's `bundles.startMinutes`.
STARTING_METHODS <- c("job.approve", "job.check", "job.keys", "job.plan", "job.submit", "schedule.add", "trainer.check", "trainer.trial")
STARTING_SECONDS <- 90150
# These may read the node's whole journal or audit log, and have no time limit.
UNTIMED_METHODS <- c(
  "audit.verify", "budget.audit", "compliance.agreement", "compliance.applicability", "compliance.attest",
  "compliance.profile", "compliance.records", "compliance.report", "compliance.review", "compliance.status",
  "compliance.withdraw"
)
# As long as any other method of the node may take, and a little more.
CALL_SECONDS <- 150

#' Connect to an Althing node
#'
#' Without arguments, it uses the command line's defaults: `ALTHING_URL` or `ALTHING_SOCKET`, `ALTHING_TOKEN_FILE`,
#' and `ALTHING_DATA_DIR` or `~/.althing`. Root without `~/.althing` gets the system service.
#'
#' @param directory The node's data directory.
#' @param url `https://HOST:PORT`, as configured in the node's `rpc.http`. Only loopback addresses may use `http://`.
#' @param token A token from `althing token create`. Defaults to the token in the data directory.
#' @param certificate_authority A PEM file, if a private CA signed the node's certificate.
#' @return The node. `node$job$submit(spec = ...)` calls the method `job.submit`, and likewise for all
#'   [methods][althing_methods]; `node$call("job.submit", spec = ...)` also calls methods that are newer than this
#'   package.
#'
#'   If the node refuses a call, the error's class is its error code, as documented for each method:
#'   `tryCatch(..., data.not_found = function(refused) refused$facts)`. All errors also have the class `althing_error`, including
#'   `node.unreachable`, `node.no_token` and `node.bad_address`.
#' @examples
#' \dontrun{
#' node <- althing_connect()
#' as.data.frame(node$job$list())
#' }
#' @export
althing_connect <- function(directory = NULL, url = NULL, token = NULL, certificate_authority = NULL) {
  given <- function(name) if (is.null(directory) && nzchar(Sys.getenv(name))) Sys.getenv(name)
  folder <- data_directory(directory)
  url <- url %||% given("ALTHING_URL")
  where <- if (is.null(url)) given("ALTHING_SOCKET") %||% file.path(folder, "rpc.sock") else checked_url(url)
  token <- token %||% read_token(given("ALTHING_TOKEN_FILE") %||% file.path(folder, "admin.token"))
  wire <- list(where = where, options = wire_options(where, certificate_authority), token = token)
  call <- function(method, ...) call_method(wire, method, list(...))
  node <- methods_of(function(method, parameters) call_method(wire, method, parameters))
  structure(c(node, list(call = call)), class = "althing_node", wire = wire)
}

#' @export
print.althing_node <- function(x, ...) {
  areas <- setdiff(names(x), "call")
  cat("Althing node at ", attr(x, "wire")$where, "\n", "node$AREA$METHOD(...): ", toString(areas), "\n", sep = "")
  invisible(x)
}

`%||%` <- function(value, fallback) if (is.null(value)) fallback else value

# The name that the node records with the data directory's token, as the command line chooses it. NULL if there is none.
user_header <- function() {
  names <- c(Sys.getenv(c("ALTHING_USER", "SUDO_USER")), setdiff(Sys.info()[["effective_user"]], "unknown"))
  name <- Find(nzchar, names)
  if (is.null(name)) return(NULL)
  # In the C locale, the bytes are already UTF-8, and converting would escape them.
  paste0("%", charToRaw(if (validUTF8(name)) name else enc2utf8(name)), collapse = "")
}

read_token <- function(path) {
  if (file.access(path, 4) == 0) return(read_token_file(path))
  remedy <- suggest_service(dirname(path)) %||% paste(
    "Pass the node's data directory, which you must own, or a `token` from `althing token create NAME --role ROLE`.",
    "If you have no node yet, run `althing setup`."
  )
  stop(refusal(paste0("Cannot read a token at ", path, ". ", remedy), "node.no_token"))
}

# An eavesdropper could steal a token that is sent unencrypted.
checked_url <- function(url) {
  if (grepl("^(https://[^/?#@]+|http://(127\\.0\\.0\\.1|\\[::1\\]|localhost)(:[0-9]+)?)/?$", url)) {
    return(sub("/$", "", url))
  }
  stop(refusal(
    paste(url, "is not a valid node address. Use https://HOST:PORT, or http:// with a loopback address."),
    "node.bad_address"
  ))
}

# Options of curl. No proxy stands before a socket or the node's own machine.
wire_options <- function(where, certificate_authority = NULL) {
  if (!grepl("://", where, fixed = TRUE)) return(list(unix_socket_path = where, noproxy = "*"))
  c(
    if (startsWith(where, "http://")) list(noproxy = "*"),
    if (!is.null(certificate_authority)) list(cainfo = path.expand(certificate_authority))
  )
}

base_url <- function(where) if (grepl("://", where, fixed = TRUE)) where else "http://localhost"

# A request's answer, whatever its status. Raises node.unreachable.
perform <- function(wire, path, seconds, body = NULL) {
  request <- httr2::request(paste0(base_url(wire$where), path))
  request <- do.call(httr2::req_options, c(list(request), wire$options))
  request <- httr2::req_headers(request, Authorization = paste("Bearer", wire$token), `Althing-User` = user_header())
  if (is.finite(seconds)) request <- httr2::req_timeout(request, seconds)
  request <- httr2::req_error(request, is_error = function(response) FALSE)
  if (!is.null(body)) request <- httr2::req_body_raw(request, body$bytes, body$type)
  tryCatch(httr2::req_perform(request), error = function(error) stop(unreachable(wire$where, error)))
}

accepted <- function(response) {
  if (httr2::resp_status(response) >= 400) stop(problem(response))
  response
}

call_method <- function(wire, method, parameters) {
  body <- list(bytes = charToRaw(json_of(parameters)), type = "application/json")
  seconds <- if (method %in% PASS_METHODS) PASS_SECONDS else CALL_SECONDS
  if (method %in% STARTING_METHODS) seconds <- STARTING_SECONDS
  if (method %in% UNTIMED_METHODS) seconds <- Inf
  response <- accepted(perform(wire, paste0("/rpc/v1/", method), seconds, body))
  warn_about(answer_of(httr2::resp_body_string(response)))
}

# A file that model.export names by its path.
fetch <- function(node, path) {
  httr2::resp_body_raw(accepted(perform(attr(node, "wire"), path, CALL_SECONDS)))
}
