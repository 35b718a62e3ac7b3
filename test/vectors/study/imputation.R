# Writes imputation.json and imputation-pbc.csv.gz: fits of survival's pbc table after mice, and one pooling.
suppressMessages({ library(survival); library(mice); library(jsonlite) })

d <- with(pbc, data.frame(time, died = as.integer(status == 2), age = round(age, 1), bili, albumin, chol, copper,
  hepato, stage, band = cut(trig, c(0, 90, 140, Inf), c("low", "middle", "high"))))
write.csv(d, gzfile("imputation-pbc.csv.gz"), row.names = FALSE, quote = FALSE, na = "")
d$hepato <- factor(d$hepato)
d$hazard <- nelsonaalen(d, time, died)

imputed <- function(columns, m) mice(d[columns], m = m, seed = 1, printFlag = FALSE)
table_of <- function(fits) with(summary(pool(fits)), list(estimates = estimate, errors = std.error))
completed <- function(imputation, fit) lapply(complete(imputation, "all"), function(one) fit(cbind(one, time = d$time)))

# The imputation has the columns on the scale of the model's terms, as Althing's does.
d$log_bili <- log(d$bili)
d$log_copper <- log(d$copper)
cox <- completed(imputed(c("died", "hazard", "age", "log_bili", "log_copper", "chol", "hepato"), 200),
  function(one) coxph(Surv(time, died) ~ age + log_bili + log_copper + chol + hepato + strata(seq_along(time) %% 3), one))
logistic <- completed(imputed(c("died", "age", "copper", "band", "bili"), 200),
  function(one) glm(died ~ age + copper + band, binomial, one))
linear <- completed(imputed(c("albumin", "age", "chol", "hepato"), 200),
  function(one) lm(albumin ~ age + chol + hepato, one))

few <- linear[1:5]
pooled <- pool(few)
write_json(list(cox = table_of(cox), logistic = table_of(logistic), linear = table_of(linear), pooling = list(
  estimates = unname(lapply(few, function(fit) unname(coef(fit)))),
  covariances = unname(lapply(few, function(fit) unname(vcov(fit)))),
  completeDegrees = df.residual(few[[1]]),
  expected = with(summary(pooled, type = "all"), data.frame(estimate, standardError = std.error,
    degreesOfFreedom = df, pValue = p.value, missingInformation = fmi))
)), "imputation.json", digits = NA, auto_unbox = TRUE)
