# Finished studies of `infert`, from scripts/rStudyAnswers.ts.
stored_job <- function(name) answer_of(readLines(test_path("studies.json.gz"), warn = FALSE))[[name]]
stored_study <- function(name) suppressWarnings(study_of(stored_job(name)))

# A node that answers with `job`, and keeps in `sent` the JSON that it was asked to check and to submit.
study_node <- function(job = NULL, checked = list(), person = NULL) {
  sent <- new.env()
  list(sent = sent, data = list(show = function(name) list(records = list(person = person))), job = list(
    check = function(file) {
      sent$checked <- jsonlite::fromJSON(file, simplifyVector = FALSE)
      checked
    },
    submit = function(spec) {
      sent$spec <- jsonlite::fromJSON(json_of(list(spec = spec)), simplifyVector = FALSE)$spec
      list(id = "3f2a")
    },
    show = function(...) warn_about(job)
  ))
}
