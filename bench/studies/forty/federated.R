# The analyses of reference.R, as a statistician would write them from the manual. Each takes the pooled result `r`, and
# returns its comparison with the study's. run.R sets `node` and `purpose`.

bind_study <- function(call, data) function(formula, ...) call(node, formula, data, ..., purpose = purpose)
bind_table <- function(data) {
  calls <- list(
    study = althing_study, table_one = study_table_one, curves = study_kaplan_meier, cox = study_coxph, glm = study_glm,
    polr = study_polr, multinom = study_multinom, survreg = study_survreg, rates = study_event_rates, two_by_two = study_two_by_two
  )
  lapply(calls, bind_study, data)
}
pneumon <- bind_table("pneumon")
counties <- bind_table("countymurders")
wvs <- bind_table("wvs")
pupils <- bind_table("egsingle")

FEEDING <- list(
  solids = ~ sfmonth > 0 & sfmonth < wmonth, first = ~ ifelse(solids, sfmonth, wmonth), time = ~ pmin(first, 6),
  event = ~ ifelse(first > 6, "censored", ifelse(solids, "solids", "weaned"))
)
MURDER_RATE <- murders ~ I(execs > 0) + percblack + perc2029 + log(density) + log(rpcpersinc) + offset(log(popul))
IN_1996 <- ~ year == 1996
POVERTY <- c("Too Little", "About Right", "Too Much")

