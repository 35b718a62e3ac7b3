# Usage: Rscript pooled.R FILE FORMULA...
# Prints, for each formula, the seconds that reading the file and fitting take, and the first coefficient.
library(survival)

arguments <- commandArgs(trailingOnly = TRUE)
for (formula in arguments[-1]) {
  seconds <- system.time({
    rows <- read.csv(arguments[1])
    fit <- if (startsWith(formula, "Surv")) {
      coxph(as.formula(paste(formula, "+ strata(hospital)")), rows)
    } else {
      glm(as.formula(formula), binomial, rows)
    }
  })[["elapsed"]]
  cat(sprintf("%.4f %.12g\n", seconds, coef(fit)[1]))
}
