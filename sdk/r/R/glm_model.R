# Points at which a formula is looked at before any record is: its bases and the scale of its columns follow from them.
PUBLIC_POINTS <- 4096
# The tolerance of glm(). That of qr() takes a variable with a large offset for a constant.
RANK_TOLERANCE <- 1e-11

# Those whose means are within their family's range at any linear predictor; training passes through all kinds of them.
LINKS <- list(
  gaussian = "identity", binomial = c("logit", "probit", "cloglog", "cauchit"), poisson = "log", Gamma = "log"
)

#' The model of a finished R trainer's job
#'
#' Describes the model that a job of version 0.5.0 or earlier trained, so that [glm_result()] can read its fit. Pass the
#' same arguments as for that job. To fit a new model, use [study_glm()].
#'
#' @param formula As for `glm`: interactions, functions of variables, `offset()`. Its variables are columns of the data.
#' @param family `gaussian()`, `binomial()` with link logit, probit, cloglog or cauchit, `poisson()`, or
#'   `Gamma(link = "log")`.
#' @param bounds The minimum and maximum of each numeric variable, by name.
#' @param levels The levels of each categorical variable, by name; the first one is the reference. The response of a
#'   binomial model has two, and is 1 for the second; without levels it has to be 0 or 1, or logical.
#' @param weights Prior weights, as a one-sided formula: `~ hours`.
#' @param contrasts As for `glm`. The default is `contr.treatment` for every variable, regardless of `options()`.
#' @param person The column with each row's person ID, as a one-sided formula: `~ patient_id`.
#' @return A model for [glm_result()].
#' @examples
#' glm_model(died ~ age * ward + log1p(lactate), binomial(),
#'   bounds = list(age = c(18, 100), lactate = c(0, 20)),
#'   levels = list(ward = c("medicine", "surgery")))
#' @export
glm_model <- function(formula, family = stats::gaussian(), bounds = list(), levels = list(), weights = NULL,
                      contrasts = NULL, person = NULL) {
  family <- checked_family(family)
  response <- response_of(formula)
  if (family$family == "binomial" && is.null(levels[[response]])) levels[[response]] <- c("0", "1")
  variables <- unique(c(all.vars(formula), all.vars(weights)))
  person <- person_column(person, variables)
  require_described(variables, bounds, levels)
  if (family$family == "binomial" && (!is.name(formula[[2]]) || length(levels[[response]]) != 2)) {
    stop("The response of a binomial model must have two levels. The model predicts the second.")
  }
  model <- list(
    formula = formula, family = family, response = response, weights = weights,
    bounds = lapply(bounds[intersect(variables, names(bounds))], as.numeric),
    levels = lapply(levels[intersect(variables, names(levels))], as.character)
  )
  model$person <- person
  public <- public_points(model)
  frame <- stats::model.frame(formula, public, na.action = stats::na.pass)
  model$terms <- stats::terms(frame)
  # A term such as factor(round(x)) has these levels whatever the records are: otherwise one record could shift the columns.
  model$xlevels <- stats::.getXlevels(model$terms, frame)
  model$contrasts <- contrasts_of(frame, contrasts)
  design <- design_of(model, public)
  require_usable(design)
  model$response_bounds <- if (family$family == "binomial") c(0, 1) else range(design$response)
  model <- c(model, public_scales(model, design))
  structure(model, class = "althing_glm_model")
}

# What fits start from, computed from the design of the public points alone.
public_scales <- function(model, design) {
  decomposed <- qr(design$x, tol = RANK_TOLERANCE)
  root <- qr.R(decomposed) / sqrt(PUBLIC_POINTS)
  # Scaled like this, columns are uncorrelated and of length one over the public points.
  scaling <- backsolve(root * sign(diag(root)), diag(ncol(root)))
  dimnames(scaling) <- list(colnames(design$x), NULL)
  # As near as may be to the middle of the response's bounds, whatever the other variables are.
  middle <- model$family$linkfun(mean(model$response_bounds)) - design$offset
  list(
    scaling = scaling, start = drop(crossprod(design$x %*% scaling, middle)) / PUBLIC_POINTS / unit_of(model),
    # Coefficients that give a linear predictor of one everywhere, as far as the terms allow.
    constant = qr.coef(decomposed, rep(1, PUBLIC_POINTS)),
    ranges = apply(cbind(design$x, level_of(model, design)), 2, range),
    magnitudes = sqrt(colMeans(design$x^2)), mean_weight = mean(design$weights), mean_offset = mean(design$offset)
  )
}

