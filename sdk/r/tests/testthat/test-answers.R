test_that("lists and objects of one survive the way to a node and back", {
  text <- '{"a":["x"],"b":{},"c":[],"d":[1,2.5],"e":[[0.5],[0.25]],"f":[{"g":1},{"g":[]}],"h":null}'
  answer <- answer_of(text)
  expect_equal(as.vector(answer$d), c(1, 2.5))
  expect_identical(json_of(unclass(answer)[names(answer) != "h"]), sub(',"h":null', "", text, fixed = TRUE))
  expect_identical(json_of(list()), "{}")
  expect_identical(json_of(list(rows = as_array(data.frame(a = 1:2, b = c("x", "y"))), none = NULL)), '{"rows":[[1,"x"],[2,"y"]]}')
  expect_identical(json_of(list(columns = as_array("age"), exact = 1e-6)), '{"columns":["age"],"exact":1e-06}')
})

test_that("answers with rows become data frames", {
  answer <- answer_of('{"jobs":[
    {"id":"a","createdAt":"2026-03-01T10:00:00.500Z","budget":{"epsilon":1},"peers":["p","q"]},
    {"id":"b","createdAt":"2026-03-02T10:00:00Z","reason":"no quorum","peers":[]}]}')
  rows <- as.data.frame(answer)
  expect_identical(names(rows), c("id", "createdAt", "budget.epsilon", "peers", "reason"))
  expect_identical(rows$reason, c(NA, "no quorum"))
  expect_identical(format(rows$createdAt, "%d %H:%M"), c("01 10:00", "02 10:00"))
  expect_identical(lengths(rows$peers), c(2L, 0L))
  expect_identical(as.data.frame(answer$jobs), rows)
  expect_error(as.data.frame(answer_of('{"a":[{"b":1}],"c":[{"d":1}]}')), "a, c")
  expect_identical(nrow(as.data.frame(answer_of('{"jobs":[]}'))), 0L)
})

test_that("refusals are conditions of their code", {
  said <- charToRaw('{"code":"data.not_found","detail":"there is none","facts":{"name":"x"}}')
  refused <- tryCatch(stop(problem(httr2::response(404, body = said))), data.not_found = identity)
  expect_identical(refused[c("message", "facts", "status")], list(message = "there is none", facts = list(name = "x"), status = 404L))
  for (text in c("<html>", "\"Not found\"", "404")) {
    expect_s3_class(problem(httr2::response(502, body = charToRaw(text))), "node.other_server")
  }
})

test_that("job files are read as the node reads them", {
  skip_if_not_installed("yaml")
  file <- tempfile()
  on.exit(unlink(file))
  writeLines(c("model: {hidden: [16]}", "delta: 1e-6", "missing: no", "stream: true"), file)
  expect_identical(json_of(read_job(file)), '{"model":{"hidden":[16]},"delta":1e-06,"missing":"no","stream":true}')
  writeLines("a text", file)
  expect_error(read_job(file), "not a job file")
})

test_that("code is read as the command line reads it", {
  folder <- tempfile()
  on.exit(unlink(folder, recursive = TRUE))
  dir.create(file.path(folder, "net"), recursive = TRUE)
  for (path in c("train.py", ".env", "job.yaml")) writeBin(charToRaw("a\r\n"), file.path(folder, path))
  file.create(file.path(folder, "net/__init__.py"))
  expect_message(code <- read_code(folder), "net/__init__.py, train.py")
  expect_identical(json_of(code), '[{"path":"net/__init__.py","text":""},{"path":"train.py","text":"a\\r\\n"}]')
  writeBin(as.raw(255), file.path(folder, "weights.bin"))
  expect_error(read_code(folder), "weights.bin is not UTF-8")
  file.symlink("train.py", file.path(folder, "b.py"))
  expect_error(read_code(folder), "b.py is a link")
})

test_that("warnings in an answer are conditions of their code", {
  job <- answer_of('{"answer":{"curve":[{"time":0}],"warnings":[{"code":"fit.not_converged","message":"Raise steps."}]}}')
  expect_warning(same <- warn_about(job), "Raise steps", class = "fit.not_converged")
  expect_identical(same, job)
  expect_identical(names(as.data.frame.althing_answer(job$answer)), "time")
  for (text in c('{"answer":{"mean":1}}', '{"answer":3}', '{"answers":[]}', "true")) expect_silent(warn_about(answer_of(text)))
})

test_that("a completed training warns of the organizations that it lacks", {
  job <- '{"state":"%s","coverage":{"warnings":[{"code":"coverage.missing_organizations","message":"It lacks D."}]}}'
  expect_warning(warn_about(answer_of(sprintf(job, "completed"))), "lacks D", class = "coverage.missing_organizations")
  expect_silent(warn_about(answer_of(sprintf(job, "running"))))
})

test_that("a validation raises its warnings", {
  text <- '{"task":"classification","excluded":{"noLabel":0},"measures":{"auc":{"value":0.75,"interval":[0.5,1]}},"warnings":[%s]}'
  overlap <- '{"code":"evaluation.training_overlap","message":"About 20 of the rows were in training."}'
  expect_warning(found <- warn_about(answer_of(sprintf(text, overlap))), "20 of the rows", class = "evaluation.training_overlap")
  expect_equal(as.vector(found$measures$auc$interval), c(0.5, 1))
  expect_silent(warn_about(answer_of(sprintf(text, ""))))
})

test_that("a prediction warns of gaps in its rows", {
  expect_warning(warn_about(answer_of('{"inputWarning":"1 missing."}')), "1 missing", class = "model.input_gaps")
})

test_that("a model warns of its unfinished job and of erased records", {
  predicted <- answer_of('{"outputs":[[0.5]],"unfinishedWarning":"After 3 of 20 rounds."}')
  expect_warning(warn_about(predicted), "3 of 20", class = "model.unfinished")
  compared <- answer_of('{"against":{"erasureWarning":"Retrain it."}}')
  expect_warning(warn_about(compared), "against: Retrain it", class = "model.erased_records")
  expect_silent(warn_about(answer_of('{"outputs":[[0.5]],"against":{}}')))
})

test_that("a job and a model warn that an earlier version computed them", {
  job <- answer_of('{"codedNotices":[{"code":"job.earlier_version","message":"Run it again."}]}')
  expect_warning(warn_about(job), "Run it again", class = "job.earlier_version")
  expect_warning(warn_about(answer_of('{"versionWarning":"Run it again."}')), class = "job.earlier_version")
})

test_that("printed answers keep the digits that tell an interval's ends apart", {
  mean <- answer_of('{"answer":{"estimate":{"value":50.00001,"interval":[49.99968,50.00032]}}}')
  expect_output(print(mean), "49.99968 50.00032", fixed = TRUE)
  times <- answer_of('{"quantiles":[{"value":1700000305.25,"interval":[1700000301.5,1700000309.5]}]}')
  expect_output(print(times), "1700000305.25", fixed = TRUE)
  expect_output(print(times$quantiles), "1700000305.25 1700000301.5, 1700000309.5", fixed = TRUE)
})
