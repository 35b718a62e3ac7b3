# From scripts/rModelAnswers.ts.
job <- answer_of(readLines(test_path("models.json.gz"), warn = FALSE))

# A node that answers each submitted analysis with the stored one of the same formula.
node <- study_node()
node$job$show <- function(...) {
  formulas <- function(spec) vapply(spec$analyses, `[[`, "", "formula")
  at <- if (is.null(node$sent$spec)) seq_along(job$spec$analyses) else match(formulas(node$sent$spec), formulas(job$spec))
  stopifnot(!anyNA(at))
  job$spec$analyses <- job$spec$analyses[at]
  job$answer$analyses <- job$answer$analyses[at]
  job$presentation$result$sections <- job$presentation$result$sections[at]
  job
}
study <- suppressWarnings(study_result(node, job$id))

g <- read.csv(test_path("../../../../test/vectors/study/gbsg2.csv.gz"), stringsAsFactors = TRUE)
g$site <- factor(rep_len(c("Aarhus", "Bergen", "Cork"), nrow(g)))
releveled <- transform(g, tgrade = relevel(tgrade, "II"))
Surv <- survival::Surv
strata <- survival::strata
pooled <- list(
  odds = glm(cens ~ horTh + tgrade + age, binomial, g, epsilon = 1e-14),
  smaller = glm(cens ~ horTh + age, binomial, g, epsilon = 1e-14),
  size = glm(log(tsize) ~ tgrade + I((age - 50) / 10), gaussian, g),
  crossed = glm(cens ~ tgrade:horTh + horTh + tgrade + log(tsize) + I(pnodes > 3), binomial, releveled, epsilon = 1e-14),
  sites = glm(cens ~ tgrade + age + site, binomial, g, epsilon = 1e-14),
  counts = glm(pnodes ~ tgrade + cens + age + offset(log(tsize)), poisson, g, epsilon = 1e-14),
  hazards = survival::coxph(
    Surv(time, cens) ~ horTh + splines::ns(age, knots = c(48, 59), Boundary.knots = c(36, 68)) + strata(tgrade, site), g
  )
)

expect_same_table <- function(found, known) {
  expect_identical(names(found), names(known))
  expect_equal(unname(as.matrix(found)), unname(as.matrix(known)), tolerance = 1e-5)
}
quietly <- function(code) suppressMessages(code)

test_that("a fit describes its terms, levels and family as glm() does", {
  for (name in c("odds", "size", "crossed", "sites", "counts")) {
    fit <- study[[name]]
    expect_identical(sub("site()", "site", labels(terms(fit)), fixed = TRUE), labels(terms(pooled[[name]])))
    expect_identical(attr(model.matrix(fit), "assign"), attr(model.matrix(pooled[[name]]), "assign"))
    expect_identical(unname(lapply(model.frame(fit), levels)), unname(lapply(model.frame(pooled[[name]]), levels)))
    expect_identical(family(fit)[c("family", "link")], family(pooled[[name]])[c("family", "link")])
    expect_equal(c(df.residual(fit), nrow(model.frame(fit))), c(df.residual(pooled[[name]]), 0))
    expect_equal(c(model.matrix(fit, g)), c(model.matrix(pooled[[name]])))
    expect_equal(c(model.matrix(delete.response(terms(fit)), g)), c(model.matrix(pooled[[name]])))
  }
  expect_equal(formula(study$mixed), tsize ~ (1 | site) + tgrade + age, ignore_attr = TRUE)
  for (fit in study[c("mixed", "strata")]) expect_identical(labels(terms(fit)), c("tgrade", "age"))
  expect_identical(attr(model.frame(study$odds)$age, "label"), "Age (years)")
  expect_error(family(study$hazards), "Only a generalized linear model")
})

test_that("the terms evaluate a spline with the fit's knots", {
  found <- model.matrix(delete.response(terms(study$hazards)), g[1:3, ])[, -1]
  expect_equal(c(found), c(model.matrix(pooled$hazards)[1:3, ]))
})

test_that("a dot stands for the fit's columns", {
  fit <- study$odds
  fit$formula <- "cens ~ . - time"
  expect_identical(labels(terms(fit)), labels(terms(study$odds)))
})

test_that("what needs the records, or a design, says so", {
  expect_error(residuals(study$odds), "records stay at their organizations", class = "study.no_records")
  expect_error(fitted(study$hazards), "predict\\(fit, newdata\\)", class = "study.no_records")
  expect_error(terms(stored_study("exact")$odds), "one coefficient", class = "study.unsupported")
})

