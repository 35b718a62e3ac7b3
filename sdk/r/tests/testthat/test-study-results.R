study <- stored_study("exact")
noisy <- stored_study("noisy")
women <- transform(infert, age = replace(age, 1:12, NA), induced = factor(induced))
known <- list(odds = glm(case ~ age + induced, binomial, women, epsilon = 1e-14), linear = lm(age ~ parity, women))

test_that("a fit answers as glm() and lm() do", {
  for (name in names(known)) {
    for (method in c(coef, vcov, nobs, df.residual, AIC, BIC, function(fit) coef(summary(fit)))) {
      expect_equal(method(study[[name]]), method(known[[name]]), tolerance = 1e-6)
    }
  }
  expect_equal(confint(study$odds, "age", 0.8), confint.default(known$odds, "age", 0.8), tolerance = 1e-6)
  expect_equal(confint(study$linear, level = 0.999), confint(known$linear, level = 0.999), tolerance = 1e-6)
  expect_error(confint(study$odds, level = 95), "between 0 and 1")
  # By coxph() with strata for the organizations.
  expect_equal(unname(c(coef(study$cox), sqrt(vcov(study$cox)))), c(0.276738545, 0.087918178), tolerance = 1e-6)
  expect_equal(c(AIC(study$cox), BIC(study$cox), nobs(study$cox)), c(570.655603, 573.074444, 83), tolerance = 1e-8)
  expect_error(AIC(study$cox_1), class = "study.no_likelihood")
})

test_that("a fit of counts has Pearson's dispersion and the node's warning", {
  job <- stored_job("exact")
  at <- match("odds", names(study))
  job$answer$analyses[[at]]$pearson <- list(statistic = 928, degreesOfFreedom = 232, dispersion = 4, standardError = 0.1)
  job$presentation$result$sections[[at]]$shown$warnings <- list(list(code = "study.overdispersed", message = "Use robust errors."))
  expect_true(any(grepl("Use robust errors", capture_warnings(counts <- study_of(job)))))
  expect_equal(summary(counts$odds)$pearson$dispersion, 4)
  expect_equal(summary(counts$odds)$df.residual, 232)
  expect_output(print(summary(counts$odds)), "Pearson's dispersion is 4 on 232 residual degrees of freedom")
  expect_null(df.residual(counts$cox))
})

test_that("estimates keep all digits, and intervals and p-values are the node's", {
  for (index in c(1, 2, 4, 7)) {
    sent <- as.data.frame(stored_job("exact")$answer$analyses[[index]]$coefficients)
    rows <- as.data.frame(study[[index]])
    expect_identical(rows$estimate, sent$estimate)
    expect_equal(unname(rows[3:7]), unname(sent[c("standardError", "statistic", "pValue", "lower", "upper")]), tolerance = 1e-10)
  }
})

test_that("what a private fit withholds is NA, with the reason", {
  rows <- as.data.frame(noisy$odds)
  expect_true(all(is.na(c(vcov(noisy$odds), confint(noisy$odds), rows$std.error, rows$p.value))))
  expect_identical(dim(vcov(noisy$odds)), c(4L, 4L))
  expect_false(anyNA(rows$withheld))
  expect_output(print(summary(noisy)), "No interval for age: .*epsilon 1 ")
  expect_error(logLik(noisy$odds), class = "study.no_likelihood")
})

test_that("curves and Table 1 become data frames", {
  points <- as.data.frame(study$kaplan_meier)
  expect_equal(points$estimate, ave(1 - points$n.event / points$n.risk, points$strata, FUN = cumprod))
  # By survfit().
  expect_equal(study$kaplan_meier$groups[c("median", "conf.high")], data.frame(median = c(80, 80, 100), conf.high = NA_real_))
  expect_error(summary(study$kaplan_meier, times = 40), "no options")
  rows <- split(as.data.frame(study$table_one), ~column)
  expect_identical(rows$age$group, c(NA, "0", "1"))
  expect_equal(rows$age$mean, unname(c(mean(women$age, na.rm = TRUE), tapply(women$age, women$case, mean, na.rm = TRUE))))
  expect_equal(rows$induced$count, unname(c(table(women$induced), table(women$induced, women$case))))
  expect_match(rows$first$withheld, "1 to 9")
  expect_identical(rows$first$count, NA_real_)
})

test_that("Table 1 prints the node's labels, hidden cells and notes", {
  job <- stored_job("exact")
  table <- list(title = "Characteristics", columns = c("Characteristic", "Overall"), rows = list(c("Abortions", ""), c("Two", "*")), indented = 1)
  section <- list(title = "Table 1", tables = list(table), notes = list("*: hidden"))
  job$presentation$result$sections <- replace(vector("list", length(job$answer$analyses)), 3, list(section))
  expect_output(print(suppressWarnings(study_of(job))$table_one), "Abortions.*  Two +\\*.*\\*: hidden")
})

test_that("a study prints every analysis", {
  expect_output(print(study), "12 dropped.*table_one.*log-rank test: 1.126 on 2.*was refused")
  expect_output(print(summary(study)), "odds ratio.*t value.*hazard ratio.*n.risk.*before +after")
  expect_identical(as.data.frame(study)$refused, c(rep(NA, 7), "study.disclosive"))
})

