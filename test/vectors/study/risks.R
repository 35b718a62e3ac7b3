# Writes risks.json: restricted means, predicted and standardized risks, Fine-Gray models and split follow-up.
# Usage: Rscript risks.R, in this folder. The standardized values follow marginaleffects' definitions, but are computed
# here from predict() and survfit() with numerical derivatives.
library(survival)

read_tables <- function(file) lapply(jsonlite::fromJSON(gzfile(file)), as.data.frame)
tables <- c(read_tables("trial.json.gz"), read_tables("papers.json.gz"), list(rotterdam = read.csv("rotterdam.csv.gz")))
# Without a column of sites, rows are dealt out in turn.
tables <- lapply(tables, function(d) {
  if (is.null(d$site)) d$site <- (seq_len(nrow(d)) - 1) %% 3
  transform(d, row = seq_len(nrow(d)), w = 0.5 + (seq_len(nrow(d)) - 1) %% 4)
})
lung <- transform(tables$lung, died = status - 1)
veteran <- tables$veteran
colon <- subset(tables$colon, etype == 2)
colon$site <- (seq_len(nrow(colon)) - 1) %% 3
colon$rx <- factor(colon$rx, c("Lev", "Lev+5FU", "Obs"))
precise <- coxph.control(eps = 1e-11, toler.chol = 1e-13)

# The later groups against the first: each one's difference, and then its ratio with the error of the logarithm.
compare <- function(values, covariance) {
  contrast <- function(k) {
    pair <- covariance[c(1, k), c(1, k)]
    error <- function(gradient) sqrt(drop(gradient %*% pair %*% gradient))
    rbind(c(values[k] - values[1], error(c(-1, 1))), c(values[k] / values[1], error(c(-1, 1) / values[c(1, k)])))
  }
  contrasts <- do.call(rbind, lapply(seq_along(values)[-1], contrast))
  list(estimates = unname(values), errors = unname(sqrt(diag(covariance))), contrasts = contrasts[, 1], contrastErrors = contrasts[, 2])
}
joined <- function(parts) do.call(Map, c(list(c), parts))
set <- function(d, values) replace(d, names(values), values)

restricted <- function(formula, d, end) {
  table <- summary(survfit(formula, d), rmean = end)$table
  compare(table[, "rmean"], diag(table[, "se(rmean)"]^2))
}
# survfit() takes weights as counts in the error of a mean, so this is the jackknife by numerical derivatives.
restricted_weighted <- function(d, end) {
  groups <- sapply(split(d, d$trt), function(own) {
    area <- function(w) summary(survfit(Surv(own$time, own$status) ~ 1, weights = w, se.fit = FALSE), rmean = end)$table[["rmean"]]
    slopes <- sapply(seq_len(nrow(own)), function(i) {
      (area(replace(own$w, i, own$w[i] + 1e-4)) - area(replace(own$w, i, own$w[i] - 1e-4))) / 2e-4
    })
    c(area(own$w), sum((own$w * slopes)^2))
  })
  compare(groups[1, ], diag(groups[2, ]))
}
curve_risks <- function(fit, times) joined(lapply(times, function(time) {
  at <- summary(fit, time)
  compare(1 - at$surv, diag(at$std.err^2))
}))

standardize_glm <- function(formula, family, d, scenarios, covariance = vcov, weighted = FALSE) {
  d <- na.omit(d[c(all.vars(formula), "w")])
  if (!weighted) d$w <- 1
  fit <- suppressWarnings(glm(formula, family, d, weights = w, epsilon = 1e-14, maxit = 100))
  means <- function(beta) sapply(scenarios, function(values) {
    weighted.mean(predict(replace(fit, "coefficients", list(beta)), set(d, values), type = "response"), d$w)
  })
  slopes <- numDeriv::jacobian(means, coef(fit), method.args = list(zero.tol = 0))
  compare(means(coef(fit)), slopes %*% covariance(fit) %*% t(slopes))
}

