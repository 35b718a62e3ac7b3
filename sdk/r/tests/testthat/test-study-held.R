held_result <- function(state, ..., part_state = "completed") {
  job <- stored_job("exact")
  job$state <- state
  job$held <- list(message = "Analysis 1 waits.", partState = part_state)
  job$answer$analyses[[1]] <- list(kind = "glm", refused = list(code = "study.held", reason = "Analysis 1 waits."))
  if (part_state == "completed") job$partialAnswer <- job$answer
  job$answer <- NULL
  suppressMessages(suppressWarnings(study_result(study_node(job), "3f2a", ...)))
}

test_that("a held study gives its other analyses on request, or after a refusal", {
  for (study in list(held_result("proposed", partial = TRUE), held_result("rejected"))) {
    expect_s3_class(study[[1]], "althing_refused")
    expect_identical(nobs(study[[2]]), nobs(stored_study("exact")[[2]]))
  }
  expect_error(held_result("rejected", part_state = "rejected"), "no results")
})
