pooled <- transform(patients, ward = factor(ward, levels$ward), died = factor(died))
exact_fit <- function(model, data = patients, ...) run_job(model, trainers_of(model, data), ...)
# As converged as the job, so that what is compared is the job's error.
reference <- function(formula, family, data = pooled, ...) glm(formula, family, data, control = list(epsilon = 1e-12), ...)

expect_as_glm <- function(fit, known) {
  expect_true(fit$converged)
  expect_identical(is.na(coef(fit)), is.na(coef(known)))
  errors <- sqrt(diag(vcov(known)))
  expect_lt(max(abs(coef(fit) - coef(known)) / errors, na.rm = TRUE), 1e-3)
  expect_lt(max(abs(sqrt(diag(vcov(fit))) / errors - 1), na.rm = TRUE), 1e-4)
  expect_equal(deviance(fit), deviance(known), tolerance = 1e-6)
  expect_equal(df.residual(fit), df.residual(known), tolerance = 0)
}

test_that("every family and link equals glm() on the pooled records", {
  check <- function(formula, family) {
    fit <- exact_fit(glm_model(formula, family, bounds, levels))
    known <- reference(formula, family)
    expect_as_glm(fit, known)
    expect_equal(predict(fit, patients, "response"), unname(predict(known, pooled, "response")), tolerance = 1e-5)
  }
  check(died ~ age * ward + log1p(lactate), binomial())
  for (link in c("probit", "cloglog", "cauchit")) check(died ~ age + lactate, binomial(link))
  check(visits ~ age + I(lactate > 4) + offset(log(days)), poisson())
  check(pressure ~ age + lactate - 1, gaussian())
  check(pressure ~ 1, gaussian())
  check(cost ~ age, Gamma("log"))
})

test_that("loose bounds, large offsets, collinear columns and rare outcomes change nothing", {
  set.seed(1)
  data <- transform(pooled, seen = 1.7e9 + runif(900, 0, 600), twin = age + rnorm(900, 0, 1e-4), rare = 1:900 %% 150 == 0)
  loose <- list(age = c(0, 1e6), twin = c(0, 200), visits = c(0, 1e6), pressure = c(0, 1e9), cost = c(1e-3, 1e9))
  check <- function(formula, family, seen = c(0, 2e9)) {
    expect_as_glm(exact_fit(glm_model(formula, family, c(loose, list(seen = seen)), levels), data), reference(formula, family, data))
  }
  check(pressure ~ age + twin, gaussian())
  check(visits ~ age + I(age^2), poisson())
  check(cost ~ age + twin, Gamma("log"))
  check(rare ~ age, binomial())
  check(died ~ age + seen, binomial())
  check(pressure ~ age + seen, gaussian(), 1.7e9 + c(0, 600))
})

test_that("prior weights count as in glm(), also those of zero", {
  data <- transform(pooled, hours = (days - 1) * 100)
  for (family in list(gaussian(), poisson())) {
    model <- glm_model(visits ~ age, family, c(bounds, list(hours = c(0, 1e4))), weights = ~hours)
    known <- glm(visits ~ age, family, data, hours, control = list(epsilon = 1e-12))
    suppressWarnings(expect_as_glm(exact_fit(model, data), known))
  }
})

test_that("bases follow from bounds, and are the same at every organization", {
  fit <- exact_fit(glm_model(pressure ~ poly(age, 2) + scale(lactate), gaussian(), bounds))
  expect_equal(predict(fit, patients), unname(predict(lm(pressure ~ poly(age, 2) + scale(lactate), patients))), tolerance = 1e-6)
})

test_that("a level that nobody has and an aliased column get NA, and a level that one record has does not", {
  levels$ward <- c("medicine", "paeds", "surgery", "burns")
  data <- transform(patients, ward = factor(replace(ward, 7, "burns"), levels$ward), total = age + days)
  formula <- pressure ~ age + days + total + ward + lactate
  model <- glm_model(formula, gaussian(), c(bounds, list(total = c(0, 200))), levels)
  fit <- run_job(model, trainers_of(model, data, rep(1 / 12, 12)))
  expect_identical(names(which(is.na(coef(fit)))), c("total", "wardpaeds"))
  expect_output(print(fit), "singularities: total, wardpaeds")
  known <- lm(formula, data)
  expect_equal(coef(fit)[names(coef(known))], coef(known), tolerance = 1e-5)
  expect_equal(vcov(fit)[names(coef(known)), names(coef(known))], vcov(known), tolerance = 1e-4)
  expect_equal(df.residual(fit), df.residual(known))
  expect_warning(predicted <- predict(fit, transform(data[c(7, 7), ], ward = c("burns", "paeds"))), "1 predictions are NA")
  expect_equal(predicted, c(data$pressure[7], NA), tolerance = 1e-5)
})

