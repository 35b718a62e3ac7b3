test_that("a fit has an ordinary formula", {
  fit <- stored_study("exact")[[2]]
  model <- formula(fit)
  plain <- stats::as.formula(fit$formula)
  expect_s3_class(model, "formula")
  expect_identical(all.vars(model), all.vars(plain))
  expect_identical(as.character(model)[2:3], as.character(plain)[2:3])
  expect_identical(utils::capture.output(model), fit$formula)
})

test_that("a fit's call runs its study again", {
  job <- stored_job("exact")
  job$spec$data <- list(set = "infert", where = "age > 20")
  fit <- suppressWarnings(study_of(job))[[2]]
  node <- study_node(job)
  expect_identical(coef(suppressMessages(suppressWarnings(eval(getCall(fit))))), coef(fit))
  expect_equal(node$sent$spec[c("data", "analyses")], as_plain_lists(job$spec[c("data", "analyses")]))
})
