# Writes predictions.json: Rscript predictions.R, in this folder. It needs the packages survival, lme4 and jsonlite.
# It predicts for some rows of rotterdam.csv.gz, whose rows lie at four organizations in their order.
library(survival)
library(splines)

rows <- read.csv("rotterdam.csv.gz")
rows$size <- factor(rows$size, c("<=20", "20-50", ">50"))
rows$org <- factor(findInterval(seq_len(nrow(rows)) - 1, floor(nrow(rows) * (1:3) / 4)))
rows$share <- 0.5 + rows$pid %% 4 / 2
rows$years <- ceiling(rows$dtime / 365.25)
rows$entry <- ifelse(rows$pid %% 3 == 0, floor(rows$dtime / 3), 0)
rows$ages <- cut(rows$age, c(-Inf, 45, 60, Inf), right = FALSE)
picked <- seq(7, nrow(rows), by = 250)
new <- rows[picked, ]
control <- glm.control(epsilon = 1e-13, maxit = 50)
means <- function(formula, family, ..., data = new) {
  unname(predict(eval(substitute(glm(formula, family, rows, control = control, ...))), data, type = "response"))
}

horizons <- c(365, 1825, 3650)
risks <- function(fit, times = horizons) {
  t(sapply(seq_len(nrow(new)), function(row) 1 - summary(survfit(fit, new[row, ]), times = times)$surv))
}
# The coefficients are fitted within organizations, and the baseline hazard over all rows.
pooled <- function(formula, ..., times = horizons) {
  within <- eval(substitute(coxph(update(formula, ~ . + strata(org)), rows, ...)))
  risks(eval(substitute(coxph(formula, rows, init = coef(within), iter.max = 0, model = TRUE, ...))), times)
}

first <- within(new, org <- factor(1, levels(rows$org)))
expected <- list(
  rows = picked,
  logistic = means(
    death ~ ns(age, knots = c(45, 60), Boundary.knots = c(35, 75)) * meno + relevel(size, ref = "20-50") * log1p(nodes) +
      factor(grade) + I(pgr > 20 & er >= 10) + I(size %in% c("<=20", ">50")):sqrt(er),
    binomial
  ),
  poisson = means(nodes ~ ages + size + I(age^2 / 100) + offset(log(dtime)), poisson, weights = share),
  linear = means(log(dtime) ~ 0 + size + age:meno + abs(age - 50) + I(!(chemo == 1 | hormon != 0)) + log2(pgr + 1), gaussian),
  site = means(death ~ age + org, binomial, data = first),
  mixed = unname(predict(lme4::lmer(log(dtime) ~ age + nodes + (1 | org), rows), new, re.form = NA)),
  default = pooled(Surv(dtime, death) ~ age + size + log1p(nodes)),
  strata = pooled(Surv(dtime, death) ~ age + log1p(nodes) + strata(size)),
  weighted = pooled(Surv(entry, dtime, death) ~ age + size, weights = share),
  tied = pooled(Surv(years, death) ~ age + size, times = c(1, 5, 10)),
  common = risks(coxph(Surv(dtime, death) ~ age + size + log1p(nodes), rows)),
  grid = risks(coxph(Surv(pmin(ceiling(dtime / 1825), 2) * 1825, death * (dtime <= 3650)) ~ age + size, rows), c(1825, 3650)),
  concordance = concordance(
    Surv(dtime, death) ~ predict(coxph(Surv(dtime, death) ~ age + size + log1p(nodes) + strata(org), rows)),
    rows, subset = org == 0, reverse = TRUE
  )$concordance,
  relative = unname(predict(coxph(Surv(dtime, death) ~ age + size + strata(org), rows), new, type = "risk", reference = "zero"))
)
writeLines(jsonlite::toJSON(expected, digits = 12, auto_unbox = TRUE), "predictions.json")
