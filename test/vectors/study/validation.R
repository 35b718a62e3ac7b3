# Writes validation.json with R's pROC and survival: Rscript validation.R, in this folder.
# The table and its sites are those of sites.R.
suppressMessages({library(survival); library(pROC)})

d <- within(read.csv("rotterdam.csv.gz"), {
  # The sites are periods of surgery, which differ in their patients and their follow-up.
  site <- findInterval(year, c(1986, 1989, 1991))
  person <- (seq_along(pid) - 1) %/% 2
  size <- factor(size, c("<=20", "20-50", ">50"))
  capped <- pmin(dtime, 1825)
  early <- death * (dtime <= 1825)
})
sites <- split(d, d$site)
tight <- glm.control(epsilon = 1e-13, maxit = 50)
cox <- function(formula, data) coxph(formula, data, control = coxph.control(eps = 1e-13, toler.chol = 1e-14))

wald <- function(estimate, error) estimate + c(0, -1, 1) * qnorm(0.975) * error
# The last coefficient, with the interval of the sandwich estimate.
last <- function(fit, cluster = seq_along(fitted(fit))) {
  x <- model.matrix(fit)
  bread <- solve(crossprod(x * sqrt(weights(fit, "working"))))
  scores <- rowsum(x * weights(fit, "prior") * residuals(fit, "response"), cluster)
  wald(unname(tail(coef(fit), 1)), sqrt(tail(diag(bread %*% crossprod(scores) %*% bread), 1)))
}
# `train` returns a function that scores records.
validate <- function(train, measure) {
  scored <- function(s, others) cbind(s, score = train(others)(s))
  held <- lapply(sites, function(s) scored(s, d[d$site != s$site[1], ]))
  list(
    apparent = measure(scored(d, d)), crossValidated = measure(do.call(rbind, held)),
    sites = unname(lapply(held, measure))
  )
}
trainLogistic <- function(s) {
  fit <- glm(death ~ age + size + nodes + chemo, binomial, s, control = tight)
  function(new) predict(fit, new)
}
logistic <- validate(trainLogistic, function(s) {
  curve <- roc(s$death, s$score, levels = 0:1, direction = "<")
  area <- as.numeric(auc(curve))
  list(
    auc = plogis(wald(qlogis(area), sqrt(var(curve)) / (area * (1 - area)))),
    slope = last(glm(death ~ score, binomial, s, control = tight)),
    intercept = last(glm(death ~ offset(score), binomial, s, control = tight)),
    observedOverExpected = c(mean(s$death), prop.test(sum(s$death), nrow(s), correct = FALSE)$conf.int) / mean(plogis(s$score))
  )
})
persons <- validate(trainLogistic, function(s) list(slope = last(glm(death ~ score, binomial, s, control = tight), s$person)))
linear <- validate(
  function(s) { fit <- lm(log(pgr + 1) ~ age + size + log(er + 1), s); function(new) predict(fit, new) },
  function(s) with(list(y = log(s$pgr + 1), score = s$score), list(
    rSquared = 1 - sum((y - score)^2) / sum((y - mean(y))^2), rmse = sqrt(mean((y - score)^2)),
    slope = last(glm(y ~ score)), intercept = last(glm(y ~ offset(score)))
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
    slope <- cox(Surv(capped, early) ~ score + strata(site), s)
    list(
      concordance = wald(pairs$concordance, sqrt(pairs$var)),
      slope = wald(unname(coef(slope)), sqrt(vcov(slope)[1])),
      observedOverExpected = weighted.mean(risks, table(s$site)) / mean(1 - exp(-exp(s$score)))
    )
  }
)

json <- function(x) {
  if (!is.list(x)) return(paste0("[", paste(sprintf("%.11g", x), collapse = ","), "]"))
  if (is.null(names(x))) return(paste0("[", paste(sapply(x, json), collapse = ","), "]"))
  paste0("{", paste0('"', names(x), '":', sapply(x, json), collapse = ","), "}")
}
writeLines(json(list(logistic = logistic, persons = persons, linear = linear, cox = hazards)), "validation.json")