test_that("if nobody has the first level, the next one is the reference, as in glm()", {
  levels$ward <- c("paeds", "medicine", "burns", "surgery", "unknown")
  fit <- exact_fit(glm_model(pressure ~ age * ward, gaussian(), bounds, levels))
  known <- glm(pressure ~ age * ward, gaussian(), patients)
  present <- names(coef(known))
  expect_identical(names(which(!is.na(coef(fit)))), present)
  expect_equal(coef(fit)[present], coef(known), tolerance = 1e-5)
  expect_equal(vcov(fit)[present, present], vcov(known), tolerance = 1e-4)
})

test_that("incomplete records and values beyond the bounds are counted", {
  data <- transform(patients, age = replace(age, c(1, 600, 899), NA))
  fit <- exact_fit(glm_model(died ~ age + ward, binomial(), bounds, levels), data)
  missing <- sum(is.na(data$age) | data$ward == "unknown")
  expect_equal(c(fit$records, fit$incomplete), c(900 - missing, missing))
  expect_output(print(summary(fit)), paste0("\\(", missing, " observations deleted due to missingness\\)"))
  narrow <- glm_model(died ~ age, binomial(), list(age = c(18, 90)), levels)
  expect_warning(exact_fit(narrow), paste(sum(patients$age > 90), "records have a value beyond"))
})

test_that("a perfect fit converges", {
  fit <- exact_fit(glm_model(pressure ~ age, gaussian(), bounds), transform(patients, pressure = 60 + 1.5 * age))
  expect_true(fit$converged)
  expect_equal(unname(coef(fit)), c(60, 1.5))
})

test_that("separation and too few rounds are reported", {
  expect_unconverged <- function(why, formula, family, data, ...) {
    expect_warning(fit <- exact_fit(glm_model(formula, family, bounds, levels), data, ...), why)
    expect_false(fit$converged)
    expect_output(print(fit), "has not converged")
    expect_output(print(summary(fit)), "has not converged")
  }
  expect_unconverged("separate the outcomes", died ~ age, binomial(), transform(patients, died = ifelse(age > 60, "yes", "no")))
  spared <- transform(patients, died = ifelse(ward == "surgery", "no", died), visits = visits * (ward != "surgery"))
  for (link in c("logit", "probit")) expect_unconverged("no finite estimate", died ~ age + ward, binomial(link), spared)
  expect_unconverged("no finite estimate", visits ~ age + ward, poisson(), spared)
  for (rounds in c(1, 4)) {
    job <- list(training = list(rounds = rounds), privacy = list(mechanism = "none"))
    expect_unconverged("still moving", died ~ age, binomial(), patients, job = job)
  }
})

test_that("an organization that is late is included, and one that leaves early is reported", {
  model <- glm_model(died ~ age, binomial(), bounds, levels)
  known <- reference(died ~ age, binomial())
  expect_as_glm(exact_fit(model, present = function(round) c(round > 12, TRUE, TRUE)), known)
  expect_as_glm(exact_fit(model, present = function(round) c(round < 12, TRUE, TRUE)), known)
  late_and_large <- trainers_of(model, patients[rep(1:900, 10), ], c(0.99, 0.01))
  expect_equal(run_job(model, late_and_large, present = function(round) c(round > 12, TRUE))$records, 9000)
  expect_warning(fit <- exact_fit(model, present = function(round) c(round < 3, TRUE, TRUE)), "Only 2 of 3 organizations")
  expect_as_glm(fit, reference(died ~ age, binomial(), pooled[451:900, ]))
})

test_that("a sum that overflows is repeated, never used", {
  # Prior weights far above their public mean.
  model <- glm_model(pressure ~ age, gaussian(), bounds, weights = ~ 1 + 1e6 * (days == round(days) & days > 1 & days < 20))
  trainer <- glm_trainer(model, patients)
  first <- trainer$exact_sum(1:900, 1, silent)$values
  trainer$write(trainer$read() + first)
  second <- tensors_of(model, trainer$exact_sum(1:900, 1, silent)$values)$sums[, 2]
  expect_gt(parts_of(second)$overflow, 0)
  expect_lt(sum(second^2), 1)
  known <- glm(pressure ~ age, gaussian(), patients, 1 + 1e6 * (days > 1 & days < 20))
  expect_as_glm(exact_fit(model), known)
})

test_that("more rows than float32 can count are refused", {
  expect_error(usable_records(list(), data.frame(x = seq_len(2^24 + 1))), "more than 16.?777.?216 rows")
})
