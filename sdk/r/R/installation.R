# RStudio often starts with a PATH that lacks these.
USUAL_FOLDERS <- c("~/.local/bin", "/usr/local/bin", "/usr/bin", "/opt/homebrew/bin")

HOW_TO_INSTALL <- "Install Althing's package, archive or wheel, or set ALTHING_COMMAND to the path of its `bin/althing`."
HOW_TO_USE_SERVICE <- paste(
  "This machine's node is a system service, whose socket is closed to other users. Ask an administrator to add",
  "`rpc: {http: {port: 7420}}` to /var/lib/althing/node.yaml, to run `sudo systemctl restart althing`, and to give",
  "you a token from `sudo althing token create NAME --role data_scientist`.",
  "Then call `althing_connect(url = \"http://127.0.0.1:7420\", token = ...)`."
)

# Returns the path and owner of the command of the installation whose folder sdk/r is `source`, or NULL.
describe_origin <- function(source) {
  path <- sub("/sdk/r$", "/bin/althing", source)
  if (path != source && file.exists(path)) list(path = path, owner = file.info(path)$uid)
}

# R CMD INSTALL evaluates this once, in the package's source folder.
ORIGIN <- describe_origin(getwd())

# Returns the shell command that starts the command line. If none is installed, the shell reports that.
find_command <- function(origin = ORIGIN, usual_folders = USUAL_FOLDERS) {
  stated <- Sys.getenv("ALTHING_COMMAND")
  if (nzchar(stated)) return(stated)

  # After an installation in /tmp has been deleted, any user could put a file in its place.
  is_origin_intact <- !is.null(origin) && identical(file.info(origin$path)$uid, origin$owner)
  paths <- c(Sys.which("althing"), if (is_origin_intact) origin$path, path.expand(file.path(usual_folders, "althing")))
  found <- Find(function(path) utils::file_test("-f", path) && utils::file_test("-x", path), paths)
  shQuote(found %||% "althing")
}

# Returns `directory`, ALTHING_DATA_DIR or ~/.althing. A user who has no ~/.althing, and who may enter the system
# service's data directory, gets that instead.
data_directory <- function(directory) {
  stated <- directory %||% Sys.getenv("ALTHING_DATA_DIR")
  if (nzchar(stated)) return(path.expand(stated))
  own <- path.expand("~/.althing")
  service <- resolve_system_path("var/lib/althing")
  if (!file.exists(own) && holds_node(service)) service else own
}

# Returns the remedy for a node that cannot be used in `directory`, if the system service is the one to use. Else NULL.
suggest_service <- function(directory) {
  service <- resolve_system_path("var/lib/althing")
  if (directory == service && holds_node(service)) {
    return("If the system service is not running, start it with `sudo systemctl start althing`.")
  }
  is_usual <- directory %in% c(service, path.expand("~/.althing"))
  if (!is_usual || holds_node(directory) || !file.exists(service)) return(NULL)
  if (holds_node(service)) return(sprintf("To use the system service, pass its data directory, %s.", service))
  if (!file.exists(resolve_system_path("etc/althing/passphrase"))) {
    return("To set up this machine's node as a system service, run `sudo althing setup`.")
  }
  HOW_TO_USE_SERVICE
}

# Returns the token in a readable file. Refuses a symbolic link in the system service's data directory, with which the
# service could make root send it any file.
read_token_file <- function(path) {
  connection <- file(path, "r")
  on.exit(close(connection))
  service <- resolve_system_path("var/lib/althing")
  if (startsWith(path, paste0(service, "/"))) {
    # Asking about the open files leaves no time to swap a link.
    opened <- Sys.readlink(list.files("/proc/self/fd", full.names = TRUE))
    if (!paste0(normalizePath(service), gsub("/+", "/", substring(path, nchar(service) + 1))) %in% opened) {
      stop(refusal(paste0("Cannot read a token at ", path, " (it is a symbolic link)."), "node.no_token"))
    }
  }
  trimws(readLines(connection, 1, warn = FALSE))
}

holds_node <- function(directory) file.exists(file.path(directory, "node.yaml"))

# Tests set ALTHING_SYSTEM_ROOT to a temporary folder, which then stands for /.
resolve_system_path <- function(path) file.path(Sys.getenv("ALTHING_SYSTEM_ROOT"), path)