federated <- list(
  a01 = function(r) {
    table <- pneumon$table_one(
      ~ mthage + education + nsibs + race + factor(smoke) + factor(alcohol) + poverty + urban + hospital | I(wmonth > 0),
      skewed = ~ mthage + education + nsibs, fisher = ~ hospital
    )
    d <- readTable("pneumon")
    compare_table_one(table, c(r[[1]], r[[2]], list(list(table(d$hospital, d$wmonth > 0), r[[3]]))))
  },
  a02 = function(r) {
    curves <- pneumon$curves(Surv(chldage, hospital) ~ I(wmonth > 0), times = c(3, 6, 12), reveal_times = TRUE)
    rbind(compare_curves(curves$at_times, r[[1]]$surv, r[[1]]$std.err), compare_p("log-rank", curves$test$pValue, r[[2]]$pvalue))
  },
  a03 = function(r) {
    fit <- pneumon$cox(Surv(chldage, hospital) ~ I(wmonth > 0), baseline = "common", reveal_times = TRUE, ties = "breslow")
    rbind(compare_fit(fit, r), compare_p(c("likelihood ratio", "Wald", "score"), lapply(fit$tests, `[[`, "pValue"), c(r$logtest[3], r$waldtest[3], r$sctest[3])))
  },
  a04 = function(r) {
    fit <- pneumon$cox(
      Surv(chldage, hospital) ~ I(wmonth > 0) + mthage + urban + I(smoke > 0) + factor(race) + nsibs + strata(region),
      proportional_hazards_test = "km", reveal_times = TRUE
    )
    rbind(compare_fit(fit, r[[1]]), compare_tests("proportional hazards", fit$proportional_hazards, r[[2]]$table))
  },
  a05 = function(r) {
    fit <- pneumon$cox(
      Surv(chldage, hospital) ~ I(wmonth > 0) + factor(pmin(nsibs, 2)) + cut(education, c(-Inf, 11, 12, Inf)) + factor(smoke),
      baseline = "common", reveal_times = TRUE
    )
    compare_tests(rownames(r), drop1(fit, test = "Chisq"), r)
  },
  a06 = function(r) {
    cox <- function(formula, ...) pneumon$cox(formula, baseline = "common", reveal_times = TRUE, ...)
    within <- lapply(c(~ smoke == 0, ~ smoke > 0), function(where) cox(Surv(chldage, hospital) ~ I(wmonth > 0) + mthage, where = where))
    main <- cox(Surv(chldage, hospital) ~ I(wmonth > 0) + I(smoke > 0) + mthage)
    test <- anova(main, update(main, . ~ . + I(wmonth > 0):I(smoke > 0)))
    rbind(do.call(rbind, Map(compare_fit, within, r[[1]])), compare_tests("the interaction", test, r[[2]]))
  },
  a07 = function(r) {
    compare_fit(pneumon$cox(
      Surv(chldage, hospital) ~ I(wmonth > 0) + I(smoke > 0), baseline = "common", reveal_times = TRUE, split_at = 3, split_terms = ~ I(smoke > 0)
    ), r)
  },
  a08 = function(r) compare_fit(pneumon$survreg(Surv(chldage, hospital) ~ I(wmonth > 0) + mthage + urban + I(smoke > 0) + factor(race) + nsibs, dist = "weibull"), r),
  a09 = function(r) {
    study <- pneumon$study(
      list(cumulative_incidence_analysis(Surv(time, event) ~ I(smoke > 0), times = c(2, 4, 6), reveal_times = TRUE)), where = ~ wmonth > 0, derive = FEEDING
    )
    compare_curves(study[[1]]$at_times, r$pstate[, -1], r$std.err[, -1])
  },
  a10 = function(r) {
    compare_fit(pneumon$cox(
      Surv(time, event == "solids") ~ mthage + education + I(smoke > 0) + factor(race), competing = "weaned",
      baseline = "common", reveal_times = TRUE, where = ~ wmonth > 0, derive = FEEDING
    ), r)
  },
  a11 = function(r) {
    columns <- ~ murdrate + percblack + rpcpersinc
    compare_table_one(counties$table_one(~ murdrate + percblack + rpcpersinc | cut(density, c(0, 25, 100, Inf)), skewed = columns, where = IN_1996), r)
  },
  a12 = function(r) {
    rates <- subset(as.data.frame(counties$rates(murders ~ factor(year), person_time = "popul", per = 1e5)), measure == "rate" & !is.na(group))
    compare_numbers("rate", t(rates[c("estimate", "conf.low", "conf.high")]), lapply(r, `[`, c("estimate", "conf.int")))
  },
  a13 = function(r) compare_fit(counties$glm(murders ~ execs, where = IN_1996), r),
  a14 = function(r) compare_fit(counties$glm(update(MURDER_RATE, . ~ . + factor(year) + cluster(countyid)), poisson), r[[1]], r[[2]]),
  a15 = function(r) {
    fit <- counties$glm(MURDER_RATE, quasipoisson, where = IN_1996)
    rbind(compare_fit(fit, r[[1]]), compare_tests(rownames(r[[2]]), drop1(fit, test = "F"), r[[2]]))
  },
  a16 = function(r) {
    fit <- counties$glm(MURDER_RATE, "negative_binomial", where = IN_1996)
    rbind(
      compare_fit(fit, r[[1]]), compare_estimates("theta", fit$theta, fit$SE.theta, r[[1]]$theta, r[[1]]$SE.theta),
      compare_numbers("AIC", AIC(fit, update(fit, family = poisson)), r[[2]])
    )
  },
  a17 = function(r) lack("zeroinfl"),
  a18 = function(r) {
    compare_mixed(counties$glm(murders ~ I(percblack / 10) + log(density) + offset(log(popul)) + (1 | statefips), poisson, where = IN_1996), r)
  },
  a19 = function(r) {
    fit <- counties$glm(murdrate ~ execs + percblack + percmale + perc1019 + perc2029 + factor(year) + strata(countyid) + cluster(countyid))
    compare_fit(subset(generics::tidy(fit), !startsWith(term, "factor(year)")), r[[1]], r[[2]])
  },
  a20 = function(r) {
    fit <- counties$glm(murdrate ~ percblack + perc2029 + log(density) + log(rpcpersinc), Gamma("log"), where = ~ year == 1996 & murders > 0)
    rbind(compare_fit(fit, r[[1]]), compare_numbers("VIF", car::vif(fit), r[[2]]))
  },
  a21 = function(r) {
    age <- list(r[[1]], list(p.value = r[[2]][1, "Pr(>F)"]))
    r[[3]]$poverty[[1]] <- r[[3]]$poverty[[1]][POVERTY, ]
    compare_table_one(wvs$table_one(~ age + gender + religion + degree + poverty | country), c(list(age), r[[3]]), c("mean", "sd"))
  },
  a22 = function(r) compare_fit(wvs$polr(poverty ~ gender + religion + degree + country + age, order = POVERTY), r),
  a23 = function(r) {
    fit <- wvs$polr(poverty ~ country * (gender + religion + degree + age), order = POVERTY)
    tests <- car::Anova(fit)
    rbind(compare_fit(fit, r[[1]]), compare_tests(rownames(tests), tests, r[[2]]), compare_numbers("chi-squared", tests[[grep("Chisq$", names(tests))]], r[[2]][[1]]))
  },
  # R's boundary knots are the least and the greatest age. A study uses those only if they are written.
  a24 = function(r) {
    fit <- wvs$polr(poverty ~ gender + country * (religion + degree + splines::ns(age, 4, Boundary.knots = c(18, 92))), order = POVERTY)
    rows <- expand.grid(gender = "female", religion = "yes", degree = "no", age = c(25, 45, 65), country = r[[1]]$xlevels$country)
    rbind(compare_fit(fit, r[[1]]), compare_numbers("probability", predict(fit, rows, type = "probs"), r[[2]]))
  },
  a25 = function(r) {
    fit <- wvs$multinom(poverty ~ gender + religion + degree + country + age)
    ordinal <- wvs$polr(poverty ~ gender + religion + degree + country + age, order = POVERTY)
    rbind(compare_fit(fit, r[[1]]), compare_numbers("deviance", deviance(ordinal) - deviance(fit), r[[2]]), compare_numbers("AIC", AIC(ordinal, fit), r[[3]]))
  },
  a26 = function(r) {
    fit <- wvs$glm(
      I(poverty == "Too Little") ~ gender + religion + degree + cut(age, c(17, 29, 44, 64, Inf)) + relevel(country, "USA"), binomial, crude = TRUE
    )
    rbind(compare_fit(fit$crude, do.call(rbind, lapply(r[1:5], function(one) tabulate_pooled(one)[-1, ]))), compare_fit(fit, r[[6]]))
  },
  a27 = function(r) {
    fit <- wvs$glm(I(poverty == "Too Little") ~ gender + religion + degree + country + age, binomial, standardize = "degree")
    compare_fit(transform(subset(absolute_effects(fit), measure == "difference"), term = group), r)
  },
  a28 = function(r) {
    compare_fit(wvs$glm(
      as.integer(poverty == "Too Much") ~ gender + religion + degree + forcats::fct_collapse(country, Nordic = c("Norway", "Sweden")) + age,
      poisson, errors = "robust"
    ), r[[1]], r[[2]])
  },
  a29 = function(r) {
    row <- subset(as.data.frame(wvs$two_by_two(I(poverty == "Too Little") ~ gender + strata(country))), measure == "Mantel-Haenszel odds ratio")
    rbind(
      compare_numbers("odds ratio", row[c("estimate", "conf.low", "conf.high", "statistic")], r[c("estimate", "conf.int", "statistic")]),
      compare_p("odds ratio", row$p.value, r$p.value)
    )
  },
  a30 = function(r) {
    # A hospital aborts a job whose whole cohort it lacks, so each analysis has the condition.
    within <- wvs$study(lapply(names(r[[1]]), function(name) {
      glm_analysis(I(poverty == "Too Little") ~ degree + gender + age, binomial, where = sprintf("country = '%s'", name))
    }))
    tests <- drop1(wvs$glm(I(poverty == "Too Little") ~ degree * country + gender + age, binomial), test = "LRT")
    rbind(do.call(rbind, Map(compare_fit, within, r[[1]])), compare_tests(rownames(tests), tests, r[[2]]))
  },
  a31 = function(r) {
    table <- pupils$table_one(
      ~ math + lowinc + mobility + female + black + hispanic + factor(grade) | retained,
      fisher = ~ female + black + hispanic + factor(grade), where = ~ year == 0.5
    )
    compare_table_one(table, c(r[[1]], r[[2]]), "sd")
  },
  a32 = function(r) {
    study <- pupils$study(lapply(c(~ female == "Female", ~ female == "Male"), function(sex) table_one_analysis(~ math | factor(grade), where = sex)))
    rows <- subset(do.call(rbind, lapply(study, as.data.frame)), !is.na(group))
    compare_numbers("math", rows[c("count", "mean", "sd")], r$math)
  },
  a33 = function(r) {
    fit <- pupils$glm(math ~ 1 + (1 | schoolid/childid))
    variances <- as.data.frame(lme4::VarCorr(fit))$vcov
    rbind(compare_mixed(fit, r[[1]]), compare_numbers("share", sort(variances / sum(variances)), sort(r[[2]])))
  },
  a34 = function(r) compare_mixed(pupils$glm(math ~ year * size + female + (1 | childid) + (1 | schoolid)), r),
  a35 = function(r) {
    fit <- pupils$glm(math ~ year + (year | childid), reml = FALSE)
    test <- anova(pupils$glm(math ~ year + (1 | childid), reml = FALSE), fit)
    rbind(compare_mixed(fit, r[[1]]), compare_tests("the slope", test, r[[2]]), compare_numbers("chi-squared", test$Chisq, r[[2]]$Chisq))
  },
  a36 = function(r) compare_mixed(pupils$glm(math ~ year * (black + hispanic + lowinc) + (year | schoolid/childid), reml = FALSE), r),
  a37 = function(r) {
    fit <- pupils$glm(math ~ female + black + hispanic + lowinc + (1 | schoolid), where = ~ year == 0.5, cluster_effects = TRUE)
    compare_numbers("school effect", lme4::ranef(fit)$schoolid, r$schoolid)
  },
  a38 = function(r) {
    fit <- pupils$glm(math ~ factor(year) * female + (1 | childid), levels = list(year = seq(-2.5, 2.5)))
    means <- emmeans::emmeans(fit, pairwise ~ female | year)
    rbind(
      with(summary(means$emmeans), compare_estimates("mean", emmean, SE, summary(r$emmeans)$emmean, summary(r$emmeans)$SE)),
      compare_fit(
        with(summary(means$contrasts), data.frame(term = year, estimate, std.error = SE, p.value)),
        with(summary(r$contrasts), data.frame(estimate, error = SE, p = p.value))
      )
    )
  },
  a39 = function(r) compare_fit(pupils$glm(math ~ year + I(year^2) + female + black + hispanic, correlation = "exchangeable"), r),
  a40 = function(r) compare_mixed(pupils$glm(retained ~ year + female + black + hispanic + I(lowinc / 10) + (1 | schoolid), binomial, nAGQ = 1), r)
)
