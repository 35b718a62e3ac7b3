# Writes two models' random predictions, and their differences by pROC, survival and base R.
library(pROC)
library(survival)

set.seed(1)
rows <- 240
truth <- rnorm(rows)
scores <- list(round(truth + 0.5 * rnorm(rows), 1), round(truth + rnorm(rows), 1))

difference <- function(model, other, error) list(model = model, other = other, standardError = error)

paired_loss <- function(losses) {
  test <- t.test(losses[[2]], losses[[1]], paired = TRUE)
  c(difference(mean(losses[[1]]), mean(losses[[2]]), test$stderr), list(interval = test$conf.int))
}

paired_auc <- function(labels, outputs) {
  curves <- lapply(outputs, function(output) roc(labels, output, levels = 0:1, direction = "<"))
  test <- roc.test(curves[[1]], curves[[2]], method = "delong", paired = TRUE)
  areas <- unname(test$estimate)
  difference(areas[1], areas[2], (areas[1] - areas[2]) / unname(test$statistic))
}

jackknife <- function(measure) {
  gains <- sapply(seq_len(rows), function(row) measure(1, -row) - measure(2, -row))
  difference(measure(1, TRUE), measure(2, TRUE), sqrt((rows - 1) * mean((gains - mean(gains))^2)))
}

labels <- rbinom(rows, 1, plogis(1.5 * truth - 1))
risks <- lapply(scores, function(score) round(plogis(score - 1), 3))
without_interval <- function(figures) figures[names(figures) != "interval"]
classification <- list(
  outcomes = labels,
  outputs = risks,
  expected = list(
    auc = paired_auc(labels, risks),
    brier = without_interval(paired_loss(lapply(risks, function(risk) (labels - risk)^2))),
    logLoss = without_interval(paired_loss(lapply(risks, function(risk) -dbinom(labels, 1, risk, log = TRUE))))
  )
)

values <- round(truth + 0.5 * rnorm(rows), 2)
errors <- lapply(scores, function(score) values - score)
regression <- list(
  outcomes = values,
  outputs = scores,
  expected = list(
    r2 = jackknife(function(i, kept) 1 - sum(errors[[i]][kept]^2) / sum((values[kept] - mean(values[kept]))^2)),
    meanAbsoluteError = paired_loss(lapply(errors, abs)),
    rootMeanSquaredError = jackknife(function(i, kept) sqrt(mean(errors[[i]][kept]^2)))
  )
)

# No row is censored before the horizon, so its weights are 1, and pROC gives its AUC.
horizon <- 10
failures <- ceiling(rexp(rows, exp(truth) / 20))
ends <- sample(11:40, rows, replace = TRUE)
times <- pmin(failures, ends)
events <- as.integer(failures <= ends)
fits <- lapply(scores, function(score) coxph(Surv(times, events) ~ score))
ranked <- concordance(fits[[1]], fits[[2]])
cases <- as.integer(times <= horizon)
survival <- list(
  outcomes = events,
  times = times,
  horizon = horizon,
  scores = scores,
  outputs = risks,
  expected = list(concordance = difference(
    unname(coef(ranked)[1]), unname(coef(ranked)[2]), sqrt(drop(c(1, -1) %*% vcov(ranked) %*% c(1, -1)))
  )),
  atHorizon = list(
    auc = paired_auc(cases, risks),
    brier = without_interval(paired_loss(lapply(risks, function(risk) (cases - risk)^2)))
  )
)

all <- list(classification = classification, regression = regression, survival = survival)
cat(jsonlite::toJSON(all, auto_unbox = TRUE, digits = 13), "\n", sep = "")