# The name of the column in the `person` argument of glm_model(), or NULL.
person_column <- function(person, variables) {
  if (is.null(person)) return(NULL)
  if (!inherits(person, "formula") || length(person) != 2 || !is.name(person[[2]])) {
    stop("`person` must be a one-sided formula with one column: person = ~ patient_id.")
  }
  column <- as.character(person[[2]])
  if (column %in% variables) stop("Column ", column, " identifies the person, so it cannot be a variable of the model.")
  column
}

checked_family <- function(family) {
  if (is.character(family)) family <- get(family, mode = "function", envir = asNamespace("stats"))
  if (is.function(family)) family <- family()
  if (family$link %in% LINKS[[family$family]]) return(family)
  known <- paste0(names(LINKS), " (", vapply(LINKS, toString, ""), ")", collapse = "; ")
  stop("A ", family$family, " model with link ", family$link, " is not supported. Use one of ", known, ".")
}

response_of <- function(formula) {
  if (length(formula) != 3) stop("The formula has no response. Write it as in y ~ x.")
  if ("." %in% all.vars(formula)) stop("Name the variables instead of using a dot, whose meaning can differ between files.")
  response <- all.vars(formula[[2]])
  if (length(response) == 1) return(response)
  stop("The response must depend on exactly one variable.")
}

require_described <- function(variables, bounds, levels) {
  missing <- setdiff(variables, c(names(bounds), names(levels)))
  if (length(missing) > 0) {
    example <- paste0(missing[1], " = c(LEAST, LARGEST)")
    stop(
      "Provide public bounds or levels for ", toString(missing), ": bounds = list(", example, ") for numbers, ",
      "levels = list(", missing[1], " = c(\"...\", \"...\")) for categories."
    )
  }
  isRange <- function(one) is.numeric(one) && length(one) == 2 && all(is.finite(one)) && one[1] < one[2]
  wrong <- names(bounds)[!vapply(bounds, isRange, NA)]
  if (length(wrong) > 0) stop("Bounds must be a minimum and a larger maximum. Check ", toString(wrong), ".")
  wrong <- names(levels)[vapply(levels, function(one) length(unique(one)) < 2 || anyDuplicated(one) > 0, NA)]
  if (length(wrong) > 0) stop("Levels must be two or more distinct values. Check ", toString(wrong), ".")
}

MODULUS <- 2147483647
MULTIPLIERS <- Reduce(function(power, i) (16807 * power) %% MODULUS, seq_len(PUBLIC_POINTS), 1, accumulate = TRUE)[-1]

# Evenly drawn between the bounds, with the bounds themselves. Not by R's generator, which differs with its settings:
# the "minimal standard" of Park and Miller, 1988.
public_points <- function(model) {
  state <- 20240229
  drawn <- function() {
    # In halves, so that every product is exact.
    numbers <- ((MULTIPLIERS * (state %/% 65536)) %% MODULUS * 65536 + MULTIPLIERS * (state %% 65536)) %% MODULUS
    state <<- numbers[PUBLIC_POINTS]
    numbers / MODULUS
  }
  numbers <- lapply(model$bounds, function(ends) c(ends, ends[1] + (ends[2] - ends[1]) * drawn()[-(1:2)]))
  categories <- lapply(model$levels, function(levels) {
    factor(levels[1 + floor(length(levels) * drawn())], levels)
  })
  points <- c(numbers, categories)
  if (model$family$family == "binomial") points[[model$response]] <- as.integer(points[[model$response]]) - 1
  as.data.frame(points, optional = TRUE)
}

