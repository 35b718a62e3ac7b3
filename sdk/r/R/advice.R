# Restates the choice of a person or an event, and the confirmation of a file, because a session cannot pass flags.
restate_choices <- function(message) {
  # The value is a shell word, which ends the sentence or precedes the other choice.
  choice <- "--(person|event)[ =](?|'((?:[^']|'\\\\'')*)'|(\\S+?))(?=\\.(?:\\s|$)| or --)"
  message <- gsub("'\\''", "'", gsub(choice, "\\1 = \"\\2\"", message, perl = TRUE), fixed = TRUE)
  message <- gsub("--no-person", "person = FALSE", message, fixed = TRUE)
  gsub("--person", "`person`", gsub("(?<=[Pp]ass )--accept(?!-)", "accept = TRUE", message, perl = TRUE), fixed = TRUE)
}

restating_choices <- function(value) {
  tryCatch(value, althing_error = function(refused) {
    refused$message <- restate_choices(refused$message)
    stop(refused)
  })
}
