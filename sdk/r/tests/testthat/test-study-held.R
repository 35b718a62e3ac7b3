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

test_that("a held analysis is not called refused", {
  expect_output(print(held_result("proposed", partial = TRUE)[[1]]), "^Analysis 1 waits\\. \\(study.held\\)$")
})

test_that("a wait for approvals names who is undecided, once", {
  job <- stored_job("exact")
  waiting <- list(state = "proposed", now = list(message = "Waiting for Clinic to answer."))
  held <- list(message = "Analysis 1 waits for a privacy officer.")
  started <- Sys.time()
  polled <- 0
  node <- study_node()
  node$job$show <- function(...) if (polled < 3) c(replace(job, "state", "proposed"), if (polled > 0) list(held = held)) else job
  node$job$status <- function(...) {
    if (Sys.time() > started + QUIET_SECONDS + 0.3) polled <<- polled + 1
    c(waiting, if (polled %in% 1:2) list(held = held))
  }
  said <- capture_messages(suppressWarnings(study_result(node, "3f2a")))
  expect_identical(said[-1], paste0(c(waiting$now$message, held$message), "\n"))
})