# `group` is the stratum of each row, whose baseline comes from a model with the linear predictor as its offset.
standardize_cox <- function(terms, d, group, scenarios, times) {
  d$group <- group
  d <- na.omit(d[c(all.vars(terms), "time", "event", "group")])
  matrix_of <- function(rows) model.matrix(terms, rows)[, -1, drop = FALSE]
  x <- matrix_of(d)
  xs <- lapply(scenarios, function(values) matrix_of(do.call(rbind, list(d, set(d, values))))[-seq_len(nrow(d)), , drop = FALSE])
  fit <- coxph(Surv(time, event) ~ x + strata(group), d, control = precise)
  baselines <- function(beta) {
    d$eta <- drop(x %*% beta)
    lapply(split(d, d$group), function(own) {
      fixed <- coxph(Surv(time, event) ~ eta, own, init = 1, iter.max = 0, model = TRUE)
      fixed$var[] <- 0
      curve <- survfit(fixed, data.frame(eta = 0))
      at <- findInterval(times, curve$time) + 1
      list(hazard = c(0, curve$cumhaz)[at], variance = c(0, curve$std.err)[at]^2)
    })
  }
  hazards <- function(beta) sapply(baselines(beta), `[[`, "hazard", simplify = "array")
  risks <- function(beta, hazard) {
    hazard <- matrix(hazard, length(times))[, as.integer(factor(d$group)), drop = FALSE]
    c(t(matrix(sapply(xs, function(own) colMeans(1 - exp(-t(hazard) * exp(drop(own %*% beta))))), length(times))))
  }
  beta <- coef(fit)
  by_beta <- numDeriv::jacobian(function(b) risks(b, hazards(b)), beta, method.args = list(r = 2))
  by_hazard <- numDeriv::jacobian(function(h) risks(beta, h), c(hazards(beta)), method.args = list(r = 2, zero.tol = 0))
  covariance <- by_beta %*% vcov(fit) %*% t(by_beta) + by_hazard %*% (c(sapply(baselines(beta), `[[`, "variance")) * t(by_hazard))
  values <- risks(beta, hazards(beta))
  joined(lapply(seq_along(times), function(k) {
    own <- (k - 1) * length(scenarios) + seq_along(scenarios)
    compare(values[own], covariance[own, own])
  }))
}

# By row of `new`, and then by time.
predicted <- function(formula, d, new, times) {
  fit <- coxph(formula, d, control = precise, model = TRUE)
  at <- lapply(seq_len(nrow(new)), function(i) summary(survfit(fit, new[i, ]), times)[c("surv", "std.err")])
  c(stats::setNames(joined(at), c("estimates", "errors")), list(coefficients = unname(coef(fit)), covariance = c(vcov(fit))))
}

coefficients_of <- function(fit) list(estimates = unname(coef(fit)), errors = unname(sqrt(diag(vcov(fit)))))
fine_gray <- function(d, time, cause, levels, terms, strata = "strata(site)", weighted = FALSE) {
  d$stop <- time
  d$cause <- factor(cause, levels)
  if (!weighted) d$w <- 1
  d <- na.omit(d[unique(c("stop", "cause", "w", "row", all.vars(reformulate(c(terms, strata)))))])
  kept <- setdiff(names(d), c("stop", "cause"))
  # With strata, finegray(weights =) of survival 3.5-3 gives rows the weights of other rows, so coxph() applies them.
  rows <- finegray(reformulate(c(kept, strata), "Surv(stop, cause)"), d, etype = levels[2])
  coefficients_of(coxph(reformulate(c(terms, strata), "Surv(fgstart, fgstop, fgstatus)"), rows, weights = fgwt * w, cluster = row, control = precise))
}
mgus <- function(...) with(tables, fine_gray(mgus2, mgus2$ptime, mgus2$event, c("censor", "pcm", "death"), c("age", "sex", "mspike"), ...))
bmt <- function(...) with(tables, fine_gray(bmt, bmt$days, bmt$cause, c("censored", "relapse", "death"), c("disease", "age", "fab"), ...))
pbc <- function(...) with(tables, fine_gray(pbc, pbc$time, pbc$status, c(0, 2, 1), c("age", "log(bili)", "protime"), ...))

pieces <- survSplit(Surv(time, status) ~ ., veteran, cut = c(90, 180), episode = "period")
pieces$karnos <- pieces$karno * outer(pieces$period, 1:3, "==")
split_veteran <- function(fit) {
  changes <- rbind(c(0, -1, 1, 0, 0), c(0, 0, -1, 1, 0))
  change <- changes %*% coef(fit)
  c(coefficients_of(fit), list(test = drop(t(change) %*% solve(changes %*% vcov(fit) %*% t(changes), change))))
}
halves <- survSplit(Surv(time, status) ~ ., colon, cut = 730, episode = "period")
halves$arms <- with(halves, cbind(outer(period, 1:2, "==") * (rx == "Lev+5FU"), outer(period, 1:2, "==") * (rx == "Obs")))