test_that("anova(test =) and drop1() give the tables of glm() and coxph()", {
  expect_same_table(anova(study$smaller, study$odds, test = "Chisq"), anova(pooled$smaller, pooled$odds, test = "Chisq"))
  expect_same_table(anova(study$odds, study$smaller, test = "LRT"), anova(pooled$odds, pooled$smaller, test = "LRT"))
  for (case in list(c("odds", "Chisq"), c("size", "F"), c("size", "Chisq"), c("hazards", "Chisq"))) {
    expect_same_table(quietly(anova(study[[case[1]]], test = case[2])), anova(pooled[[case[1]]], test = case[2]))
    known <- drop1(pooled[[case[1]]], test = case[2])
    expect_same_table(quietly(drop1(study[[case[1]]], test = case[2])), known[!startsWith(rownames(known), "strata"), ])
  }
  expect_same_table(quietly(drop1(study$odds, ~age, k = 3)), drop1(pooled$odds, ~age, k = 3))
})

test_that("a test that would be invalid is refused before anything is submitted", {
  node$sent$spec <- NULL
  expect_error(drop1(study$robust, test = "Chisq"), "test = \"Wald\"")
  expect_error(anova(study$odds, test = "F"), "estimates its dispersion")
  expect_error(anova(study$odds, test = "Rao"), "must be one of")
  expect_error(drop1(study$odds, "tsize"), "must name terms")
  expect_null(node$sent$spec)
  expect_identical(rownames(drop1(study$crossed, test = "Wald")), c("log(tsize)", "I(pnodes > 3)", "tgrade:horTh"))
})

test_that("update() submits the same study with the changes", {
  expect_identical(coef(quietly(update(study$odds, . ~ . - tgrade))), coef(study$smaller))
  expect_identical(node$sent$spec$data, list(set = "gbsg2", where = "age >= 18"))

  sent <- function(...) {
    quietly(update(..., wait = FALSE))
    node$sent$spec
  }
  changed <- sent(study$crossed, . ~ age, family = poisson, where = NULL, one_per_person = list(first = "time"))
  expect_mapequal(changed$analyses[[1]], list(
    kind = "glm", name = "crossed", formula = "cens ~ age", family = "poisson", onePerPerson = list(first = "time")
  ))
  expect_identical(changed$data, list(set = "gbsg2"))
  expect_null(sent(study$robust, errors = NULL)$analyses[[1]]$errors)
  expect_identical(sent(study$crossed, . ~ . + age)$analyses[[1]]$reference, list(tgrade = "II"))
  expect_identical(sent(study$mixed, . ~ . - age)$analyses[[1]]$formula, "tsize ~ (1 | site) + tgrade")
  expect_equal(sent(study$odds, epsilon = 2)$privacy[c("mechanism", "epsilon")], list(mechanism = "distributed_gaussian", epsilon = 2))

  weighted <- study$odds
  weighted$request$analyses[[1]]$weights <- "ipw"
  weighted$request$analyses[[2]] <- propensity_analysis(horTh ~ age, name = "ipw")
  expect_identical(vapply(sent(weighted)$analyses, `[[`, "", "name"), c("ipw", "odds"))
})

test_that("update() neither spends budget unasked nor keeps the node in the fit", {
  private <- study$odds
  private$request$privacy <- list(mechanism = "distributed_gaussian", epsilon = 2, delta = 1e-8)
  expect_error(update(private, . ~ . - age), "Pass `epsilon`", class = "job.invalid")
  quietly(update(private, epsilon = 1, wait = FALSE))
  expect_equal(node$sent$spec$privacy, list(mechanism = "distributed_gaussian", epsilon = 1, delta = 1e-8))

  expect_false(any(rapply(unclass(study$odds), function(one) is.function(one) || is.environment(one))))
  private$job <- "of another session"
  expect_error(update(private, epsilon = 1), "Pass `node`")
})

test_that("car::vif() agrees", {
  skip_if_not_installed("car")
  for (name in c("odds", "crossed", "sites")) expect_equal(c(quietly(car::vif(study[[name]]))), c(quietly(car::vif(pooled[[name]]))), tolerance = 1e-5)
  expect_equal(c(suppressWarnings(car::vif(study$hazards))), c(suppressWarnings(car::vif(pooled$hazards))[1:2, ]), tolerance = 1e-5)
})

# The node rounds the means of the columns, at which emmeans predicts.
AT_MEANS <- 5e-3

