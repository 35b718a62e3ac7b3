# Writes comparisons.json: crude effects, counts and subgroups of the Rotterdam table, by glm() and survival::coxph().
# Run it in this folder.
library(survival)
d <- read.csv("rotterdam.csv.gz")
d$site <- (seq_len(nrow(d)) - 1) %% 3
d$size <- factor(d$size, c("20-50", "<=20", ">50"))
d$nodes[d$pid %% 7 == 0] <- NA
d$chemo[d$pid %% 13 == 0] <- NA
d <- d[!is.na(d$nodes), ]
d$person <- d$pid %/% 2

# fit: a function of the right side. by: the expressions of the subgroups. Each subgroup is made the reference in turn.
compare <- function(fit, terms, effect, by, events) {
  own <- function(model, term) {
    at <- startsWith(names(coef(model)), term) & !grepl(":", names(coef(model)))
    unname(cbind(coef(model), sqrt(diag(vcov(model))))[at, , drop = FALSE])
  }
  subgroups <- lapply(by, function(text) {
    groups <- factor(eval(str2lang(text), d))
    right <- c(setdiff(terms, text), paste(effect, "* g"))
    models <- lapply(levels(groups), function(level) fit(right, transform(d, g = relevel(groups, level))))
    at <- grep(":", names(coef(models[[1]])))
    b <- coef(models[[1]])[at]
    list(
      effects = do.call(rbind, lapply(models, own, effect)), wald = drop(b %*% solve(vcov(models[[1]])[at, at], b)),
      records = as.vector(table(groups)), events = as.vector(tapply(events, groups, sum))
    )
  })
  list(crude = do.call(rbind, lapply(terms, function(term) own(fit(term, d), term))), subgroups = subgroups)
}

terms <- c("hormon", "size", "age", "nodes")
by <- c("size", "chemo", "I(age >= 60)")
fit_glm <- function(outcome, family, more = NULL) {
  function(right, data) glm(reformulate(c(right, more), outcome), family, data, epsilon = 1e-14)
}
fit_cox <- function(right, data) {
  coxph(reformulate(c(right, "strata(site)"), "Surv(pmin(dtime, 3000), death * (dtime <= 3000))"), data, eps = 1e-11, toler.chol = 1e-12)
}
fit_persons <- function(right, data) coxph(reformulate(c(right, "strata(person %% 3)"), "Surv(dtime, death)"), data, cluster = person)
jsonlite::write_json(digits = 10, auto_unbox = TRUE, path = "comparisons.json", list(
  odds = compare(fit_glm("death", binomial), terms, "hormon", by, d$death),
  rates = compare(fit_glm("death", poisson, "offset(log(dtime))"), terms, "size", c("hormon", "chemo"), d$death),
  hazards = compare(fit_cox, terms, "hormon", by, d$death * (d$dtime <= 3000)),
  persons = compare(fit_persons, terms, "age", "chemo", d$death)
))
