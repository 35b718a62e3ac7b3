# scripts/sdkAftAnswers.ts writes the study, and what survreg computes from the pooled table.
text <- readLines(test_path("aft.json.gz"), warn = FALSE)
job <- answer_of(text)
in_r <- jsonlite::fromJSON(text)$inR
new <- as.data.frame(in_r$newdata)
study <- suppressWarnings(study_of(job))
expect_near <- function(found, known) expect_equal(unname(plain_terms(found)), known, tolerance = 1e-5)

test_that("study_survreg and update submit the analysis", {
  node <- study_node(job)
  submit <- function(call) suppressWarnings(suppressMessages(call))
  submit(study_survreg(node, survival::Surv(days, died) ~ arm, "trial", "lognormal", horizon = 365))
  expect_equal(node$sent$spec$analyses[[1]], list(kind = "aft", formula = "Surv(days, died) ~ arm", horizon = 365, distribution = "lognormal"))

  submit(update(study$weibull, . ~ horTh, dist = "loglogistic", node = node))
  expect_equal(node$sent$spec$analyses[[1]][c("formula", "distribution")], list(formula = "Surv(time, cens) ~ horTh", distribution = "loglogistic"))
  submit(update(study$lognormal, horizon = 900, node = node))
  expect_equal(node$sent$spec$analyses[[1]][c("horizon", "distribution")], list(horizon = 900, distribution = "lognormal"))
  expect_equal(aft_analysis(Surv(t, e) ~ x, distribution = "lognormal")$distribution, "lognormal")
})

for (dist in names(in_r$fits)) {
  test_that(paste("the", dist, "model equals survreg"), {
    fit <- study[[dist]]
    known <- in_r$fits[[dist]]
    expect_near(coef(fit), known$coef)
    expect_near(fit$scale, known$scale)
    expect_near(AIC(fit), known$aic)
    expect_near(confint(fit), known$intervals)
    expect_equal(tidy.althing_fit(fit)$term, c(names(coef(fit)), if (dist != "exponential") "Log(scale)"))

    expect_near(predict(fit, new), known$response)
    expect_near(predict(fit, new, "lp"), log(known$response))
    quantiles <- predict(fit, new, "quantile", se.fit = TRUE, p = c(0.1, 0.5))
    expect_near(quantiles$fit, known$quantiles)
    expect_near(quantiles$se.fit, known$errors)
    expect_near(predict(fit, new[1, ], "uquantile", p = 0.5), log(known$quantiles[1, 2]))
  })
}

test_that("nested models compare, and others do not", {
  expect_near(anova(study$empty, study$weibull)$Chisq[2], in_r$fits$weibull$ratio)
  expect_near(anova(study$exponential, study$weibull)$Chisq[2], in_r$fits$exponential$aic - in_r$fits$weibull$aic + 2)
  expect_error(anova(study$exponential, study$lognormal), "same outcome")
  expect_equal(anova(study$weibull)$Df, c(1, 1, 2))
})

test_that("summaries and plots have time ratios, and show the scale apart", {
  fit <- study$weibull
  expect_equal(rownames(summary(fit)$ratios), names(coef(fit)))
  expect_output(print(summary(fit)), "Weibull accelerated.*Log\\(scale\\).*time ratio.*scale 0\\.")
  expect_output(print(summary(study$empty)), "Log(scale)", fixed = TRUE)
  expect_equal(colnames(model.matrix(fit)), names(coef(fit)))

  grDevices::pdf(NULL)
  on.exit(grDevices::dev.off())
  expect_equal(plot(fit)$term, names(coef(fit))[-1])
})

test_that("emmeans and vif leave out the scale", {
  skip_if_not_installed("emmeans")
  skip_if_not_installed("car")
  means <- emmeans::emmeans(study$weibull, "horTh", at = list(pnodes = 3))
  expect_near(diff(summary(means)$emmean), in_r$fits$weibull$coef[2])
  expect_equal(rownames(car::vif(study$weibull)), labels(terms(study$weibull)))
})

test_that("estimating equations report their working correlation, and have no likelihood", {
  fit <- study$gee
  expect_named(fit$working_correlation, c("structure", "estimate", "scale"), ignore.order = TRUE)
  expect_output(print(summary(fit)), "z value.*Generalized estimating equations")
  expect_error(logLik(fit), "estimating equations", class = "study.no_likelihood")
  expect_equal(anova(fit)$Df, 1)
})

test_that("car and lmtest test the coefficients as summary() does", {
  skip_if_not_installed("car")
  skip_if_not_installed("lmtest")
  for (fit in list(study$weibull, study$gee)) {
    rows <- tidy.althing_fit(fit)
    expect_equal(unname(lmtest::coeftest(fit)[, 4]), rows$p.value)
    expect_equal(car::linearHypothesis(fit, diag(nrow(rows))[2, ])$Chisq[2], rows$statistic[2]^2)
  }
})