test_that("emmeans agrees, at the pooled means", {
  skip_if_not_installed("emmeans")
  expect_same_means <- function(name, ..., compute = emmeans::emmeans, tolerance = AT_MEANS) {
    means <- lapply(list(study, pooled), function(fits) quietly(as.data.frame(summary(compute(fits[[name]], ...), type = "response"))))
    expect_equal(means[[1]], means[[2]], tolerance = tolerance, ignore_attr = TRUE)
    expect_identical(names(means[[1]]), names(means[[2]]))
  }
  expect_same_means("odds", ~tgrade)
  expect_same_means("odds", ~ age | horTh, at = list(age = c(40, 60)), tolerance = 1e-5)
  expect_same_means("odds", ~horTh, var = "age", compute = emmeans::emtrends)
  expect_same_means("size", ~tgrade)
  expect_same_means("sites", ~site)
  expect_same_means("hazards", ~horTh)
  expect_same_means("crossed", ~ tgrade | horTh, at = list(tsize = 25, pnodes = 2), tolerance = 1e-5)
  expect_same_means("counts", ~tgrade, offset = 0)
  expect_equal(
    predict(emmeans::emmeans(study$counts, ~cens, at = list(tsize = 20))),
    predict(emmeans::emmeans(pooled$counts, ~cens, offset = log(20))), tolerance = AT_MEANS
  )
  expect_same_means("odds", ~tgrade, data = g, weights = "proportional", cov.reduce = median)
})

test_that("emmeans invents nothing about the records", {
  skip_if_not_installed("emmeans")
  expect_error(emmeans::emmeans(study$crossed, ~tgrade), "at = list\\(tsize = \\.\\.\\., pnodes = \\.\\.\\.\\)")
  expect_error(emmeans::emmeans(study$counts, ~tgrade), "at = list\\(tsize")
  expect_error(emmeans::emmeans(study$odds, ~tgrade, cov.reduce = median), "`cov.reduce` needs the records")
  expect_error(emmeans::ref_grid(study$odds, counterfactuals = "horTh"), "needs the records")
  expect_error(emmeans::emmeans(study$odds, ~tgrade, nuisance = "horTh", weights = "proportional"), "needs the records")
  expect_error(emmeans::emmeans(study$odds, ~tgrade, weights = "outer"))
  for (weights in c("proportional", "cells")) {
    expect_true(all(is.na(predict(emmeans::emmeans(study$odds, ~tgrade, weights = weights)))))
  }
})

test_that("families with a dispersion agree too", {
  known <- list(
    quasi = glm(pnodes ~ horTh + age, quasipoisson, g, epsilon = 1e-14), gamma = glm(tsize ~ horTh + age, Gamma, g, epsilon = 1e-14)
  )
  for (name in names(known)) {
    fit <- study[[name]]
    expect_identical(family(fit)[c("family", "link")], family(known[[name]])[c("family", "link")])
    expect_equal(predict(fit, g[1:3, ], "response", TRUE), predict(known[[name]], g[1:3, ], "response", TRUE)[1:2], tolerance = 1e-5)
    for (test in c("F", "Chisq")) expect_same_table(quietly(drop1(fit, ~age, test = test)), drop1(known[[name]], ~age, test = test))
  }

  theta <- MASS::glm.nb(pnodes ~ horTh + age, g)
  expect_equal(c(study$theta$theta, AIC(study$theta)), c(theta$theta, AIC(theta)), tolerance = 1e-5)
  expect_match(family(study$theta)$family, "Negative Binomial")

  skip_if_not_installed("emmeans")
  for (name in names(known)) {
    means <- lapply(list(study, known), function(fits) as.data.frame(emmeans::emmeans(fits[[name]], ~horTh, type = "response")))
    expect_equal(means[[1]], means[[2]], tolerance = AT_MEANS, ignore_attr = TRUE)
  }
})

test_that("an outcome with several levels has terms and tests", {
  deviances <- vapply(c(tgrade ~ age + tsize, tgrade ~ tsize), function(one) deviance(nnet::multinom(one, g, trace = FALSE)), 0)
  expect_equal(unlist(quietly(drop1(study$levels, ~age, test = "Chisq"))[2, c("Df", "LRT")]), c(Df = 2, LRT = diff(deviances)), tolerance = 1e-4)

  skip_if_not_installed("car")
  expect_equal(car::vif(study$ordered), car::vif(MASS::polr(tgrade ~ age + tsize + pnodes, g, Hess = TRUE)), tolerance = 1e-3)
})

