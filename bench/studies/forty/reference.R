# The pooled references of the analyses in README.md. Call one as analyses$a01().
library(survival)

readTable <- function(name) {
  d <- read.csv(paste0(name, ".csv"), stringsAsFactors = TRUE)
  if (name == "WVS") d$poverty <- ordered(d$poverty, c("Too Little", "About Right", "Too Much"))
  d
}

# The first of solid food and weaning among the breastfed, censored at 6 months.
deriveFeedingEvent <- function(d) {
  d <- subset(d, wmonth > 0)
  solids <- d$sfmonth > 0 & d$sfmonth < d$wmonth
  first <- ifelse(solids, d$sfmonth, d$wmonth)
  d$time <- pmin(first, 6)
  d$event <- factor((first <= 6) * ifelse(solids, 1, 2), 0:2, c("censored", "solids", "weaned"))
  d$id <- seq_len(nrow(d))
  d
}

analyses <- list(
  # Table 1 by ever breastfed: medians with Wilcoxon tests; counts with chi-squared tests, and Fisher's test for admission
  a01 = function(d = readTable("pneumon")) {
    g <- d$wmonth > 0
    list(lapply(d[c("mthage", "education", "nsibs")], function(x) list(tapply(x, g, quantile), wilcox.test(x ~ g))), lapply(d[c("race", "smoke", "alcohol", "poverty", "urban")], function(x) list(table(x, g), chisq.test(x, g))), fisher.test(table(d$hospital, g)))
  },
  # Kaplan-Meier estimates at 3, 6 and 12 months by ever breastfed, with the log-rank test
  a02 = function(d = readTable("pneumon")) {
    list(summary(survfit(Surv(chldage, hospital) ~ I(wmonth > 0), d), times = c(3, 6, 12)), survdiff(Surv(chldage, hospital) ~ I(wmonth > 0), d))
  },
  # Crude Cox model of breastfeeding with Breslow ties: Wald, score and likelihood ratio tests
  a03 = function(d = readTable("pneumon")) {
    summary(coxph(Surv(chldage, hospital) ~ I(wmonth > 0), d, ties = "breslow"))
  },
  # Adjusted Cox model stratified by region, with the proportional hazards test
  a04 = function(d = readTable("pneumon")) {
    f <- coxph(Surv(chldage, hospital) ~ I(wmonth > 0) + mthage + urban + I(smoke > 0) + factor(race) + nsibs + strata(region), d)
    list(f, cox.zph(f))
  },
  # Cox model with siblings merged to 0, 1, 2+ and education cut at 11 and 12 years; likelihood ratio test of each term
  a05 = function(d = readTable("pneumon")) {
    drop1(coxph(Surv(chldage, hospital) ~ I(wmonth > 0) + factor(pmin(nsibs, 2)) + cut(education, c(-Inf, 11, 12, Inf)) + factor(smoke), d), test = "Chisq")
  },
  # Breastfeeding hazard ratio in smokers and non-smokers, with the interaction p-value
  a06 = function(d = readTable("pneumon")) {
    list(lapply(split(d, d$smoke > 0), function(s) coxph(Surv(chldage, hospital) ~ I(wmonth > 0) + mthage, s)), anova(coxph(Surv(chldage, hospital) ~ I(wmonth > 0) + I(smoke > 0) + mthage, d), coxph(Surv(chldage, hospital) ~ I(wmonth > 0) * I(smoke > 0) + mthage, d)))
  },
  # Separate smoking hazard ratios up to and after 3 months (split follow-up)
  a07 = function(d = readTable("pneumon")) {
    coxph(Surv(tstart, chldage, hospital) ~ I(wmonth > 0) + smoker:strata(period), survSplit(Surv(chldage, hospital) ~ ., transform(d, smoker = as.integer(smoke > 0)), cut = 3, episode = "period"))
  },
  # Weibull accelerated failure time model
  a08 = function(d = readTable("pneumon")) {
    survreg(Surv(chldage, hospital) ~ I(wmonth > 0) + mthage + urban + I(smoke > 0) + factor(race) + nsibs, d, dist = "weibull")
  },
  # Among the breastfed, cumulative incidence of solid food before weaning, with weaning competing, by smoking
  a09 = function(d = readTable("pneumon")) {
    summary(survfit(Surv(time, event) ~ I(smoke > 0), deriveFeedingEvent(d)), times = c(2, 4, 6))
  },
  # Fine-Gray regression for the same endpoint
  a10 = function(d = readTable("pneumon")) {
    coxph(Surv(fgstart, fgstop, fgstatus) ~ mthage + education + I(smoke > 0) + factor(race), finegray(Surv(time, event) ~ ., deriveFeedingEvent(d), etype = "solids"), weights = fgwt, cluster = id)
  },
  # Table 1 of 1996 by density class (cut at 25 and 100): quartiles and Kruskal-Wallis tests
  a11 = function(d = readTable("countymurders")) {
    s <- subset(d, year == 1996)
    g <- cut(s$density, c(0, 25, 100, Inf))
    lapply(s[c("murdrate", "percblack", "rpcpersinc")], function(x) list(tapply(x, g, quantile, na.rm = TRUE), kruskal.test(x, g)))
  },
  # Murders per 100,000 by year, with exact Poisson intervals
  a12 = function(d = readTable("countymurders")) {
    lapply(split(d, d$year), function(s) poisson.test(sum(s$murders), sum(s$popul) / 1e5))
  },
  # Least squares of murders on executions in 1996
  a13 = function(d = readTable("countymurders")) {
    lm(murders ~ execs, subset(d, year == 1996))
  },
  # Poisson rate model with year effects and standard errors clustered by county
  a14 = function(d = readTable("countymurders")) {
    f <- glm(murders ~ I(execs > 0) + percblack + perc2029 + log(density) + log(rpcpersinc) + offset(log(popul)) + factor(year), poisson, d)
    list(f, sandwich::vcovCL(f, cluster = ~countyid))
  },
  # Quasi-Poisson rate model for 1996, with F tests of the terms
  a15 = function(d = readTable("countymurders")) {
    f <- glm(murders ~ I(execs > 0) + percblack + perc2029 + log(density) + log(rpcpersinc) + offset(log(popul)), quasipoisson, subset(d, year == 1996))
    list(f, drop1(f, test = "F"))
  },
  # Negative binomial rate model for 1996, compared with Poisson by AIC
  a16 = function(d = readTable("countymurders")) {
    s <- subset(d, year == 1996)
    f <- MASS::glm.nb(murders ~ I(execs > 0) + percblack + perc2029 + log(density) + log(rpcpersinc) + offset(log(popul)), s)
    list(f, AIC(f, glm(murders ~ I(execs > 0) + percblack + perc2029 + log(density) + log(rpcpersinc) + offset(log(popul)), poisson, s)))
  },
  # Zero-inflated negative binomial model for 1996
  a17 = function(d = readTable("countymurders")) {
    pscl::zeroinfl(murders ~ percblack + log(density) + offset(log(popul)) | lpopul, subset(d, year == 1996), dist = "negbin")
  },
  # Poisson rate model for 1996 with a random intercept for the state
  a18 = function(d = readTable("countymurders")) {
    lme4::glmer(murders ~ I(percblack / 10) + log(density) + offset(log(popul)) + (1 | statefips), subset(d, year == 1996), poisson)
  },
  # County and year fixed effects for the murder rate, clustered by county
  a19 = function(d = readTable("countymurders")) {
    f <- plm::plm(murdrate ~ execs + percblack + percmale + perc1019 + perc2029, d, index = c("countyid", "year"), model = "within", effect = "twoways")
    list(f, plm::vcovHC(f, cluster = "group"))
  },
  # Gamma model with log link for the murder rate in counties with a murder in 1996, with variance inflation factors
  a20 = function(d = readTable("countymurders")) {
    f <- glm(murdrate ~ percblack + perc2029 + log(density) + log(rpcpersinc), Gamma("log"), subset(d, year == 1996 & murders > 0), maxit = 200)
    list(f, car::vif(f))
  },
  # Table 1 by country: mean age with ANOVA, and counts with chi-squared tests
  a21 = function(d = readTable("WVS")) {
    list(tapply(d$age, d$country, function(x) c(mean(x), sd(x))), anova(lm(age ~ country, d)), lapply(d[c("gender", "religion", "degree", "poverty")], function(x) list(table(x, d$country), chisq.test(x, d$country))))
  },
  # Proportional odds model with main effects
  a22 = function(d = readTable("WVS")) {
    MASS::polr(poverty ~ gender + religion + degree + country + age, d, Hess = TRUE)
  },
  # Proportional odds model with country interactions, and type II likelihood ratio tests
  a23 = function(d = readTable("WVS")) {
    f <- MASS::polr(poverty ~ country * (gender + religion + degree + age), d, Hess = TRUE)
    list(f, car::Anova(f))
  },
  # Proportional odds model with a natural spline of age by country, and predicted probabilities
  a24 = function(d = readTable("WVS")) {
    f <- MASS::polr(poverty ~ gender + country * (religion + degree + splines::ns(age, 4)), d, Hess = TRUE)
    list(f, predict(f, expand.grid(gender = "female", religion = "yes", degree = "no", age = c(25, 45, 65), country = levels(d$country)), type = "probs"))
  },
  # Multinomial model, compared with proportional odds by deviance and AIC
  a25 = function(d = readTable("WVS")) {
    f <- nnet::multinom(poverty ~ gender + religion + degree + country + age, d, trace = FALSE, reltol = 1e-12, maxit = 1000)
    p <- MASS::polr(poverty ~ gender + religion + degree + country + age, d)
    list(f, deviance(p) - deviance(f), AIC(p, f))
  },
  # Crude and adjusted odds ratios for 'Too Little', with age groups and the USA as reference
  a26 = function(d = readTable("WVS")) {
    x <- c("gender", "religion", "degree", "cut(age, c(17, 29, 44, 64, Inf))", "relevel(country, 'USA')")
    lapply(c(as.list(x), list(x)), function(v) glm(reformulate(v, quote(I(poverty == "Too Little"))), binomial, d))
  },
  # Standardized risk difference of 'Too Little' by degree
  a27 = function(d = readTable("WVS")) {
    # This is marginaleffects::avg_comparisons(f, variables = "degree"), which Debian lacks: the delta method.
    f <- glm(y ~ gender + religion + degree + country + age, binomial, transform(d, y = as.integer(poverty == "Too Little")))
    at <- lapply(c("yes", "no"), function(level) model.matrix(formula(f)[-2], transform(d, degree = factor(level, levels(degree)))))
    difference <- function(b) mean(plogis(at[[1]] %*% b) - plogis(at[[2]] %*% b))
    slope <- numDeriv::grad(difference, coef(f))
    transform(data.frame(estimate = difference(coef(f)), error = sqrt(c(slope %*% vcov(f) %*% slope))), p = 2 * pnorm(-abs(estimate / error)))
  },
  # Prevalence ratios of 'Too Much' by modified Poisson regression, with Norway and Sweden merged
  a28 = function(d = readTable("WVS")) {
    levels(d$country) <- list(Australia = "Australia", Nordic = c("Norway", "Sweden"), USA = "USA")
    f <- glm(as.integer(poverty == "Too Much") ~ gender + religion + degree + country + age, poisson, d)
    list(f, sandwich::vcovHC(f, "HC0"))
  },
  # Mantel-Haenszel odds ratio of 'Too Little' by gender, stratified by country
  a29 = function(d = readTable("WVS")) {
    mantelhaen.test(table(d$gender, d$poverty == "Too Little", d$country))
  },
  # Odds ratio of 'Too Little' for a degree in each country (forest plot), with the interaction p-value
  a30 = function(d = readTable("WVS")) {
    list(lapply(split(d, d$country), function(s) glm(I(poverty == "Too Little") ~ degree + gender + age, binomial, s)), drop1(glm(I(poverty == "Too Little") ~ degree * country + gender + age, binomial, d), test = "LRT"))
  },
  # Table 1 at year 0.5 by retention: means with Welch tests, and counts with Fisher's tests
  a31 = function(d = readTable("egsingle")) {
    s <- subset(d, year == 0.5)
    list(lapply(s[c("math", "lowinc", "mobility")], function(x) list(tapply(x, s$retained, sd), t.test(x ~ s$retained))), lapply(s[c("female", "black", "hispanic", "grade")], function(x) list(table(x, s$retained), fisher.test(x, s$retained, workspace = 2e7))))
  },
  # Mean score, standard deviation and count by grade and sex (grade 5 has nine rows)
  a32 = function(d = readTable("egsingle")) {
    aggregate(math ~ grade + female, d, function(x) c(n = length(x), mean = mean(x), sd = sd(x)))
  },
  # Empty three-level model and its variance shares
  a33 = function(d = readTable("egsingle")) {
    f <- lme4::lmer(math ~ 1 + (1 | schoolid/childid), d)
    v <- as.data.frame(lme4::VarCorr(f))
    list(f, setNames(v$vcov / sum(v$vcov), v$grp))
  },
  # Random intercepts for child and school, with year by school size
  a34 = function(d = readTable("egsingle")) {
    lme4::lmer(math ~ year * size + female + (1 | childid) + (1 | schoolid), d)
  },
  # Growth model with a random slope for the child, tested against a random intercept
  a35 = function(d = readTable("egsingle")) {
    f <- lme4::lmer(math ~ year + (year | childid), d, REML = FALSE)
    list(f, anova(lme4::lmer(math ~ year + (1 | childid), d, REML = FALSE), f))
  },
  # Three-level growth model with random slopes for child and school, and cross-level interactions
  a36 = function(d = readTable("egsingle")) {
    lme4::lmer(math ~ year * (black + hispanic + lowinc) + (year | schoolid/childid), d, REML = FALSE)
  },
  # School effects at year 0.5, adjusted for the pupils' characteristics
  a37 = function(d = readTable("egsingle")) {
    lme4::ranef(lme4::lmer(math ~ female + black + hispanic + lowinc + (1 | schoolid), subset(d, year == 0.5)))
  },
  # Marginal means by year and sex from a random intercept model, with the contrasts between sexes
  a38 = function(d = readTable("egsingle")) {
    emmeans::emmeans(lme4::lmer(math ~ factor(year) * female + (1 | childid), d), pairwise ~ female | year, lmer.df = "asymptotic")
  },
  # Quadratic growth by GEE with exchangeable correlation within the child
  a39 = function(d = readTable("egsingle")) {
    geepack::geeglm(math ~ year + I(year^2) + female + black + hispanic, data = d[order(d$childid, d$year), ], id = childid, corstr = "exchangeable")
  },
  # Logistic model of retention with a random intercept for the school
  a40 = function(d = readTable("egsingle")) {
    lme4::glmer(retained ~ year + female + black + hispanic + I(lowinc / 10) + (1 | schoolid), d, binomial)
  }
)
