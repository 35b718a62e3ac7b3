# From scripts/rModelAnswers.ts.
job <- answer_of(readLines(test_path("counts.json.gz"), warn = FALSE))
study <- suppressWarnings(study_of(job))
g <- read.csv(test_path("../../../../test/vectors/study/gbsg2.csv.gz"), stringsAsFactors = TRUE)

expect_row <- function(result, group, measure, test, columns = c("estimate", "conf.low", "conf.high", "p.value")) {
  rows <- as.data.frame(result)
  found <- unlist(rows[rows$group %in% group & rows$measure == measure, columns])
  expect_equal(unname(found), unname(c(test$estimate, test$conf.int, test$p.value))[seq_along(columns)])
}

test_that("the analyses have the keys of a job file", {
  rates <- event_rates_analysis(cens ~ tgrade, ~ time / 365.25, per = 100, name = "rates")
  expect_mapequal(rates, unclass(job$spec$analyses[[1]]))
  expect_mapequal(two_by_two_analysis(cens ~ horTh + survival::strata(tgrade), name = "table"), unclass(job$spec$analyses[[2]]))
  expect_error(event_rates_analysis(cens ~ tgrade, g$time), "`person_time` must be a column", class = "job.invalid")
  expect_error(event_rates_analysis(cens ~ tgrade), "`person_time` must be a column", class = "job.invalid")
})

test_that("rates equal poisson.test()", {
  events <- tapply(g$cens, g$tgrade, sum)
  time <- tapply(g$time, g$tgrade, sum) / 36525
  interval <- c("estimate", "conf.low", "conf.high")
  expect_row(study$rates, NA, "rate", poisson.test(sum(events), sum(time)), interval)
  expect_row(study$rates, "II", "rate", poisson.test(events[2], time[2]), interval)
  expect_row(study$rates, "III", "rate ratio", poisson.test(events[c(3, 1)], time[c(3, 1)]))
  expect_output(print(study$rates), "Rate per 100")
})

test_that("a stratified table equals mantelhaen.test()", {
  expect_row(study$table, "yes", "Mantel-Haenszel odds ratio", mantelhaen.test(g$horTh, g$cens, g$tgrade))
  expect_row(study$table, "no", "risk", list(estimate = mean(g$cens[g$horTh == "no"])), "estimate")
  expect_row(study$table, "yes", "odds ratio", chisq.test(g$horTh, g$cens), "p.value")
})

test_that("a binned rank test has the likely range of wilcox.test()", {
  row <- as.data.frame(study$skewed)[1, ]
  expect_identical(findInterval(wilcox.test(progrec ~ horTh, g)$p.value, c(row$likely.p.low, row$likely.p.high)), 1L)
})
