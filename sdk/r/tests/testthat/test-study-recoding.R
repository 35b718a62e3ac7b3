test_that("derived columns keep their order, in either language", {
  derive <- list(z = ~ cut(age, c(0, 50)), y = "age > 5", x = list(expression = "day + 1", bounds = as.Date(c("2020-01-01", "2021-01-01"))))
  expect_identical(json_of(derived_columns(derive)), paste0(
    '[{"expression":"I(cut(age, c(0, 50)))","name":"z"},{"expression":"age > 5","name":"y"},',
    '{"expression":"day + 1","bounds":["2020-01-01","2021-01-01"],"name":"x"}]'
  ))
  for (wrong in list(~age, list(~age), list(x = 1:3), list(x = y ~ age))) expect_error(derived_columns(wrong), class = "job.invalid")
})

test_that("predictions compute recoded terms", {
  data <- data.frame(x = c(0, 1, 2, 3, 4, NA))
  x <- list(column = "x")
  value <- function(call, ...) value_of(list(call = call, of = list(...)), data)
  for (right in 0:1) for (lowest in 0:1) {
    expected <- cut(data$x, 1:3, FALSE, include.lowest = lowest == 1, right = right == 1) - 1
    expect_equal(value("cut", x, right, lowest, 1, 2, 3), expected)
  }
  expect_equal(value("lookup", x, 1, -1, 0), c(1, NA, 0, NA, NA, NA))
  expect_equal(value("ifelse", list(call = ">", of = list(x, 2)), 9, x), c(0, 1, 2, 9, 9, NA))
  expect_equal(value("ifelse", 1, x, 0), data$x)
  expect_equal(value("pmin", x, 2), pmin(data$x, 2))
})
