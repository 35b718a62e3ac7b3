# glm-jobs.json.gz has the float32 tensors of jobs that the R trainer of 0.5.0 ran on simulated records, with the fits that
# 0.5.0 read from them. Today's code cannot write it again.
RECORDED <- jsonlite::fromJSON(readLines(test_path("glm-jobs.json.gz")), simplifyVector = FALSE)
bounds <- list(
  age = c(18, 100), lactate = c(0, 20), days = c(1, 20), visits = c(0, 40), pressure = c(50, 250), cost = c(1, 20000)
)
levels <- list(ward = c("medicine", "surgery"), died = c("no", "yes"))
NEW_PATIENTS <- data.frame(age = c(30, 75, 120), lactate = c(1, 6, 2), days = c(3, 9, 5), ward = c("medicine", "surgery", "paeds"))

as_numbers <- function(values) vapply(values, function(value) as.numeric(value %||% NA), 0)
# The legend's quotation marks depend on the locale.
without_legend <- function(lines) grep("^Signif", as.character(lines), value = TRUE, invert = TRUE)

# Calls `reader` on a node that has the recorded job.
read_recorded <- function(recorded, reader, ...) {
  arrays <- lapply(recorded$tensors, function(text) {
    bytes <- jsonlite::base64_dec(text)
    list(values = readBin(bytes, "double", length(bytes) / 4, 4, endian = "little"))
  })
  if (identical(names(arrays), "sums")) arrays$sums$shape <- c(40, length(arrays$sums$values) / 40)
  file <- list(metadata = list(model = "{}"), arrays = arrays)
  environment(reader) <- list2env(list(exported_tensors = function(...) file), parent = environment(reader))
  reader(list(job = list(show = function(job) recorded$job)), "job", ...)
}

recorded_fit <- function(name) suppressWarnings(read_recorded(RECORDED[[name]], glm_result, eval(str2lang(RECORDED[[name]]$model))))

for (name in names(RECORDED)) {
  test_that(paste("a finished job has the fit that 0.5.0 read:", name), {
    recorded <- RECORDED[[name]]
    warnings <- capture_warnings(fit <- read_recorded(recorded, glm_result, eval(str2lang(recorded$model))))
    expect_equal(unname(coef(fit)), as_numbers(recorded$coefficients))
    expect_equal(as.numeric(fit$noise %||% if (!is.null(fit$vcov)) sqrt(diag(fit$vcov))), as_numbers(recorded$errors))
    expect_equal(unname(suppressWarnings(predict(fit, NEW_PATIENTS, "response"))), as_numbers(recorded$predictions))
    expect_identical(fit$converged, recorded$converged %||% NA)
    # The remedy at a warning's end may be reworded.
    expect_identical(substr(warnings, 1, 65), substr(as.character(recorded$warnings), 1, 65))
    if (length(warnings) == 0) expect_identical(without_legend(capture.output(print(summary(fit)))), without_legend(recorded$summary))
  })
}

test_that("a job is not read as another model", {
  expect_error(read_recorded(RECORDED$probit, glm_result, glm_model(died ~ age + lactate, binomial(), bounds, levels)), "a different model")
})

test_that("a job's sums are not mistaken for its coefficients", {
  expect_warning(weights <- read_recorded(RECORDED$probit, althing_weights)$weights, "glm_result")
  expect_named(weights, "sums")
})

test_that("a private fit has no standard errors, and an unconverged one says so", {
  expect_error(vcov(recorded_fit("private linear")), "epsilon 8")
  expect_output(print(recorded_fit("separation")), "has not converged")
})

test_that("a prediction beyond the bounds or for an empty level is reported", {
  fit <- recorded_fit("empty reference level")
  expect_no_warning(predict(fit, data.frame(age = c(18, 100, NA), ward = "surgery")))
  expect_warning(predicted <- predict(fit, data.frame(age = c(100, 101), ward = "surgery")), "1 rows have a value beyond")
  expect_equal(predicted[[1]], predicted[[2]])
  expect_warning(predict(fit, data.frame(age = 50, ward = "burns")), "1 predictions are NA")
})

test_that("numbers match their levels however R writes them", {
  model <- glm_model(y ~ dose, gaussian(), list(y = 0:1), list(dose = c("0", "100000")))
  expect_identical(as.character(described(model, data.frame(y = 0, dose = c(1e5, 0, 5, NA)))$dose), c("100000", "0", NA, NA))
})

test_that("a model that no job can have trained is refused", {
  expect_error(glm_model(died ~ bmi, binomial(), bounds, levels), "bounds = list\\(bmi")
  expect_error(glm_model(pressure ~ log(lactate), gaussian(), bounds), "log\\(lactate\\)")
  expect_error(glm_model(pressure ~ age + I(2 * age), gaussian(), bounds), "Leave out")
  expect_error(glm_model(cost ~ age, Gamma(), bounds), "inverse")
  expect_error(glm_model(pressure ~ ., gaussian(), bounds), "Name the variables")
  expect_error(glm_model(pressure ~ age, gaussian(), bounds, person = "id"), "one-sided formula")
})

test_that("the calls that trained a model point to study_glm()", {
  model <- glm_model(died ~ age, binomial(), bounds, levels)
  expect_error(althing_train("icu", model, data.frame()), "althing_train\\(\\) has been removed.*study_glm", class = "usage.removed")
  expect_error(glm_job("icu", model, epsilon = 8, records = 6000), "study_glm", class = "usage.removed")
  expect_error(glm_description("icu", model), "study_glm", class = "usage.removed")
})
