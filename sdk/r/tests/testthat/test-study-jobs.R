submitted <- function(run, ..., node = study_node()) {
  suppressMessages(run(node, ..., wait = FALSE))
  expect_identical(node$sent$checked, node$sent$spec)
  node$sent$spec
}

job_with <- function(index) {
  job <- stored_job("exact")
  job$spec$analyses <- job$spec$analyses[index]
  job$answer$analyses <- job$answer$analyses[index]
  job
}

test_that("a family is a name, a function or an object, with its default link", {
  for (family in list("binomial", binomial, binomial())) expect_identical(glm_analysis(y ~ x, family)$family, "binomial")
  expect_identical(glm_analysis(y ~ x)$family, "gaussian")
  expect_named(glm_analysis(y ~ x, NULL), c("kind", "formula"))
  expect_error(glm_analysis(y ~ x, binomial("probit")), "not the probit link", class = "job.invalid")
  for (family in list(inverse.gaussian, Gamma("identity"), "quasi", NA, c("gaussian", "poisson"))) expect_error(glm_analysis(y ~ x, family), class = "job.invalid")
})

test_that("the families with a dispersion are written as for glm()", {
  keys <- function(...) unlist(glm_analysis(y ~ x, ...)[c("family", "link")], use.names = FALSE)
  expect_identical(keys(quasipoisson), "quasipoisson")
  expect_identical(keys(quasibinomial()), "quasibinomial")
  expect_identical(keys("negative_binomial"), "negative_binomial")
  for (family in list(Gamma, "Gamma", "gamma")) expect_identical(keys(family), "gamma")
  expect_identical(keys(Gamma(link = "log")), c("gamma", "log"))
  expect_identical(keys(Gamma, link = "log"), c("gamma", "log"))
  fixed <- structure(list(family = "Negative Binomial(2)", link = "log"), class = "family")
  expect_error(keys(fixed), "negative_binomial", class = "job.invalid")
})

test_that("a formula reaches the node whole", {
  terms <- sprintf("column_%d", 1:200)
  expect_identical(glm_analysis(reformulate(terms, "y"))$formula, paste("y ~", paste(terms, collapse = " + ")))
  expect_identical(glm_analysis(`in hospital` ~ I(x * 0.1) + I(z^2L))$formula, "`in hospital` ~ I(x * 0.1) + I(z^2)")
  expect_identical(glm_analysis(y ~ I(x > 0.30000000000000004))$formula, "y ~ I(x > 0.30000000000000004)")
  expect_identical(cox_analysis(survival::Surv(t, e == "died") ~ survival::strata(s))$formula, 'Surv(t, e == "died") ~ strata(s)')
  for (formula in list(~x, 3, NULL)) expect_error(glm_analysis(formula), class = "job.invalid")
})

test_that("curves and Table 1 take columns and expressions, and refuse other formulas", {
  expect_identical(
    kaplan_meier_analysis(Surv(event = died, months) ~ arm), list(kind = "kaplan_meier", time = "months", event = "died", by = "arm")
  )
  expect_null(kaplan_meier_analysis("Surv(months, died) ~ 1")$by)
  for (formula in c(t ~ a, Surv(t) ~ a, Surv(s, t, e) ~ a, Surv(t, e) ~ a + b, Surv(t, e) ~ 0)) {
    expect_error(kaplan_meier_analysis(formula), "one group or none", class = "job.invalid")
  }
  expect_identical(json_of(table_one_analysis(~age)), '{"kind":"table_one","columns":["age"]}')
  expect_identical(json_of(table_one_analysis(~ a + `b c` + d | arm)), '{"kind":"table_one","by":"arm","columns":["a","b c","d"]}')
  expect_identical(table_one_analysis(arm ~ a + b), table_one_analysis(~ a + b | arm))
  expect_identical(
    kaplan_meier_analysis(Surv(left - entered, status == 2) ~ forcats::fct_other(a, "x"), where = list(~ age > 50, "died")),
    list(kind = "kaplan_meier", time = "left - entered", event = "status == 2", by = 'fct_other(a, "x")', where = list("I(age > 50)", "died"))
  )
  expect_identical(json_of(table_one_analysis(~ log(a) | cut(b, 1:3))), '{"kind":"table_one","by":"cut(b, 1:3)","columns":["log(a)"]}')
  for (formula in c(~., ~ a - b, ~ a | b + c, a ~ b | c)) expect_error(table_one_analysis(formula), class = "job.invalid")
})

test_that("Table 1 takes its skewed and exactly tested columns as names or as a formula", {
  spec <- submitted(study_table_one, ~ a + b + c | arm, "icu", skewed = ~ a + b, fisher = "c")
  expect_identical(lapply(spec$analyses[[1]][c("skewed", "fisher")], unlist), list(skewed = c("a", "b"), fisher = "c"))
  expect_match(json_of(table_one_analysis(~ a | arm, skewed = "a")), '"skewed":["a"]', fixed = TRUE)
  expect_identical(table_one_analysis(~ I(a / b) | arm, skewed = ~ I(a / b))$skewed, list("I(a/b)"))
})

