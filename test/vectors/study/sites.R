# Writes sites.json with R's metafor, pROC and survival: Rscript sites.R, in this folder.
# The tables are those of README.md. test/src/techniques/study/siteFits/tables.ts derives the same columns.
suppressMessages({library(survival); library(metafor); library(pROC); library(sandwich)})

d <- within(read.csv("rotterdam.csv.gz"), {
  # The sites are periods of surgery, which differ in their patients and their follow-up.
  site <- findInterval(year, c(1986, 1989, 1991))
  person <- (seq_along(pid) - 1) %/% 2
  size <- factor(size, c("<=20", "20-50", ">50"))
  copies <- 1 + pid %% 3
  capped <- pmin(dtime, 1825)
  early <- death * (dtime <= 1825)
})
sites <- split(d, d$site)
tight <- glm.control(epsilon = 1e-13, maxit = 50)
cox <- function(formula, data) coxph(formula, data, control = coxph.control(eps = 1e-13, toler.chol = 1e-14))

pool <- function(y, v, test = "z") {
  fixed <- rma(y, v, method = "FE")
  # metafor's threshold is absolute, so tau² is found on the scale of the standard errors.
  random <- rma(y, v, test = test, control = list(threshold = 1e-11 * min(v), maxiter = 1e4, stepadj = 0.5))
  range <- predict(random)
  list(
    sites = y, errors = sqrt(v), fixed = c(fixed$b, fixed$se),
    random = c(random$b, random$se, random$ci.lb, random$ci.ub, random$pval),
    heterogeneity = c(random$QE, random$QEp, random$I2 / 100, random$tau2, range$pi.lb, range$pi.ub),
    weights = c(weights(fixed), weights(random)) / 100
  )
}
meta <- function(fit, covariance = vcov, test = "z") {
  fits <- lapply(sites, fit)
  y <- sapply(fits, coef)
  v <- sapply(fits, function(one) diag(covariance(one)))
  sapply(rownames(y), function(term) pool(y[term, ], v[term, ], test), simplify = FALSE)
}
clustered <- function(fit) vcovCL(fit, fit$data$person, type = "HC0", cadjust = FALSE)
metaAnalysis <- list(
  logistic = meta(function(s) glm(death ~ age + size + nodes + chemo, binomial, s, control = tight)),
  linear = meta(function(s) lm(log(pgr + 1) ~ age + size, s, weights = copies), test = "knha"),
  poisson = meta(function(s) glm(death ~ age + nodes, poisson, s, offset = log(dtime), control = tight)),
  cox = meta(function(s) cox(Surv(dtime, death) ~ age + size + nodes, s)),
  persons = meta(function(s) glm(death ~ age + nodes, binomial, s, control = tight), clustered)
)

wald <- function(estimate, error) estimate + c(0, -1, 1) * qnorm(0.975) * error
last <- function(fit, intervals = confint.default) c(tail(coef(fit), 1), tail(intervals(fit), 1))
# `train` returns a function that scores records.
validate <- function(train, measure) {
  scored <- function(s, others) cbind(s, score = train(others)(s))
  held <- lapply(sites, function(s) scored(s, d[d$site != s$site[1], ]))
  list(
    apparent = measure(scored(d, d)), crossValidated = measure(do.call(rbind, held)),
    sites = unname(lapply(held, measure))
  )
}
logistic <- validate(
  function(s) { fit <- glm(death ~ age + size + nodes + chemo, binomial, s, control = tight); function(new) predict(fit, new) },
  function(s) list(
    auc = ci.auc(roc(s$death, s$score, levels = 0:1, direction = "<"))[c(2, 1, 3)],
    slope = last(glm(death ~ score, binomial, s, control = tight)),
    intercept = last(glm(death ~ offset(score), binomial, s, control = tight)),
    observedOverExpected = c(mean(s$death), prop.test(sum(s$death), nrow(s), correct = FALSE)$conf.int) / mean(plogis(s$score))
  )
)
linear <- validate(
  function(s) { fit <- lm(log(pgr + 1) ~ age + size + log(er + 1), s); function(new) predict(fit, new) },
  function(s) with(list(y = log(s$pgr + 1), score = s$score), list(
    rSquared = 1 - sum((y - score)^2) / sum((y - mean(y))^2), rmse = sqrt(mean((y - score)^2)),
    slope = last(lm(y ~ score), confint), intercept = last(lm(y ~ offset(score)), confint)
  ))
)
hazards <- validate(
  function(s) {
    beta <- coef(cox(Surv(capped, early) ~ age + size + nodes + strata(site), s))
    predictor <- function(new) drop(model.matrix(~ age + size + nodes, new)[, -1] %*% beta)
    breslow <- sapply(split(s, s$site), function(own) {
      risk <- exp(predictor(own))
      sum(sapply(own$capped[own$early == 1], function(time) 1 / sum(risk[own$capped >= time])))
    })
    function(new) predictor(new) + weighted.mean(log(breslow), tapply(s$early, s$site, sum))
  },
  function(s) {
    pairs <- concordance(Surv(capped, early) ~ score + strata(site), s, reverse = TRUE)
    risks <- sapply(split(s, s$site), function(own) 1 - summary(survfit(Surv(dtime, death) ~ 1, own), 1825)$surv)
    list(
      concordance = wald(pairs$concordance, sqrt(pairs$var)),
      slope = last(cox(Surv(capped, early) ~ score + strata(site), s)),
      observedOverExpected = weighted.mean(risks, table(s$site)) / mean(1 - exp(-exp(s$score)))
    )
  }
)

json <- function(x) {
  if (!is.list(x)) return(paste0("[", paste(sprintf("%.11g", x), collapse = ","), "]"))
  if (is.null(names(x))) return(paste0("[", paste(sapply(x, json), collapse = ","), "]"))
  paste0("{", paste0('"', names(x), '":', sapply(x, json), collapse = ","), "}")
}
writeLines(json(list(metaAnalysis = metaAnalysis, validation = list(logistic = logistic, linear = linear, cox = hazards))), "sites.json")