test_that("tidy() and glance() are registered when generics is loaded", {
  skip_if_not_installed("generics")
  # Outside the package's namespace, only registered methods are found.
  outside <- function(generic) function(...) do.call(generic, list(...), envir = globalenv())
  tidy <- outside(generics::tidy)
  glance <- outside(generics::glance)
  expect_named(tidy(study$odds), c("term", "estimate", "std.error", "statistic", "p.value"))
  rows <- tidy(study$odds, conf.int = TRUE, conf.level = 0.9, exponentiate = TRUE)
  ratios <- exp(cbind(coef(known$odds), confint.default(known$odds, level = 0.9)))
  expect_equal(unname(as.matrix(rows[c("estimate", "conf.low", "conf.high")])), unname(ratios), tolerance = 1e-6)
  expect_identical(rows$std.error, tidy(study$odds)$std.error)
  expect_equal(glance(study$odds)$null.deviance, known$odds$null.deviance, tolerance = 1e-6)
  expect_identical(glance(noisy$odds)[c("AIC", "epsilon")], data.frame(AIC = NA_real_, epsilon = 1))
  expect_equal(glance(study$cox)$nevent, 83)
  # By survdiff().
  expect_equal(glance(study$kaplan_meier)$statistic, 1.125834728)
  expect_equal(glance(study$table_one)$groups, 2)
  expect_identical(unique(tidy(study)$analysis), c("odds", "linear", "cox", "cox_1", "ipw"))
  expect_error(tidy(study$kaplan_meier, conf.level = 0.9), "0.95 only")
  expect_error(tidy(study$rare), class = "study.disclosive")
})

test_that("curves take strata and conf.type, and name them", {
  keys <- kaplan_meier_analysis(Surv(t, e) ~ strata(a, site()) + arm + strata(b), conf.type = "log")
  expect_identical(keys[c("by", "strata", "intervalScale")], list(by = "arm", strata = list("a", "site()", "b"), intervalScale = "log"))
  expect_error(kaplan_meier_analysis(Surv(t, e) ~ arm + sex + strata(b)), class = "job.invalid")
  curves <- study$kaplan_meier
  expect_output(print(curves), "on the log-log scale")
  curves$answer[c("strata", "intervalScale")] <- list(list("a"), "log")
  expect_output(print(curves), "on the log scale.*Stratified log-rank test")
})

test_that("a Cox model says how it differs from the pooled fit", {
  printed <- function(fit) gsub("\\s+", " ", capture_output(print(summary(fit))))
  expect_match(printed(study$cox), "stratified by organization: each.*baseline = \"common\".*reveal_times")
  tested <- study$cox
  tested$answer$proportionalHazards <- list(transform = "km")
  expect_match(printed(tested), "baseline = \"common\" and remove proportional_hazards_test")
  expect_no_match(printed(replace(study$cox, "formula", "Surv(t, d) ~ x + strata(site())")), "common")
  common <- replace(study$cox, "method", "common_baseline")
  common$answer$intervals <- 60
  expect_match(printed(common), "an approximation: it groups the times into 60 intervals")
  expect_no_match(printed(common), "are exact")
})

test_that("a warning that several analyses share is raised once, with their names", {
  job <- stored_job("exact")
  shared <- list(code = "study.imprecise", message = "It is imprecise.")
  list_shown <- function(at) list(shown = list(warnings = if (at %in% 2:3) list(shared, shared) else list()))
  job$presentation$result$sections <- lapply(seq_along(study), list_shown)
  raised <- grep("It is imprecise", capture_warnings(both <- study_of(job)), value = TRUE)
  expect_identical(raised, paste0(toString(names(both)[2:3]), ": It is imprecise. (study.imprecise)"))
})

test_that("a warning about rounded times is raised once", {
  job <- stored_job("exact")
  at <- match("kaplan_meier", names(study))
  rounded <- list(list(code = "study.rounded_times", message = "Some were rounded."))
  job$answer$warnings <- job$presentation$result$sections[[at]]$shown$warnings <- rounded
  node <- study_node(job)
  count <- function(code) sum(grepl("Some were rounded", capture_warnings(code)))
  expect_identical(count(study_result(node, job$id)), 1L)
  expect_identical(count(list(node$job$show(job = job$id), study_result(node, job$id))), 1L)
  expect_identical(count(again <- study_result(node, job$id)), 1L)
  expect_no_match(capture_output(print(again$kaplan_meier)), "Some were rounded")
})

test_that("a fit and its summary print the node's caveats", {
  fit <- study$cox
  fit$section$caveats <- list("Clusters differ.")
  for (shown in list(fit, summary(fit))) expect_output(print(shown), "Clusters differ.", fixed = TRUE)
})

test_that("rounded curves say so once, and are not called exact", {
  curves <- study$kaplan_meier
  curves$answer$isGrouped <- TRUE
  curves$section$caveats <- list("Rounded.")
  lines <- capture_output_lines(print(curves))
  expect_identical(sum(lines == "Rounded."), 1L)
  expect_no_match(lines, "results are exact")
})

test_that("a curve's legend names a condition's levels, and finds its label in any spacing", {
  expect_identical(level_labels(list(), "I(age >= 50)", c("FALSE", "TRUE")), c("no", "yes"))
  labeled <- list(labels = list(`age>=50` = list(levels = list(yes = "Older"))))
  expect_identical(level_labels(labeled, "I(age >= 50)", c("FALSE", "TRUE")), c("no", "Older"))
  expect_identical(level_labels(labeled, "answer", "TRUE"), "TRUE")
})
