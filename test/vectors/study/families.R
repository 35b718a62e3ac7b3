# Writes families.json: quasi-likelihood, Gamma and negative binomial fits by glm(), MASS, sandwich and car.
# Run it in this folder: Rscript families.R
set.seed(11)
n <- 300
d <- data.frame(node = rep(0:2, c(30, 70, 200)), arm = rbinom(n, 1, 0.5), age = round(rnorm(n, 60, 10)))
d$h <- 100 * d$node + seq_len(n) %/% 12
d$ward <- d$node + 1
d$years <- round(runif(n, 0.2, 5), 1)
d$w <- sample(c(0.5, 1, 4, 30), n, TRUE)
d$trials <- sample(c(10, 20, 25), n, TRUE)
mu <- d$years * exp(0.5 * d$arm + 0.4 * d$node + 0.02 * (d$age - 60))
d$days <- rnbinom(n, size = 2, mu = mu)
d$wild <- rnbinom(n, size = 0.15, mu = 300 * mu)
d$huge <- rnbinom(n, size = 40, mu = 1e5 * mu)
d$mild <- rnbinom(n, size = 300, mu = 50 + 10 * d$arm)
d$tight <- rbinom(n, 10, 0.5 + 0.1 * d$arm)
d$cost <- signif(rgamma(n, 0.4, 0.4 / (2e4 * mu)), 6)
d$dose <- signif(rgamma(n, 50, 50 / (1e-5 * mu)), 6)
d$share <- round(rbinom(n, d$trials, rbeta(n, 2 + d$arm, 3)) / d$trials, 2)
d$x <- round(runif(n), 3)
d$steep <- signif(rgamma(n, 3, 3 * (0.01 + d$x^2)), 6)
d$age[seq(5, n, 20)] <- NA
tables <- list(simulated = d, medpar = read.csv("../../journeys/tables/medpar.csv.gz"))

tight <- glm.control(1e-14, 200)
fit_model <- function(formula, family, data, link = NULL, weights = NULL) {
  data$prior <- if (is.null(weights)) 1 else data[[weights]]
  if (family == "negative_binomial") {
    fit <- suppressWarnings(MASS::glm.nb(formula, data, prior, control = tight))
    # glm.nb() takes this error from one step before the end of a search with a fixed, loose tolerance.
    fit$SE.theta <- attr(MASS::theta.ml(fit$y, fitted(fit), weights = fit$prior.weights, limit = 100, eps = 1e-8 * fit$theta), "SE")
    return(fit)
  }
  family <- if (family == "gamma") Gamma(if (is.null(link)) "inverse" else link) else get(family)()
  fit <- function(...) suppressWarnings(glm(formula, family, data, prior, control = tight, ...))
  first <- tryCatch(fit(), error = function(error) fit(start = c(1e-4, rep(0, length(all.vars(formula)) - 1))))
  # glm() stops on the deviance, and takes its covariance from the step before.
  for (i in 1:10) first <- fit(start = coef(first))
  first
}

case <- function(family, formula, link = NULL, weights = NULL, errors = NULL, table = "simulated") {
  data <- tables[[table]]
  plain <- sub("strata(site())", "factor(node)", sub("strata(h)", "factor(h)", sub(" + cluster(h)", "", formula, fixed = TRUE), fixed = TRUE), fixed = TRUE)
  fit <- fit_model(as.formula(plain), family, data, link, weights)
  isClustered <- grepl("cluster", formula)
  isModel <- !isClustered && is.null(errors)
  covariance <- vcov(fit)
  if (!is.null(errors)) covariance <- sandwich::sandwich(fit)
  if (isClustered) covariance <- sandwich::vcovCL(fit, data[rownames(model.frame(fit)), if (table == "medpar") "provnum" else "h"], "HC0")
  isStratified <- grepl("strata", formula)
  kept <- if (isStratified) !grepl("Intercept|^factor", names(coef(fit))) else TRUE
  keys <- list(kind = "glm", family = family, formula = formula, link = link, weights = weights, errors = errors)
  Filter(Negate(is.null), list(
    table = table, spec = Filter(Negate(is.null), keys),
    estimates = I(unname(coef(fit)[kept])), errors = I(unname(sqrt(diag(covariance))[kept])),
    pValues = if (isModel) I(unname(coef(summary(fit))[kept, 4])),
    dispersion = summary(fit)$dispersion, deviance = deviance(fit),
    nullDeviance = if (!isStratified && is.finite(fit$null.deviance)) fit$null.deviance,
    aic = if (!is.na(AIC(fit))) AIC(fit), theta = fit[["theta"]], thetaError = fit[["SE.theta"]],
    typeTest = if (table == "medpar" && isModel) {
      test <- if (family == "negative_binomial") "Chisq" else "F"
      car::linearHypothesis(fit, c("factor(type)2", "factor(type)3"), test = test)[2, paste0("Pr(>", test, ")")]
    }
  ))
}

