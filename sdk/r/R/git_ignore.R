# Decides which files Git ignores, by the rules of gitignore(5), as the command line does. Each byte of a pattern or
# path becomes one character, so that they compare as in Git, whatever the locale.

IGNORE_SET <- r"{\[[!^]?(?:\]|(?![\]!^])|(?<=[!^])(?!\]))(?:\[:\w+:\]|\\.|[^\]\\])*\]}"
IGNORE_TOKEN <- paste0(r"{(?<![^/])\*\*+(?:/|$)|\*+|}", IGNORE_SET, r"{|\\.|.}")
IGNORE_SET_ITEM <- r"{\[:(\w+):\]|\\?(.)(?:-\\?(.))?}"
IGNORE_CLASSES <- c("alnum", "alpha", "blank", "cntrl", "digit", "graph", "lower", "print", "punct", "space", "upper", "xdigit")

# Reads the user's own rules, and those from the repository's root down. A folder outside any repository is its own root.
# Returns a list of the `folder`, its `prefix` from the root, `ignores_case`, and `rules`, of which later ones override.
read_ignore_rules <- function(folder) {
  folder <- normalizePath(folder, "/")
  root <- folder
  below <- character()
  while (!file.exists(file.path(root, ".git")) && root != dirname(root)) {
    below <- c(basename(root), below)
    root <- dirname(root)
  }
  if (!file.exists(file.path(root, ".git"))) {
    root <- folder
    below <- character()
  }

  own <- read_git_setting(root, "path", "core.excludesFile")
  settings <- Sys.getenv("XDG_CONFIG_HOME")
  if (!nzchar(own)) own <- file.path(if (nzchar(settings)) settings else path.expand("~/.config"), "git/ignore")
  top <- list(folder = root, prefix = "", ignores_case = read_git_setting(root, "bool", "core.ignoreCase") == "true", rules = list())
  Reduce(enter_folder, below, add_folder_rules(add_file_rules(top, resolve_path(root, own))))
}

enter_folder <- function(at, name) {
  at$folder <- file.path(at$folder, name)
  at$prefix <- paste0(at$prefix, byte_characters(charToRaw(name)), "/")
  add_folder_rules(at)
}

is_ignored <- function(at, name, is_folder) {
  path <- paste0(at$prefix, byte_characters(charToRaw(name)))
  for (rule in rev(at$rules)) {
    if ((is_folder || !rule$is_for_folders) && grepl(rule$pattern, path, at$ignores_case, perl = TRUE)) return(!rule$is_negated)
  }
  FALSE
}

add_folder_rules <- function(at) {
  # In a submodule or a linked worktree, `.git` is a file that names the repository.
  named <- trimws(sub("^gitdir: ", "", rawToChar(read_if_file(file.path(at$folder, ".git")))))
  own <- resolve_path(at$folder, if (nzchar(named)) named else ".git")
  repository <- resolve_path(own, trimws(rawToChar(read_if_file(file.path(own, "commondir")))))
  add_file_rules(add_file_rules(at, file.path(repository, "info/exclude")), file.path(at$folder, ".gitignore"))
}

add_file_rules <- function(at, file) {
  text <- sub("^\u00ef\u00bb\u00bf", "", byte_characters(read_if_file(file)))
  for (whole in strsplit(text, "\r?\n|\r$", perl = TRUE)[[1]]) {
    line <- gsub(r"{(\\.)| +$}", "\\1", whole, perl = TRUE)
    glob <- sub("/$", "", sub("^!", "", line))
    tokens <- find_all(IGNORE_TOKEN, sub("^/", "", glob))
    # Git matches nothing with an open bracket or a final backslash.
    if (startsWith(line, "#") || length(tokens) == 0 || any(tokens %in% c("[", "\\"))) next

    parts <- vapply(seq_along(tokens), translate_token, "", tokens)
    anywhere <- if (!grepl("/", glob, fixed = TRUE)) "(?:.*/)?"
    pattern <- paste(c("(?s)^", literal_pattern(at$prefix), anywhere, parts, "\\z"), collapse = "")
    at$rules <- c(at$rules, list(list(pattern = pattern, is_negated = startsWith(line, "!"), is_for_folders = endsWith(line, "/"))))
  }
  at
}

translate_token <- function(index, tokens) {
  token <- tokens[[index]]
  if (startsWith(token, "*")) {
    if (endsWith(token, "/")) return("(?:.*/)?")
    is_whole_name <- index == 1 || endsWith(tokens[[index - 1]], "/")
    return(if (token != "*" && is_whole_name && index == length(tokens)) ".*" else "[^/]*")
  }
  if (token == "?") return("[^/]")
  if (!startsWith(token, "[")) return(literal_pattern(substring(token, nchar(token))))

  is_negated <- grepl("^.[!^]", token)
  items <- find_all(IGNORE_SET_ITEM, substring(token, 2 + is_negated, nchar(token) - 1))
  paste(c("(?!/)[", if (is_negated) "^", vapply(items, translate_set_item, ""), "]"), collapse = "")
}

translate_set_item <- function(item) {
  parts <- regmatches(item, regexec(IGNORE_SET_ITEM, item, perl = TRUE))[[1]]
  if (nzchar(parts[[2]])) return(if (parts[[2]] %in% IGNORE_CLASSES) item else "/")
  is_range <- nzchar(parts[[4]]) && utf8ToInt(parts[[4]]) > utf8ToInt(parts[[3]])
  paste(vapply(parts[c(3, if (is_range) 4)], literal_pattern, ""), collapse = "-")
}

# Returns an empty text if the setting is absent, or Git is.
read_git_setting <- function(root, type, key) {
  if (!nzchar(Sys.which("git"))) return("")
  words <- c("-C", shQuote(root), "config", paste0("--", type), key)
  c(suppressWarnings(system2("git", words, stdout = TRUE, stderr = FALSE)), "")[[1]]
}

find_all <- function(pattern, text) regmatches(text, gregexpr(pattern, text, perl = TRUE))[[1]]

literal_pattern <- function(text) paste(sprintf("\\x%02x", utf8ToInt(text)), collapse = "")

byte_characters <- function(bytes) intToUtf8(as.integer(bytes[bytes != 0]))

resolve_path <- function(folder, path) if (grepl("^([A-Za-z]:)?[/\\\\]", path)) path else file.path(folder, path)

read_if_file <- function(path) if (utils::file_test("-f", path)) readBin(path, "raw", file.size(path)) else raw()
