# A node without records, at which `published` answers data.schema.
centre_node <- function(published) {
  node <- study_node()
  submit <- node$job$submit
  node$job$submit <- function(spec) c(submit(spec), list(notes = list("Its schema is the one published by North.")))
  node$data$show <- function(name) stop(refusal("There is no such dataset.", "data.not_found"))
  node$call <- function(method, ...) {
    node$sent$call <- list(method, ...)
    published()
  }
  node
}

test_that("a private study protects the persons of a published schema, and says where that comes from", {
  node <- centre_node(function() list(records = list(person = "id")))
  said <- capture_messages(study_glm(node, died ~ age, "ward", binomial, epsilon = 1, wait_for = "North", wait = FALSE))
  expect_match(said[1], "published by North")
  expect_identical(node$sent$call, list("data.schema", name = "ward", waitFor = list("North")))
  expect_identical(node$sent$spec$privacy$unit, "person")
  expect_identical(node$sent$spec$waitFor, list("North"))
})

test_that("nothing is submitted if the published schemas differ", {
  node <- centre_node(function() stop(refusal("They differ.", "job.schemas_differ")))
  expect_error(study_glm(node, died ~ age, "ward", binomial, epsilon = 1, wait_for = "all"), class = "job.schemas_differ")
  expect_identical(node$sent$call$waitFor, "all")
  expect_null(node$sent$spec)
})

test_that("a query takes its bounds from the published schema", {
  features <- list(columns = list(list(name = "age", bounds = c(0, 110))))
  place <- place_of("ward$age", centre_node(function() list(records = list(features = features))))
  expect_equal(as.numeric(measured(place)$bounds), c(0, 110))
})

test_that("a refit leaves the recipient and the schema to the node that submits it", {
  spec <- list(technique = "study", recipient = "peer", data = list(set = "ward", description = list(name = "ward")))
  expect_identical(request_of(spec), list(technique = "study", data = list(set = "ward")))
})

test_that("a session shows each note of a submission once", {
  SHOWN_NOTES$texts <- NULL
  submit <- function() capture_messages(study_glm(centre_node(), died ~ age, "ward", binomial, wait = FALSE))
  expect_match(submit()[1], "published by North")
  expect_no_match(submit(), "published by North")
})
