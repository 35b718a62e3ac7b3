# Writes sites.json with R's metafor and survival: Rscript sites.R, in this folder.
# The tables are those of README.md. test/src/techniques/study/siteFits/tables.ts derives the same columns.
suppressMessages({library(survival); library(metafor); library(sandwich)})

d <- within(read.csv("rotterdam.csv.gz"), {
  # The sites are periods of surgery, which differ in their patients and their follow-up.
  site <- findInterval(year, c(1986, 1989, 1991))
  person <- (seq_along(pid) - 1) %/% 2
  size <- factor(size, c("<=20", "20-50", ">50"))
  copies <- 1 + pid %% 3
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

json <- function(x) {
  if (!is.list(x)) return(paste0("[", paste(sprintf("%.11g", x), collapse = ","), "]"))
  if (is.null(names(x))) return(paste0("[", paste(sapply(x, json), collapse = ","), "]"))
  paste0("{", paste0('"', names(x), '":', sapply(x, json), collapse = ","), "}")
}
writeLines(json(list(metaAnalysis = metaAnalysis)), "sites.json")