test_that("the job has every argument, with all digits", {
  spec <- submitted(study_glm, y ~ x, "icu", poisson, ~w, ~ log(days), "robust", 0.1 + 0.2, c(ward = "b"), where = "x > 1", epsilon = 1 / 3)
  expect_identical(spec, list(
    name = "r-study", technique = "study", data = list(set = "icu", where = "x > 1"),
    privacy = list(mechanism = "distributed_gaussian", epsilon = 1 / 3, delta = 1e-6),
    analyses = list(list(
      kind = "glm", family = "poisson", formula = "y ~ x", weights = "w", offset = "log(days)", errors = "robust",
      ridge = 0.1 + 0.2, reference = list(ward = "b")
    ))
  ))
  analyses <- list(ipw = propensity_analysis(a ~ x), cox_analysis(Surv(t, e) ~ a, weights = "ipw"))
  expect_identical(lapply(submitted(althing_study, analyses, "icu")$analyses, `[[`, "name"), list("ipw", NULL))
})

test_that("records of the session never go into a job", {
  expect_error(glm_analysis(y ~ x, weights = infert$parity), class = "job.invalid")
  expect_error(glm_analysis(y ~ x, offset = infert$parity), class = "job.invalid")
  expect_error(study_glm(study_node(), case ~ age, infert), class = "job.invalid")
  expect_error(study_glm(study_node(), case ~ age, "icu", where = infert$age > 30), class = "job.invalid")
})

test_that("a study is exact only if nothing asks for privacy", {
  privacy <- function(...) submitted(study_table_one, ~age, "icu", ...)$privacy
  expect_identical(privacy(), list(mechanism = "none"))
  expect_error(privacy(delta = 1e-7), "require `epsilon`")
  for (epsilon in list(0, NA_real_, "2", 1:2)) expect_error(privacy(epsilon = epsilon), class = "job.invalid")
  before <- options(althing.epsilon = 0.5)
  on.exit(options(before))
  expect_identical(privacy()$epsilon, 0.5)
  expect_identical(privacy(epsilon = Inf), list(mechanism = "none"))
  expect_identical(privacy(node = study_node(person = "id"), rows_per_person = 4)[-(1:3)], list(unit = "person", rowsPerPerson = 4L))
})

test_that("the check's warnings and problems come before anything is submitted", {
  node <- study_node(checked = list(notices = I("Too few records.")))
  printing <- NULL
  expect_warning(class = "job.notice", withCallingHandlers(
    study_glm(node, y ~ x, "icu", check = TRUE),
    warning = function(warning) printing <<- getOption("warn")
  ))
  expect_equal(printing, 1)
  expect_identical(tryCatch(study_glm(node, y ~ x, "icu"), job.notice = conditionMessage), "Too few records.")
  expect_null(node$sent$spec)
  node <- study_node(checked = list(problems = list(list(code = "job.invalid", message = "too large", key = "privacy.epsilon"))))
  expect_error(study_glm(node, y ~ x, "icu"), "privacy.epsilon: too large\nNothing was", class = "job.invalid")
  expect_null(node$sent$spec)
})

test_that("a warning stops a private study unless it is forced", {
  skip_if(interactive())
  node <- study_node(checked = list(notices = I("Too few records.")))
  expect_error(suppressWarnings(study_glm(node, y ~ x, "icu", epsilon = 1)), "force = TRUE", class = "job.not_submitted")
  expect_null(node$sent$spec)
  expect_equal(suppressWarnings(submitted(study_glm, y ~ x, "icu", epsilon = 1, force = TRUE, node = node))$privacy$epsilon, 1)
})

test_that("another member's text does not reach the terminal as control characters", {
  fit <- Filter(function(one) inherits(one, "althing_fit"), stored_study("exact"))[[1]]
  fit$formula <- fit$eventLevel <- names(fit$coefficients)[1] <- "a\033[2J"
  expect_no_match(capture.output(print(fit), print(summary(fit))), "\033", fixed = TRUE)
})

test_that("warnings and refusals are conditions of their code", {
  run <- function(job) suppressMessages(study_glm(study_node(job), y ~ x, "icu"))
  expect_s3_class(expect_silent(run(job_with(1))), "althing_fit")
  expect_warning(run(job_with(6)), class = "study.rounded_times")
  expect_warning(expect_error(run(job_with(8)), "fewer than 10", class = "study.disclosive"), NA)
  expect_error(run(modifyList(job_with(1), list(state = "rejected", reason = "no"))), "rejected \\(no\\)", class = "job.rejected")
  expect_error(run(list(state = "completed", spec = list(technique = "query"))), class = "job.not_a_study")
  expect_warning(study <- study_result(study_node(job_with(c(1, 8))), "3f2a"), "^rare: ", class = "study.disclosive")
  expect_length(coef(study$odds), 4)
  for (method in c(coef, vcov, confint, summary, nobs, AIC, as.data.frame)) expect_error(method(study$rare), class = "study.disclosive")
})

test_that("a report is saved, and replaces no file", {
  node <- list(call = function(method, job, format) list(base64 = jsonlite::base64_enc(paste(method, job, format))))
  study <- stored_study("exact")
  for (job in list("3f2a", study, study$odds)) {
    path <- study_report(node, job, tempfile(fileext = ".PDF"))
    expect_identical(readLines(path, warn = FALSE), "job.report 3f2a pdf")
  }
  expect_error(study_report(node, study, path), "exists")
  path <- study_report(node, study, tempfile(fileext = ".docx"))
  expect_identical(readLines(path, warn = FALSE), "job.report 3f2a docx")
  expect_error(study_report(node, study, "pdf"), "must end in")
})