arms <- lapply(levels(colon$rx), function(level) list(rx = factor(level, levels(colon$rx))))
sexes <- list(list(sex = 1), list(sex = 2))
results <- list(
  restrictedLung = restricted(Surv(time, died) ~ sex, lung, 730),
  restrictedColon = restricted(Surv(time, status) ~ rx, colon, 1825.5),
  restrictedBeyondZero = restricted(Surv(time, status) ~ trt, veteran, 900),
  restrictedWeighted = restricted_weighted(veteran, 365),
  curveRisks = curve_risks(survfit(Surv(time, died) ~ sex, lung), c(180, 365)),
  curveRisksWeighted = curve_risks(survfit(Surv(time, status) ~ trt, veteran, weights = w, robust = TRUE), c(30, 180)),

  logistic = standardize_glm(status ~ rx * age + nodes + factor(differ), binomial, colon, arms),
  logisticWeighted = standardize_glm(status ~ rx + age, binomial, colon, arms, sandwich::sandwich, weighted = TRUE),
  poisson = standardize_glm(nodes ~ sex + log(age), poisson, colon, list(list(), list(age = 40), list(age = 70, sex = 1))),
  gamma = standardize_glm(time ~ sex + age, Gamma("log"), lung, sexes),
  linear = standardize_glm(wt.loss ~ sex * age, gaussian, lung, sexes),

  coxLung = standardize_cox(~ sex * age + wt.loss, transform(lung, event = died), lung$site, sexes, c(180, 365, 540)),
  coxTied = with(tables, standardize_cox(
    ~ age + mspike, transform(mgus2, time = futime, event = death), paste(mgus2$site, mgus2$sex), list(list(age = 60), list(age = 80)), c(12, 60)
  )),
  coxCommonLung = standardize_cox(~ sex + age, transform(lung, event = died), 1, sexes, c(180, 365, 540)),
  coxCommonColon = standardize_cox(~ rx + nodes, transform(colon, event = status), colon$sex, arms, c(365, 1825)),

  survivalLung = predicted(Surv(time, died) ~ age + sex, lung, data.frame(age = c(50, 75), sex = 2:1), c(180, 365, 540)),
  survivalColon = predicted(Surv(time, status) ~ age + nodes + strata(sex), colon, data.frame(age = c(50, 75), nodes = c(1, 8), sex = 0:1), c(365, 1825)),
  survivalRotterdam = predicted(Surv(dtime, death) ~ age + nodes, tables$rotterdam, data.frame(age = c(50, 75), nodes = c(0, 8)), c(365, 1825, 3650)),
  survivalTied = predicted(Surv(futime, death) ~ age + mspike, tables$mgus2, data.frame(age = c(60, 80), mspike = 1:2), c(12, 60, 120)),

  fineGrayMgus = mgus(), fineGrayBmt = bmt(), fineGrayPbc = pbc(),
  fineGrayStrata = pbc("strata(site, sex)", weighted = TRUE),
  fineGrayHorizon = with(tables, fine_gray(
    mgus2, pmin(mgus2$ptime, 120), ifelse(mgus2$ptime > 120, "censor", mgus2$event), c("censor", "pcm", "death"), c("age", "sex", "mspike")
  )),
  pooledMgus = mgus(NULL), pooledBmt = bmt(NULL), pooledPbc = pbc(NULL),
  pooledStrata = pbc("strata(sex)", weighted = TRUE),
  pooledHorizon = with(tables, fine_gray(
    mgus2, pmin(mgus2$ptime, 120), ifelse(mgus2$ptime > 120, "censor", mgus2$event), c("censor", "pcm", "death"), c("age", "sex", "mspike"), NULL
  )),

  splitVeteran = split_veteran(coxph(Surv(tstart, time, status) ~ trt + karnos + prior + strata(site), pieces, control = precise)),
  splitWeighted = split_veteran(coxph(Surv(tstart, time, status) ~ trt + karnos + prior + strata(site, celltype), pieces, weights = w, cluster = row, control = precise)),
  splitLate = split_veteran(coxph(Surv(pmax(tstart, diagtime), time, status) ~ trt + karnos + prior + strata(site), subset(pieces, diagtime < time), control = precise)),
  splitCommon = split_veteran(coxph(Surv(tstart, time, status) ~ trt + karnos + prior, pieces, control = precise)),
  splitFactor = coefficients_of(coxph(Surv(tstart, time, status) ~ arms + nodes + strata(site), halves, control = precise))
)
lines <- sprintf('"%s": %s', names(results), sapply(results, jsonlite::toJSON, digits = I(10)))
writeLines(c("{", paste(lines, collapse = ",\n"), "}"), "risks.json")
