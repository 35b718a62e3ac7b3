# Writes pooled.json, the results of job.yaml on the pooled table: Rscript pooled.R, in this folder.
# Each quantity has its value and, if it estimates something, a standard error. comparison.ts uses the same names.
library(survival)

d <- with(read.csv("../../../test/vectors/study/gbsg2.csv.gz"), data.frame(
  arm = factor(horTh, c("no", "yes"), c("control", "tamoxifen")), age = age,
  menopause = factor(menostat, c("Pre", "Post"), c("pre", "post")), grade = factor(tgrade), days = time, recurred = cens,
  # The same split as in hospitals.ts.
  hospital = c(0, 0, 0, 0, 1, 1, 1, 2, 2, 3)[(seq_along(age) - 1) %% 10 + 1]
))
d <- subset(d, age >= 18)

number <- function(x) ifelse(is.na(x), "null", sprintf("%.15g", x))
entry <- function(name, value, error = NA) sprintf('"%s": [%s, %s]', name, number(value), number(error))
test_entries <- function(name, statistic, p) entry(paste(name, c("statistic", "p")), c(statistic, p))

groups <- c(list(all = d), split(d, d$arm))
age_entries <- function(group) {
  x <- groups[[group]]$age
  c(entry(paste("age mean,", group), mean(x), sd(x) / sqrt(length(x))),
    entry(paste0("age ", c("SD", "Q1", "median", "Q3"), ", ", group), c(sd(x), quantile(x, 1:3 / 4))))
}
level_entries <- function(column) {
  counts <- lapply(groups, function(g) table(g[[column]]))
  shares <- lapply(counts[-1], function(n) as.vector(prop.table(n))[-1])
  spread <- function(p) diag(p, length(p)) - p %o% p
  gap <- shares[[1]] - shares[[2]]
  test <- chisq.test(d[[column]], d$arm)
  c(unlist(lapply(names(groups), function(g) entry(paste0(column, " ", names(counts[[g]]), ", ", g), counts[[g]]))),
    entry(paste(column, "SMD"), sqrt(gap %*% solve((spread(shares[[1]]) + spread(shares[[2]])) / 2, gap))),
    test_entries(column, test$statistic, test$p.value))
}
welch <- t.test(age ~ arm, d)
table_one <- c(
  entry("records", nrow(d)), unlist(lapply(names(groups), age_entries)),
  entry("age SMD", abs(diff(welch$estimate)) / sqrt(mean(tapply(d$age, d$arm, var)))),
  test_entries("age", welch$statistic, welch$p.value), level_entries("menopause"), level_entries("grade")
)

fit_entries <- function(fit) {
  errors <- sqrt(diag(vcov(fit)))
  values <- rbind(coef(fit), errors, t(confint.default(fit)))
  c(entry("records", nrow(d)), unlist(lapply(names(errors), function(term) c(
    entry(paste(term, c("estimate", "SE", "lower", "upper")), values[, term], errors[term]),
    entry(paste(term, "p"), 2 * pnorm(-abs(coef(fit)[term] / errors[term])))
  ))))
}
logistic <- glm(recurred ~ age + menopause + grade, binomial, d, control = list(epsilon = 1e-14))
# glm() takes its covariance from the weights before the last step.
logistic <- update(logistic, start = coef(logistic))
hazards <- coxph(Surv(days, recurred) ~ arm + age + grade + strata(hospital), d,
  control = coxph.control(eps = 1e-13, toler.chol = 1e-14))

curve_entries <- function(group) {
  fit <- survfit(Surv(days, recurred) ~ 1, groups[[group]])
  at <- summary(fit)
  name <- function(what) paste0(what, ", ", group, ", day ", at$time)
  c(entry(paste0(c("events", "median", "median lower", "median upper"), ", ", group),
      summary(fit)$table[c("events", "median", "0.95LCL", "0.95UCL")]),
    rbind(entry(name("at risk"), at$n.risk), entry(name("survival"), at$surv, at$std.err),
      entry(name("lower"), at$lower, at$std.err), entry(name("upper"), at$upper, at$std.err)))
}
log_rank <- survdiff(Surv(days, recurred) ~ arm, d)$chisq

analyses <- list(
  table_one = table_one,
  glm = c(fit_entries(logistic), entry(c("deviance", "AIC"), c(deviance(logistic), AIC(logistic)))),
  kaplan_meier = c(entry("records", nrow(d)), test_entries("log-rank", log_rank, pchisq(log_rank, 1, lower.tail = FALSE)),
    unlist(lapply(levels(d$arm), curve_entries))),
  cox = c(fit_entries(hazards),
    entry(c("events", "log likelihood"), c(hazards$nevent, hazards$loglik[2])),
    entry("concordance", hazards$concordance["concordance"], hazards$concordance["std"]))
)
objects <- sprintf('\t"%s": {\n\t\t%s\n\t}', names(analyses), sapply(analyses, paste, collapse = ",\n\t\t"))
writeLines(c("{", paste(objects, collapse = ",\n"), "}"), "pooled.json")
