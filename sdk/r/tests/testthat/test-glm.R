test_that("each record's gradient is clipped by itself", {
  model <- glm_model(died ~ age + lactate, binomial(), bounds, levels)
  trainer <- glm_trainer(model, patients)
  trainer$write(trainer$read() + c(1, -1, 0.5, numeric(length(trainer$read()) - 3)))
  each <- vapply(1:60, function(record) trainer$gradient_sum(record, silent)$values, trainer$read())
  norms <- sqrt(colSums(each^2))
  norm <- median(norms)
  clipped <- trainer$clipped_gradients(1:60, norm, silent)
  expect_equal(clipped$values, drop(each %*% pmin(1, norm / norms)))
  expect_equal(clipped$within, sum(norms <= norm))
  expect_equal(trainer$clipped_gradients(integer(), 1, silent), list(values = 0 * trainer$read(), within = 0, failed = 0))
})

test_that("a job that is not from glm_job() trains by gradients, and says that its convergence is not checked", {
  model <- glm_model(died ~ age, binomial(), bounds, levels)
  trainer <- glm_trainer(model, patients)
  expect_equal(trainer$update(1:900, 3, 50, 0.5, silent), 54)
  expect_gt(trainer$evaluate(1:900, 8, silent)$correct, 600)
  for (round in 1:12) trainer$write(trainer$read() - trainer$newton_sum(1:900, silent)$values / 900)
  about <- list(promise = list(epsilon = 2, delta = 1e-6))
  expect_warning(fit <- fit_of(model, trainer$read(), "job", about), "may not have converged")
  expect_identical(fit$converged, NA)
  expect_equal(coef(fit), coef(glm(factor(died) ~ age, binomial(), patients)), tolerance = 1e-6)
  expect_error(vcov(fit), "epsilon 2")
  expect_output(print(summary(fit)), "no standard errors")
})

test_that("an exact job of an earlier release has its standard errors, and says what it leaves out", {
  spec <- list(privacy = list(mechanism = "none"), robustness = list(mode = "none"), training = list(rounds = 15))
  about <- list(spec = spec, history = list(list(survivors = list("a", "b", "c"))))
  model <- glm_model(pressure ~ age, gaussian(), bounds)
  known <- glm(pressure ~ age, gaussian(), patients)
  for (version in 1:2) {
    trainer <- glm_trainer(model, patients, version)
    for (round in 1:4) {
      sums <- lapply(list(1:100, 101:400, 401:900), function(part) trainer$newton_sum(part, silent)$values)
      trainer$write(trainer$read() - Reduce(`+`, sums) / 900)
    }
    expect_warning(expect_warning(fit <- fit_of(model, trainer$read(), "job", about), "may not have converged"), "the test set")
    expect_equal(summary(fit)$table, coef(summary(known)))
    expect_equal(c(fit$records, fit$df.residual, fit$deviance), c(900, 898, deviance(known)))
    expect_output(print(summary(fit)), "900 records of 3 organizations")
  }
})

test_that("a job that an earlier release started is served with its tensors", {
  model <- glm_model(died ~ age, binomial(), bounds, levels)
  # As release 39eec549 attaches.
  base <- "c7b960e7dc9e635dd9e7480508f8ecca8c22471599757836ba64fbd9119ddc7d"
  trainer <- glm_trainer(model, patients, 1)
  expect_equal(trainer[c("layout", "base")], list(layout = list(coefficients = 2, information = c(2, 2), totals = 3), base = base))
  version_with <- function(state, dataset = "icu") {
    jobs <- list(jobs = list(list(id = "one", dataset = dataset, state = state)))
    node <- list(job = list(list = function() jobs, show = function(job) list(spec = list(model = list(base = base)))))
    awaited_version(node, "icu", model)
  }
  expect_equal(c(version_with("waiting"), version_with("completed"), version_with("waiting", "other")), c(1, 2, 2))
})

test_that("a prediction beyond the bounds is reported", {
  model <- glm_model(pressure ~ age, gaussian(), bounds)
  fit <- structure(list(model = model, coefficients = c(0, 1)), class = "althing_glm")
  expect_no_warning(predict(fit, data.frame(age = c(18, 100, NA))))
  expect_warning(predicted <- predict(fit, data.frame(age = c(50, 101))), "1 rows have a value beyond")
  expect_equal(predicted, c(50, 100))
})

test_that("numbers match their levels however R writes them", {
  model <- glm_model(y ~ dose, gaussian(), list(y = 0:1), list(dose = c("0", "100000")))
  expect_identical(as.character(described(model, data.frame(y = 0, dose = c(1e5, 0, 5, NA)))$dose), c("100000", "0", NA, NA))
})

