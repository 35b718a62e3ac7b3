# Terms of a model's likelihood.

# With the log link, variances overflow soon beyond this linear predictor.
MAX_LOG_MEAN <- 100

has_fixed_dispersion <- function(model) model$family$family %in% c("binomial", "poisson")

predictors_of <- function(design, coefficients) drop(design$x %*% coefficients) + design$offset

# The working weight of a record with this linear predictor and an average prior weight.
weight_at <- function(model, predictor) {
  family <- model$family
  if (family$link == "log") predictor <- clamp(predictor, -MAX_LOG_MEAN, MAX_LOG_MEAN)
  model$mean_weight * family$mu.eta(predictor)^2 / family$variance(family$linkinv(predictor))
}

# Each record's own linear predictor, from its response alone: the start that glm() takes.
starting_predictors <- function(model, response) {
  means <- switch(model$family$family,
    gaussian = response, binomial = (response + 0.5) / 2, poisson = pmax(response, 0) + 0.1,
    Gamma = pmax(response, 1e-12 * model$response_bounds[2])
  )
  model$family$linkfun(means)
}

# A value for each record whose mean gives a start for the intercept: on the scale of the link, except for binomial models.
level_of <- function(model, design) {
  if (model$family$family == "binomial") design$response else starting_predictors(model, design$response) - design$offset
}

clamp <- function(values, min, max) pmin(pmax(values, min), max)