test_that("car::Anova() agrees", {
  skip_if_not_installed("car")
  expect_same_tests <- function(name, known, ...) {
    found <- quietly(car::Anova(study[[name]], ...))
    known <- quietly(car::Anova(known, ...))[rownames(found), ]
    expect_equal(unname(as.list(found[c("Df", names(found)[3])])), unname(as.list(known[c("Df", names(found)[3])])), tolerance = 1e-4)
  }
  expect_same_tests("odds", pooled$odds)
  expect_same_tests("crossed", pooled$crossed, test.statistic = "Wald")
  expect_same_tests("gamma", glm(tsize ~ horTh + age, Gamma, g, epsilon = 1e-14))
  expect_same_tests("gamma", glm(tsize ~ horTh + age, Gamma, g, epsilon = 1e-14), test.statistic = "F")
  expect_same_tests("levels", nnet::multinom(tgrade ~ age + tsize, g, trace = FALSE, reltol = 1e-14))
  expect_same_tests("grades", MASS::polr(tgrade ~ horTh * age, g, Hess = TRUE, control = list(reltol = 1e-15)))
  for (type in 2:3) expect_same_tests("squares", lm(tsize ~ horTh * age + tgrade, g), type = type)

  hazards <- function(terms) survival::coxph(reformulate(c(terms, "strata(site)"), "Surv(time, cens)"), g)$loglik[2]
  main <- c("horTh", "tgrade", "pnodes")
  larger <- c(hazards(main), hazards(main), rep(hazards(c(main, "horTh:tgrade")), 2))
  smaller <- c(hazards(main[-1]), hazards(main[-2]), hazards("horTh * tgrade"), hazards(main))
  expect_equal(quietly(car::Anova(study$interaction))$`LR Chisq`, 2 * (larger - smaller), tolerance = 1e-5)
  expect_error(quietly(car::Anova(study$odds, type = "I")), "must be")
  for (name in c("mixed", "robust", "strata")) {
    expect_equal(car::Anova(study[[name]], test.statistic = if (name == "strata") "Wald")$Df, c(2, 1))
  }
})

test_that("drop1() of a negative binomial fit estimates theta again, as MASS::dropterm() does", {
  found <- quietly(drop1(study$theta, ~horTh, test = "Chisq"))
  known <- MASS::dropterm(MASS::glm.nb(pnodes ~ horTh + age, g), ~horTh, test = "Chisq")
  expect_equal(found$LRT, known$LRT, tolerance = 1e-4)
  expect_output(print(found), "own estimate of theta")
})

test_that("emmeans agrees for an outcome with several levels, and with strata", {
  skip_if_not_installed("emmeans")
  expect_same_estimates <- function(name, known, ...) {
    means <- lapply(list(study[[name]], known), function(fit) quietly(summary(emmeans::emmeans(fit, ...))))
    columns <- seq_len(match("SE", names(means[[2]])))
    expect_equal(as.list(means[[1]])[columns], as.list(means[[2]])[columns], tolerance = AT_MEANS)
  }
  grades <- MASS::polr(tgrade ~ horTh * age, g, Hess = TRUE, control = list(reltol = 1e-15))
  expect_same_estimates("grades", grades, ~horTh)
  expect_same_estimates("grades", grades, ~ cut | horTh, mode = "linear.predictor")
  expect_same_estimates("grades", grades, ~ tgrade | horTh, mode = "prob")
  unordered <- nnet::multinom(tgrade ~ horTh + age, g, trace = FALSE, reltol = 1e-15)
  for (mode in c("prob", "latent")) expect_same_estimates("unordered", unordered, ~ tgrade | horTh, mode = mode)
  expect_same_estimates("stratified", survival::coxph(Surv(time, cens) ~ horTh + age + strata(tgrade, site), g), ~horTh)
})

test_that("recoded and merged factors are evaluated as the node does", {
  g$low <- factor(g$tgrade == "III")
  recoded <- glm(cens ~ cut(age, c(0, 50, 60, Inf)) + low, binomial, g, epsilon = 1e-14)
  expect_equal(c(model.matrix(delete.response(terms(study$recoded)), g)), c(model.matrix(recoded)))
  expect_identical(levels(model.frame(study$merged, g)$tgrade), c("I + II", "III"))

  skip_if_not_installed("emmeans")
  expect_error(emmeans::emmeans(study$recoded, ~tgrade), "at = list\\(age")
  found <- predict(quietly(emmeans::emmeans(study$recoded, ~tgrade, at = list(age = 55))))
  expect_equal(found, unname(predict(recoded, data.frame(age = 55, low = factor(c(FALSE, FALSE, TRUE))))), tolerance = 1e-5)
  merged <- glm(cens ~ low + horTh, binomial, g, subset = tgrade != "I" | pnodes > 8, epsilon = 1e-14)
  expect_equal(predict(emmeans::emmeans(study$merged, ~horTh)), predict(emmeans::emmeans(merged, ~horTh)), tolerance = 1e-5)
})