contrasts_of <- function(frame, given) {
  factors <- names(Filter(is.factor, frame))
  many <- factors[vapply(frame[factors], nlevels, 0L) > 1000]
  if (length(many) > 0) stop(toString(many), " has a separate category for each numeric value. Specify levels instead of bounds for its variable.")
  unknown <- setdiff(names(given), factors)
  if (length(unknown) > 0) stop("Contrasts require levels, but none are given for ", toString(unknown), ".")
  chosen <- stats::setNames(as.list(rep("contr.treatment", length(factors))), factors)
  chosen[names(given)] <- given
  chosen
}

# Design, response, offset and weights of data that `described` has been through, row by row.
design_of <- function(model, data) {
  frame <- stats::model.frame(model$terms, data, na.action = stats::na.pass, xlev = model$xlevels)
  x <- stats::model.matrix(model$terms, frame, contrasts.arg = model$contrasts)
  attributes(x) <- attributes(x)[c("dim", "dimnames")]
  weights <- if (is.null(model$weights)) 1 else eval(model$weights[[2]], data, environment(model$weights))
  list(
    x = x, response = as.numeric(stats::model.response(frame)),
    offset = stats::model.offset(frame) %||% rep(0, nrow(x)), weights = rep_len(as.numeric(weights), nrow(x))
  )
}

require_usable <- function(design) {
  finite <- apply(is.finite(design$x), 2, all)
  if (!all(finite)) {
    stop("Within the bounds, ", toString(colnames(design$x)[!finite]), " is not always finite, as with log(x) at 0.")
  }
  if (!all(is.finite(c(design$response, design$offset, design$weights)), design$weights >= 0)) {
    stop("Within the bounds, the response, offset or weights are not always finite, or a weight is negative.")
  }
  decomposed <- qr(design$x, tol = RANK_TOLERANCE)
  if (decomposed$rank < ncol(design$x)) {
    aliased <- colnames(design$x)[decomposed$pivot[-seq_len(decomposed$rank)]]
    stop("Leave out ", toString(aliased), ", which is a linear combination of the other terms.")
  }
}

# The model's variables of a data frame, clamped to bounds, with the public levels. What is none of them is missing.
described <- function(model, data) {
  variables <- c(names(model$bounds), names(model$levels))
  absent <- setdiff(variables, names(data))
  if (length(absent) > 0) stop("The data have no column ", toString(absent), ".")
  columns <- lapply(stats::setNames(nm = variables), function(name) {
    column <- data[[name]]
    ends <- model$bounds[[name]]
    if (is.null(ends)) return(factor(text_of_level(column, model$levels[[name]]), model$levels[[name]]))
    if (!is.numeric(column) && !is.logical(column)) stop("Column ", name, " has bounds, but is not numeric.")
    pmin(pmax(as.numeric(column), ends[1]), ends[2])
  })
  if (model$family$family == "binomial") {
    columns[[model$response]] <- as.integer(columns[[model$response]]) - 1
  }
  as.data.frame(columns, optional = TRUE)
}

text_of_level <- function(column, levels) {
  if (is.logical(column) && identical(levels, c("0", "1"))) column <- as.integer(column)
  text <- as.character(column)
  if (!is.numeric(column)) return(text)
  # R writes the number 100000 as 1e+05.
  ifelse(text %in% levels, text, levels[match(column, suppressWarnings(as.numeric(levels)), incomparables = NA)])
}

#' @export
print.althing_glm_model <- function(x, ...) {
  cat(x$family$family, " model with link ", x$family$link, ": ", deparse1(x$formula), "\n", sep = "")
  for (name in names(x$bounds)) cat("  ", name, ": ", x$bounds[[name]][1], " to ", x$bounds[[name]][2], "\n", sep = "")
  for (name in names(x$levels)) cat("  ", name, ": ", toString(x$levels[[name]]), "\n", sep = "")
  if (!is.null(x$person)) cat("  ", x$person, ": the person\n", sep = "")
  invisible(x)
}