stays <- "los ~ hmo + white + factor(type)"
rates <- "days ~ arm + age + offset(log(years))"
costs <- "cost ~ arm + age + offset(log(years))"
nb <- "negative_binomial"
fits <- list(
  case(nb, stays, table = "medpar"), case("quasipoisson", stays, table = "medpar"),
  case("gamma", stays, "log", table = "medpar"), case("gamma", stays, table = "medpar"),
  case("quasibinomial", "died ~ los + factor(type)", table = "medpar"),
  case(nb, paste(stays, "+ cluster(h)"), table = "medpar"), case("gamma", paste(stays, "+ cluster(h)"), "log", table = "medpar"),
  case(nb, rates), case(nb, rates, weights = "w"), case(nb, rates, errors = "robust"), case(nb, "days ~ 0 + years"),
  case(nb, "wild ~ arm + age"), case(nb, "huge ~ arm + age + ward + offset(log(years))"), case(nb, "mild ~ arm"),
  case(nb, "days ~ arm + age + strata(site())"), case(nb, "days ~ arm + strata(h)"),
  case("quasipoisson", rates, weights = "w"), case("quasipoisson", costs), case("quasipoisson", "dose ~ arm + age"),
  case("quasipoisson", "days ~ arm + strata(site())"), case("quasipoisson", rates, errors = "robust"),
  case("quasibinomial", "share ~ arm + age", weights = "trials"),
  case("gamma", costs, "log"), case("gamma", costs, "log", "w"), case("gamma", costs, "log", errors = "robust"),
  case("gamma", "dose ~ arm + age + offset(log(years))", "log"), case("gamma", "cost ~ arm + strata(site())", "log", "w"),
  case("gamma", "cost ~ arm + strata(h) + cluster(h)", "log"), case("gamma", "cost ~ 0 + factor(ward)", "log"),
  case("gamma", "cost ~ arm + age"), case("gamma", "dose ~ arm + age", weights = "w"), case("gamma", "steep ~ x"),
  case("gamma", "dose ~ 0 + factor(ward)"), case("gamma", "steep ~ arm + offset(x / 100)", errors = "robust")
)

rotterdam <- read.csv("rotterdam.csv.gz")
rows <- jsonlite::fromJSON("predictions.json")$rows
predicted <- function(family, formula, link = NULL) {
  fit <- fit_model(as.formula(formula), family, rotterdam, link)
  keys <- Filter(Negate(is.null), list(kind = "glm", family = family, formula = formula, link = link))
  list(spec = keys, means = unname(predict(fit, rotterdam[rows, ], type = "response")))
}
predictions <- list(
  predicted(nb, "nodes ~ age + offset(log(grade))"), predicted("gamma", "dtime ~ age + nodes", "log"), predicted("gamma", "dtime ~ age + nodes")
)
x <- c(1e-3, 0.5, 1, 9.99, 10, 123.4)
special <- list(x = x, digamma = digamma(x) - log(x), trigamma = trigamma(x) - 1 / x)
result <- list(simulated = as.list(d), fits = fits, predictions = predictions, special = special)
writeLines(jsonlite::toJSON(result, auto_unbox = TRUE, digits = I(13), na = "null"), "families.json")
