# Writes cells.json: exact Poisson rates and Mantel-Haenszel analyses of the Rotterdam table and of made-up counts.
# Run it in this folder: Rscript cells.R
d <- read.csv("rotterdam.csv.gz")
d$site <- (seq_len(nrow(d)) - 1) %% 3
interval <- function(test) unname(c(test$estimate, test$conf.int))

rates <- function(events, time, group) {
  x <- tapply(events, group, sum)
  t <- tapply(time, group, sum)
  tests <- lapply(seq_along(x)[-1], function(g) poisson.test(x[c(g, 1)], t[c(g, 1)]))
  list(
    all = interval(poisson.test(sum(x), sum(t))), rates = unname(Map(function(...) interval(poisson.test(...)), x, t)),
    ratios = lapply(tests, interval), pValues = I(vapply(tests, `[[`, 0, "p.value"))
  )
}

# counts: exposure by outcome by stratum, with the exposed and the event first.
pool <- function(counts) {
  test <- mantelhaen.test(counts)
  cells <- list(ai = counts[1, 1, ], bi = counts[1, 2, ], ci = counts[2, 1, ], di = counts[2, 2, ])
  tarone <- suppressWarnings(do.call(metafor::rma.mh, cells))
  crude <- lapply(c(riskDifference = "RD", riskRatio = "RR", oddsRatio = "OR"), function(measure) {
    one <- summary(do.call(metafor::escalc, c(measure = measure, lapply(cells, sum))))
    (if (measure == "RD") identity else exp)(c(one$yi, one$ci.lb, one$ci.ub))
  })
  list(
    strata = unname(do.call(cbind, cells)), oddsRatio = interval(test), test = unname(c(test$statistic, test$p.value)),
    homogeneity = c(tarone$TA, tarone$TAp), crude = crude, crudeP = chisq.test(apply(counts, 1:2, sum))$p.value
  )
}
tabulate <- function(exposure, levels, ...) pool(table(factor(exposure, levels), factor(d$death, 1:0), interaction(...)))

pairs <- list(
  c(0, 5, 12, 7), c(12, 7, 0, 5), c(10, 1, 10, 1), c(11, 1, 10, 1), c(10, 1, 20, 2), c(1, 1000, 1, 1), c(40, 0.02, 13, 0.01),
  c(501200, 3e8, 500000, 3e8), c(25, 100, 900, 1000), c(3, 10, 4, 11)
)
made <- list(c(10, 0, 5, 15, 0, 3, 12, 9, 4, 4, 4, 4), c(10, 10, 10, 11, 20, 20, 20, 20), c(900, 2, 3, 800, 50, 1, 1, 70), c(6, 4, 9, 11, 0, 0, 12, 14, 8, 3, 5, 9))

writeLines(jsonlite::toJSON(auto_unbox = TRUE, digits = I(12), list(
  deaths = rates(d$death, d$dtime / 365.25 / 1000, relevel(factor(d$size), "20-50")),
  nodes = rates(d$nodes, d$age, d$grade),
  sites = rates(d$death, d$dtime, d$site),
  hormon = tabulate(d$hormon, 1:0, d$meno, d$nodes > 3),
  size = lapply(c("20-50", ">50"), function(level) tabulate(d$size, c(level, "<=20"), d$site)),
  pairs = lapply(pairs, function(one) {
    test <- poisson.test(one[c(1, 3)], one[c(2, 4)])
    list(given = one, rate = interval(poisson.test(one[1], one[2])), ratio = interval(test), pValue = test$p.value)
  }),
  made = lapply(made, function(counts) pool(array(counts, c(2, 2, length(counts) / 4))))
), na = "null"), "cells.json")
