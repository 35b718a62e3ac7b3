# From scripts/sdkRiskAnswers.ts.
stored <- readLines(test_path("risks.json.gz"), warn = FALSE)
study <- suppressWarnings(study_of(answer_of(stored)))
known <- jsonlite::fromJSON(stored)$inR
new <- as.data.frame(known$newdata)

test_that("predicted survival and its intervals are close to survfit's", {
  found <- predict_survival(study$stratified, new)
  expect_equal(found[c("row", "time")], data.frame(row = c(1, 1, 2, 2), time = c(365, 1825)))
  gaps <- found[c("estimate", "std.error", "conf.low", "conf.high")] - known[c("surv", "std.err", "lower", "upper")]
  expect_lt(max(abs(gaps)), 0.007)

  both <- predict(study$stratified, cbind(new, time = c(365, 1825)), "survival", se.fit = TRUE)
  expect_equal(lapply(both, unname), list(fit = found$estimate[c(1, 4)], se.fit = found$std.error[c(1, 4)]))
  expect_equal(unname(predict(study$stratified, cbind(new, time = 365), "expected")), -log(found$estimate[c(1, 3)]))
  expect_equal(predict(study$stratified, new, "risk"), exp(predict(study$stratified, new)))
})

test_that("other times have no interval, and later ones no estimate", {
  expect_warning(near <- predict_survival(study$stratified, new, 1824), class = "study.no_variance")
  expect_lt(max(abs(near$estimate - known$surv[c(2, 4)])), 0.02)
  expect_equal(near$conf.low, c(NA_real_, NA_real_))
  expect_warning(late <- predict_survival(study$stratified, new, 5000), class = "study.no_baseline")
  expect_equal(late$estimate, c(NA_real_, NA_real_))
  expect_error(predict_survival(study$odds, new), "Only a Cox model")
})

test_that("absolute effects are one data frame", {
  for (fit in study[c("risks", "odds")]) {
    effects <- absolute_effects(fit)
    expect_equal(effects$measure, c("estimate", "estimate", "difference", "ratio"))
    expect_equal(effects$estimate[3:4], c(diff(effects$estimate[1:2]), effects$estimate[2] / effects$estimate[1]))
    expect_output(print(summary(fit)), "Standardized risks")
  }
  expect_equal(absolute_effects(study$curves)$quantity, rep(c("risk", "restricted mean"), c(2, 4)))
  expect_output(print(study$curves), "restricted mean")
  expect_error(absolute_effects(study$periods), "no absolute effects")
})

test_that("a fit with periods has their test, and does not predict", {
  expect_equal(names(coef(study$periods)), c("horThyes:(0,730]", "horThyes:(730,Inf)", "pnodes"))
  expect_equal(study$periods$equal_periods$Df, 1)
  expect_output(print(summary(study$periods)), "equal hazard ratios")
  expect_error(predict(study$periods, new), class = "study.unsupported")
})

test_that("the keys get the shapes of a job file", {
  json <- function(...) as.character(json_of(do.call(analysis_keys, analysis_keys(...))))
  expect_equal(json(competing = "dead", split_at = 90, split_terms = ~ arm), '{"competing":["dead"],"splitAt":[90],"splitTerms":["arm"]}')
  expect_equal(json(standardize = ~ arm), '{"standardize":"arm"}')
  expect_equal(json(standardize = data.frame(arm = factor(c("a", "b")))), '{"standardize":[{"arm":"a"},{"arm":"b"}]}')
  expect_equal(json(standardize = list(list(), c(age = 60))), '{"standardize":[{},{"age":60}]}')
  expect_error(json(standardize = list(age = c(50, 70))), class = "job.invalid")
})

test_that("a summary omits the baseline hazard", {
  fit <- study$stratified
  table <- data.frame(Time = "365", Survival = "0.8000")
  fit$tables <- list(Coefficients = table, `Baseline hazard` = table, Other = table)
  printed <- utils::capture.output(summary(fit))
  expect_identical(intersect(names(fit$tables)[-1], printed), "Other")
})