test_that("what is not public, or depends on other records, is refused", {
  expect_error(glm_model(died ~ bmi, binomial(), bounds, levels), "bounds = list\\(bmi")
  expect_error(glm_model(pressure ~ I(age - mean(age)), gaussian(), bounds), "all records together")
  expect_error(glm_model(y ~ I(x > mean(x)), binomial(), list(x = c(0, 1))), "all records together")
  expect_error(glm_model(pressure ~ cut(age, 3), gaussian(), bounds), "all records together")
  expect_error(glm_model(pressure ~ log(lactate), gaussian(), bounds), "log\\(lactate\\)")
  expect_error(glm_model(pressure ~ age + I(2 * age), gaussian(), bounds), "Leave out")
  expect_error(glm_model(cost ~ age, Gamma(), bounds), "inverse")
  expect_error(glm_model(pressure ~ ., gaussian(), bounds), "Name the variables")
})

test_that("a term that follows a seed and a record's position is refused", {
  jittered <- function(x) {
    set.seed(1)
    x + runif(length(x))
  }
  expect_error(glm_model(pressure ~ jittered(age), gaussian(), bounds), "their order")
  expect_error(glm_model(pressure ~ I(age + runif(length(age))), gaussian(), bounds), "their order")
  expect_error(glm_model(pressure ~ cumsum(age), gaussian(), bounds), "their order")
})

test_that("the fit has the metrics that were evaluated", {
  model <- glm_model(died ~ age, binomial(), bounds, levels)
  trainer <- glm_trainer(model, patients)
  trainer$update(1:900, 1, 50, 0.5, silent)
  fit <- suppressWarnings(fit_of(model, trainer$read(), "job", list()))
  chances <- unname(predict(fit, patients, type = "response"))
  ofLabels <- ifelse(as.integer(factor(patients$died)) == 2, chances, 1 - chances)
  evaluated <- trainer$evaluate(1:900, 99, silent)
  expect_equal(c(evaluated$lossSum, evaluated$correct), c(-sum(log(ofLabels)), sum(ofLabels > 0.5)))
  uncapped <- trainer$evaluate(1:900, 2^120, silent)
  expect_equal(uncapped[c("lossSum", "correct")], evaluated)
  expect_equal(c(uncapped$lossSquares, uncapped$evaluated), c(sum(log(ofLabels)^2), 900))
})

test_that("a record with a rare level, or one that fails, changes no other record's gradient", {
  records <- data.frame(y = rep(c(1, 1, 0), 100), ward = c(rep(c("b", "c"), 149), "b", "a"), x = 1:300 / 301)
  moved <- function(formula) {
    model <- glm_model(formula, binomial(), list(x = c(0, 1)), list(ward = c("a", "b", "c")))
    sums <- lapply(list(records, records[-300, ]), function(data) {
      trainer <- suppressMessages(glm_trainer(model, data))
      trainer$clipped_gradients(seq_len(length(trainer$digests) / 32), 1, silent)$values
    })
    sqrt(sum((sums[[1]] - sums[[2]])^2))
  }
  expect_lte(moved(y ~ as.integer(factor(ward))), 1 + 1e-9)
  checked <- function(x) if (any(x == 300 / 301)) stop("a bad record") else x
  records$ward[1:5] <- "a"
  expect_lt(moved(y ~ relevel(factor(ward), "a") + checked(x)), 1e-9)
})

test_that("records are known by all of their columns, whatever the model", {
  digests <- function(formula) glm_trainer(glm_model(formula, gaussian(), bounds), patients)$digests
  expect_identical(digests(pressure ~ age), digests(pressure ~ lactate))
  expect_length(digests(pressure ~ age), 32 * 900)
  # Budgets follow these digests, so they never change.
  expected <- openssl::sha256(charToRaw("1.5\u001fZo\u00eb"))
  expect_identical(record_digests(data.frame(x = 1.5, name = iconv("Zo\u00eb", "UTF-8", "latin1"))), as.raw(expected))
  expect_message(glm_trainer(glm_model(died ~ ward, binomial(), bounds, levels), patients), "ward")
  models <- lapply(c(20, 30), function(most) glm_model(pressure ~ lactate, gaussian(), list(lactate = c(0, most), pressure = c(50, 250))))
  expect_false(identical(text_hash(public_text(models[[1]])), text_hash(public_text(models[[2]]))))
})
