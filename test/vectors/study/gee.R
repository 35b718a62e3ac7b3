# Writes gee.json.gz: fits with an exchangeable working correlation by geepack::geeglm. Run it in this folder.
library(splines)
set.seed(95)
sizes <- c(sample(1:40, 44, TRUE), 150)
h <- rep(seq_along(sizes), sizes)
rows <- length(h)
effect <- rnorm(length(sizes))[h]
# x is confounded with the clusters' effects, so the working correlation moves its coefficient.
made <- data.frame(h, site = h %% 12, x = round(rnorm(rows) + effect / 2, 2), years = sample(1:9, rows, TRUE), arm = c("a", "b")[1 + h %% 2])
made$y <- round(1e4 + made$x + 6 * effect + rnorm(rows), 2)
made$count <- rpois(rows, made$years * exp(0.3 * made$x + 0.4 * effect))
made$event <- rbinom(rows, 1, plogis(made$x + effect - 1))
made$x[sample(rows, 30)] <- NA
made <- made[sample(rows), ]
pairs <- data.frame(id = rep(1:100, each = 2), x = round(rnorm(200), 2))
pairs$y <- round(pairs$x + c(1, -1) * rnorm(100)[pairs$id] + rnorm(200), 2)
tables <- list(made = made, pairs = pairs, visits = read.csv("cohort.csv.gz"))

fit_in_r <- function(table, formula, family, cluster) {
  d <- na.omit(tables[[table]][c(all.vars(formula), cluster)])
  d <- d[order(d[[cluster]]), ]
  d$group <- d[[cluster]]
  control <- geepack::geese.control(epsilon = 1e-10, maxit = 200)
  fit <- geepack::geeglm(formula, family, d, id = group, corstr = "exchangeable", control = control)
  stopifnot(fit$geese$error == 0)
  list(
    names = I(names(coef(fit))), estimates = I(unname(coef(fit))), covariance = unname(vcov(fit)), records = nrow(d),
    correlation = unname(fit$geese$alpha), scale = unname(fit$geese$gamma)
  )
}

fits <- list(
  linear = fit_in_r("visits", log(bili) ~ I(day / 365) + age + sex, gaussian, "id"),
  logistic = fit_in_r("visits", I(as.numeric(stage == 4)) ~ ns(age, knots = 50, Boundary.knots = c(35, 70)) + log(bili), binomial, "id"),
  negative = fit_in_r("pairs", y ~ x, gaussian, "id"),
  strong = fit_in_r("made", y ~ x + arm, gaussian, "h"),
  rates = fit_in_r("made", count ~ x + arm + offset(log(years)), poisson, "h"),
  events = fit_in_r("made", event ~ 0 + arm + x, binomial, "h"),
  sites = fit_in_r("made", count ~ x, poisson, "site")
)
output <- gzfile("gee.json.gz", "w")
writeLines(jsonlite::toJSON(list(made = `rownames<-`(made, NULL), pairs = pairs, fits = fits), auto_unbox = TRUE, digits = I(11), na = "null"), output)
close(output)
