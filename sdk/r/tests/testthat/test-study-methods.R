# From scripts/sdkStudyAnswers.ts.
job <- answer_of(readLines(test_path("methods.json.gz"), warn = FALSE))
study <- suppressWarnings(study_of(job))
known <- jsonlite::fromJSON(readLines(test_path("methods.json.gz"), warn = FALSE))$inR
new <- as.data.frame(known$newdata)

test_that("predict() agrees with glm(), lm() and coxph()", {
  expect_as_known <- function(found, name) expect_equal(lapply(found, unname), known[[name]], tolerance = 1e-5)
  expect_as_known(predict(study$odds, new, "response", se.fit = TRUE), "odds")
  expect_as_known(predict(study$size, new, "response", se.fit = TRUE), "size")
  expect_as_known(predict(study$hazards, new[1:5, ], "lp", se.fit = TRUE), "hazards")
  expect_equal(plogis(predict(study$odds, new[2, ])), c(`2` = known$odds$fit[2]), tolerance = 1e-5)
  expect_equal(unname(predict(study$mixed, new[1:2, ])), cumsum(unname(coef(study$mixed)[1:2])))
})

test_that("a prediction against a reference is the spline's curve", {
  ratios <- predict(study$hazards, list(age = c(48, 68), tgrade = "I"), "risk", reference = list(age = 48, tgrade = "I"))
  expect_equal(unname(ratios), c(1, exp(utils::tail(study$hazards$answer$splines[[1]]$curve$points, 1)[[1]]$estimate)))
})

test_that("predict() refuses what it cannot compute", {
  expect_error(predict(study$size), "`newdata` is required")
  expect_error(predict(study$size, new["age"]), "no column \"tgrade\"")
  expect_error(predict(study$size, transform(new, tgrade = "IV")), "level that is not in the fit")
  expect_error(predict(study$size, transform(new, age = "old")), "must hold numbers")
  expect_error(predict(stored_study("exact")$odds, new), class = "study.unsupported")
  expect_error(value_of(list(call = "system", of = list(1)), new), "should be one of")
  yes_no <- function(values) column_values(data.frame(ill = values), "ill", c("no", "yes"))
  expect_equal(c(yes_no(c(TRUE, NA)), yes_no(0:1), yes_no("yes")), c(1, NA, 0, 1, 1))
})

test_that("anova() and the test of proportional hazards agree with R's", {
  expect_equal(anova(study$size)$F, known$f, tolerance = 1e-5)
  expect_equal(anova(study$sizeByAge, study$size)$F[2], known$f[1], tolerance = 1e-5)
  expect_equal(anova(study$smaller, study$hazards)$Chisq[2], known$ratio, tolerance = 1e-5)
  expect_equal(AIC(study$mixed), study$mixed$answer$aic)
  expect_error(anova(study$hazards, study$smaller), "smallest first")
  expect_error(anova(study$size, study$odds), "same outcome")
  expect_equal(study$hazards$proportional_hazards$Chisq, known$zph, tolerance = 1e-4)
  expect_identical(rownames(study$hazards$proportional_hazards), c("tgrade", "ns(age, 3)", "GLOBAL"))
})

test_that("anova() says why a term has no test", {
  expect_silent(anova(study$size))
  fit <- study$size
  fit$answer$terms <- lapply(fit$answer$terms, `[`, "term")
  expect_warning(anova(fit), "no test of .*age.*standard errors are withheld", class = "study.no_tests")
  fit$penalized <- TRUE
  expect_warning(anova(fit), "fit without `ridge`", class = "study.no_tests")
  expect_output(print(suppressWarnings(anova(fit))), "A ridge fit has no tests")
})

test_that("each coefficient of an imputed fit has its own degrees of freedom", {
  job$answer$analyses[[5]]$coefficients <- Map(c, job$answer$analyses[[5]]$coefficients, degreesOfFreedom = c(3, 30))
  fit <- suppressWarnings(study_of(job))$sizeByAge
  expect_equal(confint(fit)[, 2], coef(fit) + qt(0.975, c(3, 30)) * sqrt(diag(vcov(fit))))
  expect_equal(coef(summary(fit))[, 4], 2 * pt(-abs(coef(summary(fit))[, 3]), c(3, 30)))
})

