# Writes mixed.json.gz with lme4: Rscript mixed.R, in this folder. It holds the tables too.
library(lme4)
data(Contraception, Exam, package = "mlmRev")
data(toenail, package = "HSAUR3")

codes <- function(x) as.integer(factor(x)) - 1
tables <- list(
  sleepstudy = with(sleepstudy, data.frame(g = codes(Subject), Reaction, Days, w = 1 + Days %% 3)),
  dyestuff2 = with(Dyestuff2, data.frame(g = codes(Batch), Yield)),
  cbpp = with(cbpp, data.frame(g = codes(herd), share = incidence / size, size, period = codes(period))),
  epil = with(MASS::epil, data.frame(g = codes(subject), y, base, age, trt = codes(trt), V4)),
  toenail = with(toenail, data.frame(g = codes(patientID), y = codes(outcome), trt = codes(treatment), time)),
  contraception = with(Contraception, data.frame(
    g = codes(district), use = codes(use), age, urban = codes(urban), livch = codes(livch))),
  exam = with(Exam, data.frame(g = codes(school), normexam, standLRT, sex = codes(sex), schavg))
)
tables <- lapply(tables, function(d) round(d, 12))

# `g` is the cluster. `groups` merges the clusters into so many.
case <- function(table, formula, family, term = "(1 | g)", groups = NULL, weights = NULL, reml = NULL, robust = FALSE) {
  d <- tables[[table]]
  if (!is.null(groups)) d$g <- d$g %% groups
  d$weight <- if (is.null(weights)) 1 else d[[weights]]
  full <- as.formula(paste(formula, "+", term))
  spec <- list(formula = formula, family = family, weights = weights, reml = reml, errors = if (robust) "robust")
  values <- if (term == "factor(g)") fixed(full, d, family, robust) else random(full, d, family, !isFALSE(reml))
  c(Filter(Negate(is.null), list(table = table, groups = groups, spec = Filter(Negate(is.null), spec))), values)
}

fixed <- function(formula, d, family, robust) {
  fit <- suppressWarnings(glm(formula, family, d, weights = weight, control = list(epsilon = 1e-13, maxit = 100)))
  shared <- !grepl("Intercept|factor\\(g\\)", names(coef(fit)))
  covariance <- if (robust) sandwich::vcovHC(fit, "HC0") else vcov(fit)
  list(estimates = I(unname(coef(fit)[shared])), errors = I(unname(sqrt(diag(covariance))[shared])),
       deviance = deviance(fit), logLikelihood = c(logLik(fit)), aic = AIC(fit))
}

random <- function(formula, d, family, reml) {
  stops <- list(rhobeg = 0.02, rhoend = 1e-10, maxfun = 1e5)
  if (family == "gaussian") {
    fit <- lmer(formula, d, REML = reml, weights = weight, control = lmerControl("bobyqa", optCtrl = stops))
    saturated <- 0
  } else {
    control <- glmerControl("bobyqa", tolPwrss = 1e-13, optCtrl = stops)
    fit <- glmer(formula, d, family, weights = weight, nAGQ = 100, control = control)
    # With quadrature, glmer leaves this constant out of its log likelihood.
    y <- getME(fit, "y")
    saturated <- sum(if (family == "poisson") dpois(y, y, TRUE) else dbinom(round(y * d$weight), d$weight, y, TRUE))
  }
  list(estimates = I(unname(fixef(fit))), errors = I(unname(sqrt(diag(as.matrix(vcov(fit)))))),
       standardDeviation = sqrt(VarCorr(fit)$g[1]), dispersion = sigma(fit)^2, logLikelihood = c(logLik(fit)) + saturated)
}

contraception <- "use ~ age + I(age^2) + urban + factor(livch)"
epil <- "y ~ log(base / 4) * trt + log(age) + V4"
rate <- "y ~ trt + V4 + offset(log(base))"
cases <- list(
  random = list(
    sleepstudy = case("sleepstudy", "Reaction ~ Days", "gaussian"),
    `sleepstudy by ML` = case("sleepstudy", "Reaction ~ Days", "gaussian", reml = FALSE),
    `sleepstudy with weights and an offset` =
      case("sleepstudy", "Reaction ~ Days + offset(I(Days^2))", "gaussian", weights = "w"),
    `sleepstudy without an intercept` = case("sleepstudy", "Reaction ~ 0 + Days", "gaussian"),
    dyestuff2 = case("dyestuff2", "Yield ~ 1", "gaussian"),
    exam = case("exam", "normexam ~ standLRT + sex + schavg", "gaussian"),
    `exam in 2 groups` = case("exam", "normexam ~ standLRT + sex", "gaussian", groups = 2),
    `exam in 3 groups` = case("exam", "normexam ~ standLRT + sex", "gaussian", groups = 3),
    cbpp = case("cbpp", "share ~ factor(period)", "binomial", weights = "size"),
    epil = case("epil", epil, "poisson"),
    `epil with an offset` = case("epil", rate, "poisson"),
    `epil in 3 groups` = case("epil", epil, "poisson", groups = 3),
    toenail = case("toenail", "y ~ trt * time", "binomial"),
    contraception = case("contraception", contraception, "binomial"),
    `contraception in 2 groups` = case("contraception", contraception, "binomial", groups = 2),
    `contraception in 3 groups` = case("contraception", contraception, "binomial", groups = 3),
    `contraception in 12 groups` = case("contraception", contraception, "binomial", groups = 12)
  ),
  fixed = list(
    exam = case("exam", "normexam ~ standLRT + sex", "gaussian", "factor(g)"),
    `sleepstudy with weights` = case("sleepstudy", "Reaction ~ Days", "gaussian", "factor(g)", 3, "w"),
    `contraception, where two districts have no events and one has only events` =
      case("contraception", contraception, "binomial", "factor(g)"),
    `contraception with robust errors` = case("contraception", contraception, "binomial", "factor(g)", 12, robust = TRUE),
    cbpp = case("cbpp", "share ~ factor(period)", "binomial", "factor(g)", 4, "size"),
    `epil with an offset` = case("epil", rate, "poisson", "factor(g)", 5),
    `epil, where one patient has no seizures` = case("epil", "y ~ V4", "poisson", "factor(g)")
  )
)
json <- jsonlite::toJSON(c(list(tables = tables), cases), dataframe = "columns", auto_unbox = TRUE, digits = I(15))
file <- gzfile("mixed.json.gz", "w")
writeLines(json, file)
close(file)
