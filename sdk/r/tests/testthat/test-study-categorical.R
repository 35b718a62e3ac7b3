# scripts/sdkCategoricalAnswers.ts writes the study, and what MASS and nnet compute from the pooled table.
text <- readLines(test_path("categorical.json.gz"), warn = FALSE)
job <- answer_of(text)
in_r <- jsonlite::fromJSON(text)$inR
new <- as.data.frame(in_r$newdata)
study <- study_of(job)
expect_near <- function(found, known) expect_equal(unname(plain_terms(found)), known, tolerance = 1e-5)

test_that("the functions submit their analyses", {
  node <- study_node(job)
  suppressMessages(study_polr(node, pain ~ arm, "trial", factor(c("no", "mild", "bad")), proportional_odds_test = FALSE))
  expect_equal(node$sent$spec$analyses[[1]], list(
    kind = "ordinal", formula = "pain ~ arm", order = list("no", "mild", "bad"), proportionalOddsTest = FALSE
  ))
  suppressMessages(study_multinom(node, to ~ arm, "trial", ~w, reference = c(to = "home")))
  expect_equal(node$sent$spec$analyses[[1]], list(
    kind = "multinomial", formula = "to ~ arm", weights = "w", reference = list(to = "home")
  ))
})

test_that("an ordinal fit equals polr", {
  fit <- study$ordered
  expect_near(coef(fit), in_r$ordered$coef)
  expect_near(fit$zeta, in_r$zeta)
  expect_near(AIC(fit), in_r$ordered$aic)
  expect_near(predict(fit, new, "probs"), in_r$ordered$probs)
  expect_equal(predict(fit, new), factor(c(fit$lev[max.col(in_r$ordered$probs)]), fit$lev))
  expect_equal(dimnames(predict(fit, new[1, ], "probs")), list("1", c("I", "II", "III")))

  expect_equal(rownames(confint(fit)), names(coef(fit)))
  expect_equal(rownames(vcov(fit)), c(names(coef(fit)), "I|II", "II|III"))
  expect_equal(tidy.althing_ordinal_fit(fit, conf.int = TRUE)$coef.type, rep(c("coefficient", "scale"), c(6, 2)))
  expect_equal(fit$proportional_odds$Df, c(1, 1, 2, 2, 6))
  expect_equal(rownames(summary(fit)$ratios), names(coef(fit)))
  expect_output(print(summary(fit)), "I < II < III.*Score tests of proportional odds")
})

test_that("an ordinal fit without terms has the levels' shares", {
  expect_near(predict(study$empty, new[1, ], "probs"), t(c(81, 444, 161) / 686))
  expect_output(print(summary(study$empty)), "II|III", fixed = TRUE)
  expect_equal(anova(study$empty, study$ordered)$Df[2], 6)
})

test_that("a multinomial fit equals multinom", {
  fit <- study$unordered
  expect_near(coef(fit), in_r$unordered$coef)
  expect_equal(rownames(coef(fit)), c("I", "III"))
  expect_near(AIC(fit), in_r$unordered$aic)
  expect_near(predict(fit, new, "probs"), in_r$unordered$probs)
  expect_near(confint(fit)["horThyes", , "III"], in_r$intervals)
  expect_near(anova(study$smaller, fit)$Chisq[2], in_r$ratio)
  expect_equal(anova(fit)$Df, c(2, 2, 4))

  rows <- tidy.althing_multinomial_fit(fit, conf.int = TRUE, exponentiate = TRUE)
  expect_near(rows$conf.low[rows$y.level == "III" & rows$term == "horThyes"], exp(in_r$intervals[1]))
  expect_output(print(summary(fit)), "against II.*Joint Wald tests")
  expect_equal(rowSums(predict(fit, transform(new[1, ], age = 1e7), "probs")), c(`1` = 1))
  expect_error(predict(fit), "`newdata` is required")
})

test_that("the fits describe their terms, and drop1 counts a term's coefficients at all levels", {
  expect_equal(labels(terms(study$unordered))[1:2], c("horTh", "log1p(pnodes)"))
  expect_equal(drop1(study$unordered, test = "Wald")$Df, c(2, 2, 4))
  expect_equal(colnames(model.matrix(study$ordered)), names(coef(study$ordered)))
  expect_error(residuals(study$ordered), class = "study.no_records")
})

test_that("plots leave out the thresholds, and show one level of a multinomial fit", {
  grDevices::pdf(NULL)
  on.exit(grDevices::dev.off())
  expect_equal(plot(study$ordered)$term, names(coef(study$ordered))[-(3:4)])
  expect_near(plot(study$unordered, outcome = "III")$estimate, exp(in_r$unordered$coef[2, 2:3]))
  expect_false(identical(plot(study$unordered, "age"), plot(study$unordered, "age", "III")))
  expect_error(plot(study$unordered, outcome = "II"), "must be one of I, III")
})

test_that("car and lmtest test the coefficients as summary() does", {
  skip_if_not_installed("car")
  skip_if_not_installed("lmtest")
  for (fit in unclass(study)) {
    rows <- tidy.althing_fit(fit)
    expect_equal(unname(lmtest::coeftest(fit)[, 4]), rows$p.value)
    expect_equal(car::linearHypothesis(fit, diag(nrow(rows))[2, ])$Chisq[2], rows$statistic[2]^2)
  }
})