test_that("either name selects a site's coefficient", {
  fit <- study$odds
  name <- "site()Bergen"
  peer <- names(which(fit$site_names == "Bergen"))
  term <- paste0("site()", peer)
  answer <- Find(function(one) identical(one$name, "odds"), job$answer$analyses)
  known <- Find(function(one) one$term == term, answer$coefficients)
  for (one in c(term, name)) {
    estimates <- c(coef(fit)[one], coef(fit)[[one]], coef(fit)[-1][one], log(exp(coef(fit))[one]), coef(summary(fit))[one, 1])
    expect_equal(unname(estimates), rep(known$estimate, 5))
    errors <- c(sqrt(vcov(fit)[one, one]), sqrt(vcov(fit)[, one][[one]]), sqrt(diag(vcov(fit)))[[one]])
    expect_equal(errors, rep(known$standardError, 3))
    expect_equal(c(confint(fit, one), unname(confint(fit)[one, ])), rep(c(known$lower, known$upper), 2))
    changed <- coef(fit)
    changed[one] <- 1
    changed[[one]] <- changed[[one]] + 1
    expect_equal(c(changed), replace(c(coef(fit)), name, 2))
    covariance <- vcov(fit)
    covariance[one, ] <- 0
    expect_equal(covariance[term, term], 0)
    expect_equal(dim(summary(fit)$ratios[one, , drop = FALSE]), c(1, 3))
  }
  expect_true(is.na(coef(fit)["site()nobody"]))
  expect_error(confint(fit, "site()nobody"), "out of bounds")
  expect_identical(coef(fit)[1], c(`(Intercept)` = answer$coefficients[[1]]$estimate))
  expect_false(any(grepl("attr", capture.output(coef(fit), vcov(fit), confint(fit), summary(fit), fit))))
  expect_equal(dim(data.frame(coef(fit), confint(fit))), c(length(answer$coefficients), 3))
  expect_equal(predict(fit, transform(new, site = peer)), predict(fit, transform(new, site = "Bergen")))
})

test_that("a duration is refused by name in a prediction", {
  expect_error(predict(study$size, data.frame(age = as.difftime(50, units = "days"), tgrade = "I")), '"age" holds durations')
})

test_that("sites have names, and every kind has rows", {
  expect_true("site()Bergen" %in% names(coef(study$odds)))
  expect_identical(as.data.frame(study$pooled)$site[1:5], c("Aarhus", "Bergen", "Cork", NA, NA))
  expect_identical(subset(as.data.frame(study$validated), measure == "auc")$site, c(NA, NA, "Aarhus", "Bergen", "Cork"))
  expect_equal(study$incidence$at_times$estimate, 1 - study$survival$at_times$estimate)
  expect_output(print(summary(study)), "Joint Wald tests.*proportional hazards.*36, 48, 59, 68.*Random intercepts by site.*Cork")
  twins <- list(list(peer = "peer-000001", organization = "Cork"), list(peer = "peer-000002", organization = "Cork"))
  expect_identical(with_site_names(list("peer-000002"), twins), list("Cork (000002)"))
})

test_that("an unknown kind shows the node's tables", {
  job$answer$analyses[[4]] <- list(kind = "future", name = "size", warnings = list())
  unknown <- suppressWarnings(study_of(job))
  expect_output(print(unknown), "Analysis 4.*tgradeIII")
  expect_identical(as.data.frame(unknown$size), study$size$tables[[1]])
})

test_that("every result plots", {
  grDevices::pdf(NULL)
  on.exit(grDevices::dev.off())
  for (result in study) expect_gt(nrow(plot(result, main = "A title")), 0)
  expect_identical(plot(study$hazards)$term, c("tgradeII", "tgradeIII"))
  expect_equal(range(plot(study$hazards, "age")$value), c(36, 68))
  expect_error(plot(study$hazards, "tsize"), "no such term")
})

test_that("plots show labels, and a meta-analysis names its term", {
  texts_of <- function(result, ...) {
    path <- tempfile(fileext = ".pdf")
    grDevices::pdf(path, compress = FALSE, useKerning = FALSE)
    plot(result, ...)
    grDevices::dev.off()
    sub(".*Tm \\((.*)\\) Tj", "\\1", grep("Tj$", readLines(path, warn = FALSE), value = TRUE, useBytes = TRUE))
  }
  curves <- study$survival
  curves$labels <- stats::setNames(
    list("Days", list(levels = stats::setNames(list("Treated"), curves$groups$strata[1]))), c(curves$answer$time, curves$answer$by)
  )
  expect_equal(setdiff(c("Days", "Treated"), texts_of(curves)), character())
  numbers <- unlist(curves$tables[["Numbers at risk"]][-1])
  expect_equal(setdiff(c("Number at risk", numbers), texts_of(curves)), character())
  expect_false("Number at risk" %in% texts_of(curves, at_risk = FALSE))
  expect_match(texts_of(study$hazards), "^Hazard ratio .*95% CI", all = FALSE)
  estimates <- function(texts) grep("^-?[0-9.]+ .*to ", gsub("\\", "", unlist(texts), fixed = TRUE), value = TRUE)
  expect_identical(estimates(texts_of(study$hazards)), estimates(study$hazards$tables[[1]][[2]])[1:2])
  drawn <- estimates(texts_of(study$pooled))
  expect_length(drawn, 5)
  expect_equal(setdiff(drawn, estimates(study$pooled$tables)), character())
  expect_true("tgrade: III" %in% texts_of(study$hazards))
  expect_true("horTh: yes" %in% texts_of(study$odds))
  expect_true(setdiff(study$pooled$rows$term, "(Intercept)")[1] %in% texts_of(study$pooled))
})

