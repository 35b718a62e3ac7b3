# Writes components.json.gz with lme4: Rscript components.R, in this folder. It holds the tables too.
suppressMessages(library(lme4))

# `id` is the person, `region` and `clinic` are clusters, and `node` is the organization.
codes <- function(x) as.integer(factor(x, unique(x))) - 1
set.seed(20)
simulate_clinics <- function(sizes, slope) {
  clinic <- rep(seq_along(sizes) - 1, sizes)
  region <- clinic %% 12
  n <- length(clinic)
  d <- data.frame(node = region %% 3, region, clinic, ward = clinic %/% 12, x = rnorm(n, 50, 10), treated = rbinom(n, 1, 0.5),
                  arm = sample(c("a", "b", "c"), n, TRUE), w = sample(3, n, TRUE))
  effect <- function(group, sd) rnorm(max(group) + 1, sd = sd)[group + 1]
  d$y <- effect(region, 1) + effect(clinic, 0.7) + (0.05 + effect(region, slope) + effect(clinic, slope)) * (d$x - 50) +
    effect(clinic, 15 * slope) * d$treated + effect(clinic, 15 * slope) * (d$arm == "b") + rnorm(n) / sqrt(d$w)
  d$x[sample(n, 15)] <- NA
  d$clinic[sample(n, 12)] <- NA
  d
}
simulate_visits <- function(persons) {
  id <- rep(seq_len(persons) - 1, sample(6, persons, TRUE))
  clinic <- id %% 15
  time <- ave(runif(length(id), 0.5, 1.5), id, FUN = cumsum)
  y <- rnorm(15)[clinic + 1] + rnorm(persons)[id + 1] + rnorm(length(id), sd = 0.5) +
    (1 + rnorm(15, sd = 0.3)[clinic + 1] + rnorm(persons, sd = 0.4)[id + 1]) * time
  data.frame(node = clinic %% 3, clinic, id, time, y)
}
tables <- list(
  sleepstudy = with(sleepstudy, data.frame(node = codes(Subject) %% 3, id = codes(Subject), Reaction, Days)),
  orthodont = with(nlme::Orthodont, data.frame(node = codes(Subject) %% 3, id = codes(Subject), distance, age, Sex = c(Sex))),
  pixel = with(nlme::Pixel, data.frame(node = codes(Dog) %% 3, id = codes(Dog), pixel, day, Side)),
  pastes = with(Pastes, data.frame(node = codes(batch) %% 3, region = codes(batch), clinic = codes(cask), strength)),
  clinics = simulate_clinics(sample(c(1:4, 8:40), 48, TRUE), 0.04),
  flat = simulate_clinics(sample(10:20, 36, TRUE), 0),
  visits = simulate_visits(150)
)
tables <- lapply(tables, function(d) data.frame(lapply(d, function(x) if (is.numeric(x)) round(x, 4) else as.character(x))))

fit <- function(table, formula, reml = TRUE, weights = NULL) {
  d <- transform(tables[[table]], site = node)
  d$weight <- if (is.null(weights)) 1 else d[[weights]]
  control <- lmerControl("bobyqa", optCtrl = list(rhobeg = 0.02, rhoend = 1e-11, maxfun = 1e5), calc.derivs = FALSE)
  model <- suppressMessages(lmer(as.formula(formula), d, REML = reml, weights = weight, control = control))
  components <- lapply(VarCorr(model), function(one) list(terms = I(rownames(one)), covariance = matrix(one, nrow(one))))
  modes <- lapply(ranef(model)[intersect(c("site", "region", "clinic"), names(ranef(model)))], function(one) {
    list(labels = I(rownames(one)), modes = unname(as.matrix(one)))
  })
  list(
    table = table, spec = Filter(Negate(is.null), list(formula = formula, reml = reml, weights = weights)),
    records = nobs(model), estimates = I(unname(fixef(model))), errors = I(unname(sqrt(diag(as.matrix(vcov(model)))))),
    components = unname(components), dispersion = sigma(model)^2, logLikelihood = c(logLik(model)), aic = AIC(model),
    isSingular = isSingular(model), modes = modes
  )
}
both <- function(...) list(fit(...), fit(..., reml = FALSE))

cases <- c(
  both("sleepstudy", "Reaction ~ Days + (Days | id)"),
  both("sleepstudy", "Reaction ~ Days + (Days || id)"),
  both("sleepstudy", "Reaction ~ Days + (0 + Days | id)"),
  both("orthodont", "distance ~ age * Sex + (age | id)"),
  both("pixel", "pixel ~ day + I(day^2) + (day | id) + (1 | id:Side)"),
  both("pastes", "strength ~ 1 + (1 | region/clinic)"),
  both("clinics", "y ~ x + treated + (x | clinic)"),
  both("clinics", "y ~ x + (1 | region) + (1 | region:ward)"),
  both("clinics", "y ~ x + treated + (x | region) + (x | clinic)", weights = "w"),
  both("flat", "y ~ x + (x | clinic)"),
  both("flat", "y ~ treated + (treated || region/clinic)"),
  both("visits", "y ~ time + (time | clinic/id)"),
  list(
    fit("sleepstudy", "Reaction ~ Days + (Days + I(Days^2) | id)"),
    fit("clinics", "y ~ treated + offset(x / 20) + (1 | clinic) + (0 + treated | clinic)"),
    fit("clinics", "y ~ 0 + treated + (1 | region) + (0 + x | clinic)"),
    fit("clinics", "y ~ arm + (arm | clinic)"),
    fit("clinics", "y ~ x + (1 | clinic) + (1 | clinic:arm)"),
    fit("clinics", "y ~ x + (x | site)"),
    fit("clinics", "y ~ x + (1 | site) + (treated | clinic)"),
    fit("clinics", "y ~ x + (1 | site)"),
    fit("flat", "y ~ x + (1 | region) + (1 | clinic)"),
    fit("visits", "y ~ time + (1 | clinic) + (time | id)"),
    fit("visits", "y ~ time + (1 | site/id)")
  )
)
events <- glmer(y > 0 ~ x + (1 | node), tables$clinics, binomial, nAGQ = 25, control = glmerControl("bobyqa", tolPwrss = 1e-13))
json <- jsonlite::toJSON(
  list(tables = tables, cases = cases, logisticModes = ranef(events)$node[[1]]),
  dataframe = "columns", auto_unbox = TRUE, digits = I(12), na = "null"
)
file <- gzfile("components.json.gz", "w")
writeLines(json, file)
close(file)
