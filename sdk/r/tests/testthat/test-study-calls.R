# A statistician's usual calls, against three running nodes and against R on their pooled records.

# The cohort is that of test-study-node.R, because the nodes hold a study whose records differ by a few from an earlier one's.
read_pooled <- function() {
  pooled <- read.csv(test_path("../../../../data/simulated-trial.csv.gz"), stringsAsFactors = TRUE)
  subset(transform(pooled, site = factor(seq_len(nrow(pooled)) %% 3)), age >= 30)
}

test_that("subset is the cohort in every call, and is never evaluated here", {
  cohort <- function(run, formula, ...) {
    node <- study_node()
    suppressMessages(run(node, formula, "icu", ..., wait = FALSE))
    node$sent$spec$data$where
  }
  for (run in c(study_glm, study_coxph, study_survreg, study_kaplan_meier, study_polr, study_multinom)) {
    expect_identical(cohort(run, Surv(t, e) ~ x, subset = age > 50 & sex %in% c("f", "m")), 'I(age > 50 & sex %in% c("f", "m"))')
  }
  expect_identical(cohort(study_glm, y ~ x, subset = smoker), "I(smoker)")
  expect_null(cohort(study_glm, y ~ x, subset = NULL))
  expect_identical(cox_analysis(Surv(t, e) ~ x, subset = !smoker)$where, "I(!smoker)")
  expect_error(cohort(study_glm, y ~ x, subset = smoker, where = "age > 5"), "either `subset` or `where`", class = "job.invalid")
})

test_that("subset, cbind() and poly() give the fits of glm()", {
  node <- connected()
  pooled <- read_pooled()
  formula <- cbind(pmin(months, 30), 40 - pmin(months, 30)) ~ arm + poly(age, 2, raw = TRUE)
  fit <- suppressWarnings(suppressMessages(study_glm(node, formula, "simulated-trial", binomial, subset = age >= 30)))
  known <- glm(formula, binomial, pooled, epsilon = 1e-14)
  for (method in c(coef, vcov, nobs, AIC, deviance)) expect_equal(method(fit), method(known), tolerance = 1e-5)

  fit <- suppressMessages(update(fit, outcome ~ arm + poly(age, 2), subset = age >= 30))
  known <- glm(outcome ~ arm + poly(age, 2), binomial, pooled, epsilon = 1e-14)
  expect_equal(coef(fit), coef(known), tolerance = 0.01)
  new <- data.frame(arm = "control", age = c(20, 55, 95, NA))
  expect_equal(predict(fit, new, "response", se.fit = TRUE), predict(known, new, "response", se.fit = TRUE)[1:2], tolerance = 1e-5)
  expect_equal(c(model.frame(fit, new[1:3, ])[[2]]), c(model.matrix(fit, new[1:3, ])[, 3:4]))
  expect_output(print(summary(fit)), "rounded moments")
  skip_if_not_installed("emmeans")
  means <- function(model) summary(emmeans::emmeans(model, "arm"))$emmean
  expect_equal(means(fit), means(known), tolerance = 1e-3)
})

test_that("anova() and drop1() refit REML fits, as lme4 does", {
  skip_if_not_installed("lme4")
  node <- connected()
  quietly <- function(code) suppressWarnings(suppressMessages(code))
  formulas <- c(months ~ arm + age + (1 | site), months ~ age + (1 | site))
  fits <- lapply(formulas, function(formula) quietly(study_glm(node, formula, "simulated-trial", REML = TRUE, subset = age >= 30)))
  pooled <- read_pooled()
  known <- lapply(formulas, function(formula) quietly(lme4::lmer(formula, pooled)))
  expected <- quietly(anova(known[[1]], known[[2]]))

  table <- quietly(anova(fits[[1]], fits[[2]]))
  for (column in c("logLik", "Chisq", "Df", "Pr(>Chisq)")) expect_equal(table[[column]], expected[[column]], tolerance = 1e-5)
  expect_equal(quietly(drop1(fits[[1]], "arm", test = "Chisq"))$LRT, expected$Chisq, tolerance = 1e-5)
  expect_equal(c(logLik(quietly(update(fits[[1]], REML = FALSE)))), expected$logLik[2], tolerance = 1e-7)
})

test_that("the arguments that messages suggest pass the node's check", {
  node <- connected()
  passes <- function(run, formula, ...) {
    expect_length(suppressWarnings(run(node, formula, "simulated-trial", ..., check = TRUE))$problems, 0)
  }
  passes(study_glm, months ~ age, family = "negative_binomial", offset = ~ log(age))
  passes(study_glm, months ~ age + (1 | site()), cluster_effects = TRUE)
  passes(study_glm, outcome ~ arm + age, binomial, standardize = data.frame(age = c(50, 70)), reference = c(arm = "treatment"))
  passes(study_glm, outcome ~ arm + age, binomial, impute = TRUE, where = ~ age >= 18 & arm != "control")
  passes(study_glm, outcome ~ arm, binomial, derive = list(band = ~ cut(age, c(0, 50, 70, Inf))), subgroups = list(effect = "arm", by = "band"))
  passes(study_coxph, Surv(months, outcome) ~ arm, baseline = "common")
  passes(study_coxph, Surv(months, outcome) ~ arm, baseline = "common", reveal_times = TRUE, times = 12)
  passes(study_kaplan_meier, Surv(months, outcome) ~ arm + strata(I(age > 60)), conf.type = "log")
  passes(study_event_rates, outcome ~ arm, person_time = ~ months / 365.25)
})