test_that("further keys and kinds reach the job", {
  node <- study_node()
  suppressMessages(study_coxph(
    node, Surv(a, b, died) ~ splines::ns(age, 3), "d", proportional_hazards_test = TRUE, impute = list(auxiliary = "bmi"),
    labels = c(age = "Age"), levels = list(dose = c(0.5, 1)), wait = FALSE
  ))
  expect_identical(node$sent$spec$analyses[[1]], list(
    kind = "cox", formula = "Surv(a, b, died) ~ ns(age, 3)", proportionalHazardsTest = TRUE, impute = list(auxiliary = list("bmi"))
  ))
  expect_equal(node$sent$spec[c("labels", "levels")], list(labels = list(age = "Age"), levels = list(dose = list(0.5, 1))))
  expect_identical(
    cumulative_incidence_analysis(Surv(days, cause) ~ site(), times = 365),
    list(kind = "cumulative_incidence", time = "days", event = "cause", by = "site()", times = list(365))
  )
  expect_identical(meta_analysis(y ~ x, knapp_hartung = TRUE), list(kind = "meta_analysis", formula = "y ~ x", knappHartung = TRUE))
  expect_error(table_one_analysis(~age, "age > 1"), class = "job.invalid")
})

test_that("a meta-analysis marks a site that omits terms", {
  term <- Filter(function(one) one$kind == "meta_analysis", job$answer$analyses)[[1]]$pooled[[1]]
  term$sites[[1]]$notAdjustedFor <- c("sex", "stage")
  term$fullyAdjusted <- term[c("fixed", "random")]
  rows <- pooled_rows(term)
  expect_identical(rows$not.adjusted.for[1:2], c("sex, stage", NA))
  expect_identical(tail(rows$not.adjusted.for, 3), c("sex, stage", NA, NA))
  expect_identical(tail(rows$model, 3), c("random", "fixedFullyAdjusted", "randomFullyAdjusted"))
})

test_that("frames and summaries hide what the node's tables hide", {
  hidden <- suppressWarnings(study_of(job$withSmallCells))
  expect_identical(as.data.frame(hidden)$records, c(686, NA, NA, NA, NA, NA))
  expect_output(print(summary(hidden[[2]])), "677.+685 records")
  expect_true(all(is.na(glance.althing_fit(hidden[[2]])[c("nobs", "BIC", "deviance")])))
  expect_true(all(is.na(glance.althing_fit(hidden$cox)[c("n", "nevent")])))
  expect_false(any(grepl(paste("events", hidden$cox$events), capture.output(summary(hidden$cox)))))
  expect_true(all(is.na(hidden$kaplan_meier$groups[c("records", "events")])))
  expect_identical(c(anyNA(hidden[[1]]$rows$count), all(is.na(hidden[[5]]$rows$count))), c(FALSE, TRUE))
  expect_equal(c(nobs(hidden[[2]]), hidden[[2]]$df.residual, hidden[[2]]$dropped), c(681, 679, 0))
  expect_true(is.finite(nobs(hidden$cox)) && is.finite(predict(hidden[[2]], data.frame(age = 50), se.fit = TRUE)$se.fit))
  expect_output(print(summary(hidden$cox)), "677.+685 records")
  expect_equal(anova(hidden[[6]], hidden[[2]])$F[2], unname(coef(hidden[[2]])[2]^2 / vcov(hidden[[2]])[2, 2]), tolerance = 0.01)
})

test_that("frames mark a few missing values", {
  rows <- summary_rows(list(levels = list(list(level = "no", withMissing = list(count = 76)), list(level = "yes", count = 74))), NA)
  expect_identical(c(rows$count, rows$count.with.missing), c(NA, 74, 76, NA))
  expect_true(summary_rows(list(mean = 57, hasFewMissing = TRUE), NA)$few.missing)
})
