# Writes dispersion.json: generated counts, and Pearson's statistic of each model by glm() and lme4.
# Run it in this folder: Rscript dispersion.R
set.seed(5)
n <- 240
d <- data.frame(site = rep(0:2, each = n / 3), id = rep(seq_len(n / 4), each = 4), arm = rbinom(n, 1, 0.5))
d$age <- round(rnorm(n, 60, 10))
d$years <- round(runif(n, 0.5, 3), 1)
d$w <- sample(c(0.5, 1, 1.5, 2), n, TRUE)
d$trials <- sample(c(10, 20, 25), n, TRUE)
mu <- d$years * exp(1 + 0.3 * d$arm + 0.4 * d$site + rnorm(n / 4, 0, 0.3)[d$id])
d$days <- rnbinom(n, size = 2, mu = mu)
d$calm <- rpois(n, exp(1 + 0.3 * d$arm))
d$share <- rbinom(n, d$trials, rbeta(n, 2 + d$arm, 3)) / d$trials

pearson <- function(fit) list(statistic = sum(residuals(fit, "pearson")^2), degreesOfFreedom = df.residual(fit))
tight <- glm.control(1e-13, 100)
counts <- function(formula, data = d) pearson(glm(formula, poisson, data, control = tight))
mixed <- function(formula) pearson(lme4::glmer(formula, d, poisson, nAGQ = 25))
fits <- list(
  plain = counts(days ~ arm + age),
  calm = counts(calm ~ arm + age),
  offset = counts(days ~ arm + offset(log(years))),
  weights = pearson(glm(days ~ arm, poisson, d, weights = w, control = tight)),
  strata = counts(days ~ arm + factor(site)),
  clusterStrata = counts(days ~ arm + factor(id)),
  grouped = pearson(glm(share ~ arm, binomial, d, weights = trials, control = tight)),
  bySite = mixed(days ~ arm + (1 | site)),
  byPerson = mixed(days ~ arm + (1 | id))
)
sites <- lapply(0:2, function(at) counts(days ~ arm, d[d$site == at, ]))
writeLines(jsonlite::toJSON(list(table = as.list(d), fits = fits, sites = sites), auto_unbox = TRUE, digits = 12), "dispersion.json")
