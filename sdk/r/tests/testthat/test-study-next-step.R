HOSTILE <- '"a\\"b\\\\ \\u202e\\u001b\\n\\u00e9  `"'
NEXT_JOB <- paste0(
  '{"name":"s","description":', HOSTILE, ',"technique":"study","waitFor":["A"],',
  '"data":{"set":"d","where":"x > 1","derive":[{"name":"z","expression":"x + 1","bounds":[0,0.30000000000000004]}]},',
  '"privacy":{"mechanism":"distributed_gaussian","epsilon":0.5,"delta":1e-7},',
  '"analyses":[{"kind":"table_one","columns":["age"],"reference":{', HOSTILE, ':"b"}},{"kind":"glm","formula":"y ~ x","crude":true}],',
  '"levels":{"dose":[1,2]}}'
)

refusal_with <- function(step, ...) {
  checked <- answer_of(paste0('{"problems":[{"code":"job.invalid","message":"No.","nextStep":', step, "}]}"))
  tryCatch(study_glm(study_node(checked = checked), y ~ x, "d", ...), job.invalid = conditionMessage)
}
last_line <- function(text) utils::tail(strsplit(text, "\n")[[1]], 1)

test_that("a refusal ends with a call that checks the suggested study, with its cohort and its privacy", {
  line <- last_line(refusal_with(paste0('{"purpose":"To continue","text":"","job":', NEXT_JOB, "}")))
  expect_identical(printable(line), line)

  node <- study_node()
  eval(as.call(c(as.list(str2lang(line)), check = TRUE)))
  sorted <- function(value) if (is.list(value)) lapply(if (is.null(names(value))) value else value[order(names(value))], sorted) else value
  expect_equal(sorted(node$sent$checked), sorted(jsonlite::fromJSON(NEXT_JOB, simplifyVector = FALSE)), tolerance = 0)
})

test_that("a refusal can end with another call, or with the node's line if R has no argument for a key", {
  message <- refusal_with('{"purpose":"To see it","text":"","method":"data.schema","params":{"name":"d"}}')
  expect_match(message, 'To see it, run:\n  node$call("data.schema", name = "d")', fixed = TRUE)
  expect_identical(last_line(refusal_with('{"purpose":"","text":"Its own.","job":{"predictions":{},"data":{"set":"d"}}}')), "Its own.")
})

test_that("a refused analysis prints its line whole, and only in R", {
  job <- stored_job("exact")
  step <- answer_of(paste0('{"purpose":"To continue","text":"YAML","job":', NEXT_JOB, "}"))
  job$answer$analyses[[1]] <- list(kind = "glm", refused = list(code = "study.disclosive", reason = "No. YAML", explanation = "No.", nextStep = step))
  printed <- utils::capture.output(suppressWarnings(study_of(job))[[1]])
  expect_identical(printed[-3], c("The analysis was refused: No. (study.disclosive)", "To continue, run:"))
  expect_true(is_call(str2lang(printed[3]), "althing_study"))
  expect_identical(last_line(suppressWarnings(study_of(job))[[1]]$message), printed[3])
})

test_that("the line keeps the caller's choice not to wait, or only to check", {
  job <- '{"name":"s","data":{"set":"d"},"analyses":[{"kind":"glm","formula":"y ~ x"}]}'
  step <- paste0('{"purpose":"To continue","text":"","job":', job, "}")
  expect_match(refusal_with(step), 'name = "s")[[1]]', fixed = TRUE)
  expect_match(refusal_with(step, wait = FALSE), ", wait = FALSE\\)$")
  expect_match(refusal_with(step, check = TRUE), ", check = TRUE\\)$")
})
