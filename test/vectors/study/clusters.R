# Writes clusters.json: models of three multi-center tables in test/journeys/tables, by lme4, sandwich and survival.
library(survival)

read <- function(name, center) {
  table <- read.csv(sprintf("../../journeys/tables/%s.csv.gz", name))
  table <- table[!is.na(table[[center]]), ]
  # The centers are dealt to three nodes in the order of their first rows.
  table$h <- match(table[[center]], unique(table[[center]])) - 1
  table$node <- table$h %% 3
  table
}
tables <- list(medpar = read("medpar", "provnum"), cancer = read("cancer", "inst"), cgd = read("cgd", "center"))

case <- function(table, spec, estimates, covariance, ...) {
  kept <- !startsWith(names(estimates), "factor(h)") & !startsWith(names(estimates), "factor(node)")
  list(table = table, spec = spec, estimates = I(unname(estimates[kept])), errors = I(unname(sqrt(diag(covariance))[kept])), ...)
}

random <- function(table, formula, family) {
  data <- tables[[table]]
  fit <- if (family == "gaussian") {
    lme4::lmer(formula, data, control = lme4::lmerControl("bobyqa", optCtrl = list(rhoend = 1e-10)))
  } else {
    lme4::glmer(formula, data, family, nAGQ = 25, control = lme4::glmerControl("bobyqa", tolPwrss = 1e-12))
  }
  spec <- list(kind = "glm", family = family, formula = formula)
  case(table, spec, lme4::fixef(fit), as.matrix(vcov(fit)), deviation = sqrt(lme4::VarCorr(fit)$h[1]))
}

fixed <- function(table, formula, family) {
  data <- tables[[table]]
  own <- sub("site()", "node", formula, fixed = TRUE)
  plain <- sub("~ (.*) \\+ strata(\\(\\w+\\))", "~ 0 + factor\\2 + \\1", sub(" \\+ cluster.*", "", own))
  fit <- suppressWarnings(glm(as.formula(plain), family, data, epsilon = 1e-13, maxit = 100))
  covariance <- vcov(fit)
  if (grepl("cluster", own)) {
    covariance <- sandwich::vcovCL(fit, data[names(fit$y), sub(".*cluster\\((\\w+).*", "\\1", own)], type = "HC0")
  }
  case(table, list(kind = "glm", family = family, formula = formula), coef(fit), covariance)
}

cox <- function(table, formula, more = "") {
  fit <- coxph(as.formula(paste(formula, "+ strata(node)", more)), tables[[table]], eps = 1e-11)
  clusters <- length(unique(tables[[table]]$h))
  factor <- if (grepl("cluster", formula)) clusters / (clusters - 1) else 1
  case(table, list(kind = "cox", formula = formula), coef(fit), factor * vcov(fit))
}

outcomes <- c(gaussian = "log(los)", binomial = "died", poisson = "los")
each_family <- function(fit, term) {
  unname(Map(fit, "medpar", paste(outcomes, "~ hmo + white + age80 +", term), names(outcomes)))
}
cases <- c(
  each_family(random, "(1 | h)"), each_family(fixed, "cluster(h)"), each_family(fixed, "strata(h)"),
  list(
    fixed("medpar", "died ~ hmo + age80 + strata(h) + cluster(h)", "binomial"),
    fixed("medpar", "died ~ hmo + age80 + strata(site()) + cluster(h)", "binomial"),
    fixed("medpar", "died ~ age80 + cluster(site())", "binomial"),
    random("cancer", "ph.karno ~ age + sex + (1 | h)", "gaussian"),
    cox("cancer", "Surv(time, status) ~ age + sex + ph.ecog + cluster(h)"),
    cox("cancer", "Surv(time, status) ~ age + sex + ph.ecog + strata(h)"),
    cox("cancer", "Surv(time, status) ~ age + ph.ecog + strata(h, sex) + cluster(h)"),
    fixed("cgd", "status ~ treat + age + offset(log(tstop - tstart)) + cluster(h)", "poisson"),
    cox("cgd", "Surv(tstart, tstop, status) ~ treat + age + cluster(h)"),
    cox("cgd", "Surv(tstart, tstop, status) ~ treat + age + strata(h)", "+ cluster(id)")
  )
)
writeLines(jsonlite::toJSON(cases, auto_unbox = TRUE, digits = I(12)), "clusters.json")
