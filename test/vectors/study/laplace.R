# Writes laplace.json: glmer's default approximation, on the tables of mixed.json.gz. Usage: Rscript laplace.R, in this folder.
library(lme4)
known <- jsonlite::fromJSON(gzfile("mixed.json.gz"))

fit_case <- function(case) {
  d <- as.data.frame(known$tables[[case$table]])
  if (!is.null(case$groups)) d$g <- d$g %% case$groups
  d$weight <- if (is.null(case$spec$weights)) 1 else d[[case$spec$weights]]
  control <- glmerControl("bobyqa", tolPwrss = 1e-14, optCtrl = list(rhobeg = 0.02, rhoend = 1e-10, maxfun = 1e5))
  fit <- glmer(as.formula(paste(case$spec$formula, "+ (1 | g)")), d, case$spec$family, weights = weight, control = control)
  c(case[intersect(c("table", "groups"), names(case))], list(
    spec = c(case$spec, integration = "laplace"), estimates = unname(fixef(fit)), errors = unname(sqrt(diag(as.matrix(vcov(fit))))),
    standardDeviation = sqrt(VarCorr(fit)$g[1]), dispersion = 1, logLikelihood = c(logLik(fit))
  ))
}

results <- lapply(known$random[c("cbpp", "epil with an offset", "epil in 3 groups", "toenail", "contraception in 3 groups")], fit_case)
lines <- sprintf('"%s": %s', names(results), sapply(results, jsonlite::toJSON, auto_unbox = TRUE, digits = I(12)))
writeLines(c("{", paste(lines, collapse = ",\n"), "}"), "laplace.json")
