read_yes_no <- function(values, ...) {
  columns <- list(list(name = "age", kind = "number"), list(name = "ill", kind = "yes-no", ...))
  schema <- answer_of(json_of(list(features = list(columns = columns))))
  fit <- list(
    answer = list(predictor = list(columns = list(list(column = "ill", levels = c("no", "yes"))))),
    site_names = site_names(NULL), yes_no_words = list_yes_no_words(schema)
  )
  unname(predictor_rows(fit, data.frame(ill = values))[, 2])
}

test_that("predictions read a yes-no column in the spellings that the node reads", {
  expect_equal(read_yes_no(c("Y", "N", " True", "f", "1", NA)), c(1, 0, 1, 0, 1, NA))
  expect_equal(read_yes_no(factor(c("Y", "N"))), c(1, 0))
  expect_equal(read_yes_no(c("Ja", "nein", "yes"), yes = list("ja"), no = list("Nein", "nee")), c(1, 0, 1))
  expect_equal(read_yes_no(c("T", "S"), yes = list("S"), no = list("T")), c(0, 1))
})

test_that("predictions refuse other words, and numerals that would be ambiguous", {
  expect_error(read_yes_no("ja"), "level that is not in the fit")
  expect_error(read_yes_no(c("1", "2"), yes = list("2"), no = list("1")), "codes no as 1")
  expect_error(read_yes_no(c(1, 1), yes = list("2"), no = list("1")), "codes no as 1")
  expect_equal(read_yes_no(c("yes", "no"), yes = list("2"), no = list("1")), c(1, 0))
})
