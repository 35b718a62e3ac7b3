mixed_fit <- function(fields) {
  json <- paste0('{"family": "gaussian", "dispersion": 4, ', fields, "}")
  structure(list(coefficients = c(x = 2), answer = jsonlite::parse_json(json)), class = "althing_fit")
}

slopes <- function(effects = "") {
  mixed_fit(paste0('"varianceComponents": {"method": "reml", "isSingular": true, "components": [
    {"group": "id", "cluster": "person", "clusters": 90, "terms": ["(Intercept)", "x"], "standardDeviations": [3, 2], "correlations": [[1, -0.5], [-0.5, 1]]},
    {"group": "site", "cluster": "site", "clusters": 2, "terms": ["(Intercept)", "x"], "standardDeviations": [0, 0], "correlations": [[1, null], [null, 1]]}
  ]}', effects))
}

intercepts <- function(effects = "") {
  mixed_fit(paste0('"formula": "y ~ x + (1 | ward)", "randomIntercepts":
    {"cluster": "column", "column": "ward", "clusters": 12, "method": "ml", "standardDeviation": 3}', effects))
}

test_that("nAGQ chooses how the likelihood is integrated", {
  analysis <- glm_analysis(y ~ x + (1 | site), binomial, nAGQ = 1)
  expect_identical(analysis$integration, "laplace")
  expect_identical(change_analysis(analysis, list(nAGQ = 25))$integration, "quadrature")
  expect_null(change_analysis(analysis, list(nAGQ = NULL))$integration)
  expect_error(glm_analysis(y ~ x + (1 | site), binomial, nAGQ = 0), "must be 1", class = "job.invalid")
})

test_that("VarCorr has the form of lme4's", {
  skip_if_not_installed("nlme")
  variances <- nlme::VarCorr(slopes())
  expect_equal(c(variances$id), c(9, -3, -3, 4))
  expect_equal(attr(variances$id, "stddev"), c(`(Intercept)` = 3, x = 2))
  rows <- as.data.frame(variances)
  expect_equal(rows$grp, rep(c("id", "site", "Residual"), c(3, 3, 1)))
  expect_equal(rows$vcov, c(9, 4, -3, 0, 0, 0, 4))
  expect_equal(rows$sdcor, c(3, 2, -0.5, 0, 0, NaN, 2))
  expect_output(print(variances), "id +\\(Intercept\\) +3.*x +2 +-0.500.*Residual +2")
  expect_equal(c(nlme::VarCorr(intercepts())$ward), 9)
  expect_equal(nlme::fixef(slopes()), c(x = 2))
  expect_equal(vapply(list(slopes(), intercepts(), mixed_fit('"records": 50')), function(fit) count_variances(fit$answer), 0), c(6, 1, 0))
})

test_that("ranef gives the reported effects, and says why there are no others", {
  skip_if_not_installed("nlme")
  fit <- slopes(', "clusterEffects": [{"group": "site", "terms": ["(Intercept)", "x"], "clusters": [
    {"site": "Cork", "labels": [], "estimates": [1, 2]}, {"site": "Bergen", "labels": [], "estimates": [-1, -2]}]}]')
  expect_warning(effects <- nlme::ranef(fit), "of id. They describe individual people")
  expect_equal(as.matrix(effects$site), rbind(Bergen = c(`(Intercept)` = -1, x = -2), Cork = c(1, 2)))

  wards <- intercepts(', "clusterEffects": [{"group": "ward", "terms": ["(Intercept)"], "clusters": [
    {"site": "Cork", "labels": ["a"], "estimates": [1]}, {"site": "Bergen", "labels": ["a"], "estimates": [-1]}]}]')
  expect_equal(rownames(nlme::ranef(wards)$ward), c("Bergen:a", "Cork:a"))

  expect_error(nlme::ranef(intercepts()), "cluster_effects = TRUE", class = "study.no_cluster_effects")
  expect_error(nlme::ranef(slopes()), "of site. They name the organizations.*update\\(fit, cluster_effects = TRUE\\)")
  withheld <- intercepts(', "clusterEffects": [{"group": "ward", "terms": ["(Intercept)"], "withheld": "Some cluster is small."}]')
  expect_error(nlme::ranef(withheld), "Some cluster is small")
  expect_error(nlme::ranef(mixed_fit('"records": 50')), "needs a fit with a random term")
})
