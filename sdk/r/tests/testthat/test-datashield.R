test_that("estimates are printed with as many digits as their interval needs", {
  mean <- list(value = 1700000300.26, standardError = 0.5, interval = c(1700000299.3, 1700000301.2))
  found <- estimates(list(mean = mean))
  expect_s3_class(found, "data.frame")
  expect_output(print(found), "1700000300.3 +0.5 +1700000299.3 +1700000301.2")
  expect_output(print(found[, 1:2]), "estimate")
})

test_that("numbers that the node leaves undefined are NA", {
  answer <- answer_of('{"records":40,"intercept":2,"rSquared":null,"coefficients":[
    {"column":"age","coefficient":0.5,"standardError":0.1},{"column":"same","coefficient":null,"standardError":null}]}')
  fit <- linear_table(answer)
  expect_equal(unname(fit$coefficients), cbind(c(2, 0.5, NA), c(NA, 0.1, NA)))
  expect_identical(fit$r.squared, NA_real_)
  expect_true(all(is.na(estimates(list(correlation = list(value = NULL, standardError = NULL))))))
})

test_that("a job file keeps leading zeros and large numbers", {
  skip_if_not_installed("yaml")
  file <- tempfile()
  on.exit(unlink(file))
  writeLines(c("categories: [01, 010, 08, 0]", "bounds: [1700000000000, 1700000600000]"), file)
  expect_identical(json_of(read_job(file)), '{"categories":["01","010","08",0],"bounds":[1700000000000,1700000600000]}')
})

test_that("a query protects persons if the schema names one", {
  privacy_for <- function(records) {
    sent <- NULL
    node <- list(data = list(show = function(name) list(records = records)), query = list(ask = function(dataset, query) {
      sent <<- query$privacy
      list(answer = list(count = list(value = 1, standardError = 1)))
    }))
    ds.length("visits", "own", epsilon = 1, datasources = node)
    sent
  }
  per_record <- list(epsilon = 1, delta = 1e-6)
  expect_identical(privacy_for(list(person = "id")), c(per_record, unit = "person"))
  before <- options(althing.rows_per_person = 4, althing.sites_per_person = 2)
  on.exit(options(before))
  expect_identical(privacy_for(list(person = "id")), c(per_record, unit = "person", rowsPerPerson = 4, sitesPerPerson = 2))
  expect_identical(privacy_for(list()), per_record)
})
