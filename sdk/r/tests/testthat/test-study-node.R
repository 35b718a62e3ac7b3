# Against three running nodes, which share the records of the bundled dataset simulated-trial.

test_that("a study equals glm() on the pooled records", {
  node <- connected()
  pooled <- subset(read.csv(test_path("../../../../data/simulated-trial.csv.gz"), stringsAsFactors = TRUE), age >= 30)
  formula <- outcome ~ arm * I(age - 60) + log(age)
  said <- capture_messages(study <- althing_study(node, data = "simulated-trial", where = "age >= 30", list(
    odds = glm_analysis(formula, binomial), table_one_analysis(~ age | arm), kaplan_meier_analysis(Surv(months, outcome) ~ 1),
    curved = cox_analysis(Surv(months, outcome) ~ arm + splines::ns(age, 3), proportional_hazards_test = TRUE),
    sites = glm_analysis(outcome ~ site(), binomial)
  )))
  expect_match(said[1], "Submitted study .*exact")
  known <- glm(formula, binomial, pooled, epsilon = 1e-14)
  for (method in c(coef, vcov, nobs, AIC)) expect_equal(method(study$odds), method(known), tolerance = 1e-5)
  expect_equal(as.data.frame(study$table_one)$mean[-1], as.vector(tapply(pooled$age, pooled$arm, mean)), tolerance = 1e-6)
  expect_equal(study$kaplan_meier$groups$events, sum(pooled$outcome == "died"))
  expect_equal(predict(study$odds, head(pooled), "response"), predict(known, head(pooled), "response"), tolerance = 1e-5)
  expect_identical(rownames(study$curved$proportional_hazards), c(rownames(anova(study$curved)), "GLOBAL"))
  named <- paste0("site()", as.data.frame(node$job$show(job = study$sites$job)$participants)$organization)
  expect_length(intersect(names(coef(study$sites)), named), 2)
  expect_output(print(study), "Characteristics by arm.*Surv\\(months, outcome\\) ~ 1")
  expect_identical(study_result(node, study$odds$job), study)
  expect_identical(readBin(study_report(node, study, tempfile(fileext = ".pdf")), raw(), 4), charToRaw("%PDF"))
})

test_that("nothing is submitted before the node's problems and warnings are raised", {
  node <- connected()
  jobs <- length(node$job$list()$jobs)
  expect_error(study_coxph(node, Surv(months, outcome) ~ height, "simulated-trial"), "height", class = "job.invalid")
  notice <- tryCatch(study_glm(node, outcome ~ age, "simulated-trial", binomial, epsilon = 0.05), job.notice = conditionMessage)
  expect_match(notice, "interval")
  expect_length(node$job$list()$jobs, jobs)
})
