# Lets the package emmeans build a reference grid for a fit. It expects the records, so it gets a few rows that have the same
# levels and means. Whatever else it would read from those rows is refused.

MAX_STAND_IN_ROWS <- 1e5

#' @exportS3Method emmeans::recover_data
recover_data.althing_fit <- function(object, data = NULL, ...) {
  request <- grid_request()
  model <- grid_terms(object, hasOffset = !"offset" %in% request$given)
  columns <- all.vars(attr(model, "predvars"))
  isOwn <- !is.null(data)
  # emmeans raises a text as an error, and would hide the message of a condition.
  if (!isOwn) data <- tryCatch(stand_in_rows(object, columns, request), althing_error = conditionMessage)
  if (is.character(data)) return(data)
  if (!all(columns %in% names(data))) return(paste0("`data` must have the columns ", printable(toString(columns)), "."))

  data <- if (length(columns) == 0) data.frame(`1` = 1, check.names = FALSE) else stats::na.omit(data[columns])
  # emmeans looks for a transformation, such as log(cost), on the left side of the call's formula.
  outcome <- if (fit_link(object) == "identity") stats::formula(object)[[2]] else quote(outcome)
  structure(
    data, call = call("study", call("~", outcome, 1)), terms = model, predictors = names(data), responses = character(),
    misc = if (!isOwn) list(postGridHook = forget_frequencies)
  )
}

#' @exportS3Method emmeans::emm_basis
emm_basis.althing_fit <- function(object, trms, xlev, grid, misc = NULL, ...) {
  x <- grid_rows(object, grid)
  if (ncol(x) != length(object$coefficients)) stop("emmeans does not support this kind of fit. Use predict().", call. = FALSE)
  colnames(x) <- names(object$coefficients)

  if (fit_link(object) != "identity") {
    misc$tran <- fit_link(object)
    misc$inv.lbl <- switch(object[["ratio"]] %||% "none", odds = "prob", rate = "rate", "response")
  }
  # As for glm(), a quasi-likelihood fit has z tests here.
  isAsymptotic <- startsWith(object[["family"]] %||% "", "quasi") && object$errors == "model"
  list(
    X = x, bhat = unname(plain_terms(object$coefficients)), nbasis = matrix(NA), V = plain_terms(emmeans::.my.vcov(object, ...)),
    dffun = function(k, dfargs) dfargs$df, dfargs = list(df = if (isAsymptotic) Inf else min(object$df)), misc = as.list(misc)
  )
}

# The columns of the design at each row of the grid.
grid_rows <- function(object, grid) {
  # The predictor reads a column's own levels, so one of them stands for each merged level.
  for (factor in Filter(is_merged_column, fit_design(object)$factors)) {
    name <- list_columns(factor$code)
    own <- as.character(Find(function(one) one$name == name, fit_design(object)$columns)$levels)
    merged <- recode_factor(factor, grid[name])
    grid[[name]] <- own[match(merged, recode_factor(factor, stats::setNames(list(own), name)))]
  }
  predictor_rows(object, grid, hasOffset = FALSE)[, -1, drop = FALSE]
}

#' @exportS3Method emmeans::emm_basis
emm_basis.althing_ordinal_fit <- function(object, trms, xlev, grid, mode = "latent", misc = NULL, ...) {
  mode <- match.arg(mode, c("latent", "linear.predictor", "prob"))
  x <- grid_rows(object, grid)
  cuts <- length(object$zeta)
  if (mode == "latent") return(linear_basis(object, cbind(x, matrix(-1 / cuts, nrow(x), cuts)), misc, ...))

  # The logits of the cumulative probabilities, for all rows at one threshold after another.
  logits <- cbind(kronecker(matrix(-1, cuts), x), kronecker(diag(cuts), matrix(1, nrow(x))))
  if (mode == "linear.predictor") {
    misc[c("ylevs", "tran", "inv.lbl")] <- list(list(cut = names(object$zeta)), "logit", "cumprob")
    return(linear_basis(object, logits, misc, ...))
  }
  link <- logits %*% plain_terms(object$coefficients)
  slopes <- c(stats::dlogis(link)) * logits
  none <- matrix(0, nrow(x), ncol(slopes))
  cumulative <- c(stats::plogis(link))
  shares <- c(cumulative, rep(1, nrow(x))) - c(numeric(nrow(x)), cumulative)
  probability_basis(object, shares, rbind(slopes, none) - rbind(none, slopes), misc, ...)
}

#' @exportS3Method emmeans::emm_basis
emm_basis.althing_multinomial_fit <- function(object, trms, xlev, grid, mode = "prob", misc = NULL, ...) {
  mode <- match.arg(mode, c("prob", "latent"))
  x <- grid_rows(object, grid)
  count <- length(object$lev)
  # The logits of each level, for all rows at one level after another. Those of a row add up to 0.
  logits <- kronecker((diag(count) - 1 / count)[, -1], x)
  if (mode == "latent") {
    misc[c("ylevs", "tran", "inv.lbl")] <- list(outcome_levels(object), "log", "e^y")
    return(linear_basis(object, logits, misc, ...))
  }
  link <- matrix(logits %*% plain_terms(object$coefficients), nrow(x))
  odds <- exp(link - apply(link, 1, max))
  shares <- c(odds / rowSums(odds))
  row <- rep(seq_len(nrow(x)), count)
  probability_basis(object, shares, shares * (logits - rowsum(shares * logits, row)[row, , drop = FALSE]), misc, ...)
}

outcome_levels <- function(fit) stats::setNames(list(fit$lev), all.vars(stats::formula(fit)[[2]])[1])

linear_basis <- function(fit, x, misc, ...) {
  list(
    X = unname(x), bhat = unname(plain_terms(fit$coefficients)), nbasis = matrix(NA), V = plain_terms(emmeans::.my.vcov(fit, ...)),
    dffun = function(k, dfargs) dfargs$df, dfargs = list(df = min(fit$df)), misc = as.list(misc)
  )
}

# The probabilities become the parameters, with the covariance of the delta method. slopes: their derivatives by the coefficients.
probability_basis <- function(fit, shares, slopes, misc, ...) {
  earlier <- misc[["postGridHook"]] %||% function(grid, ...) grid
  name_estimates <- function(grid, ...) stats::update(earlier(grid, ...), estName = "prob")
  misc[c("ylevs", "postGridHook")] <- list(outcome_levels(fit), name_estimates)
  basis <- linear_basis(fit, diag(length(shares)), misc, ...)
  replace(basis, c("bhat", "V"), list(shares, unname(slopes %*% basis$V %*% t(slopes))))
}

# The stand-in rows do not have the records' frequencies. emmeans cannot take NA for them, and averages with Inf are NaN.
forget_frequencies <- function(grid, ...) {
  grid@grid[[".wgt."]] <- Inf
  grid
}

# The arguments that emmeans does not pass on: `at`, and the names of those that were `given`.
grid_request <- function() {
  frame <- find_frame(emmeans::ref_grid)
  given <- c(list_given(frame, c("at", "offset", "cov.reduce", "cov.keep", "counterfactuals", "nuisance", "non.nuisance")),
             list_given(find_frame(emmeans::emmeans), "offset"))
  weighsNuisance <- any(c("nuisance", "non.nuisance") %in% given) && !identical(frame$wt.nuis, "equal")
  list(given = c(given, if (weighsNuisance) "wt.nuis"), at = if ("at" %in% given) frame$at)
}

# The innermost running call of a function, or NULL.
find_frame <- function(called) {
  at <- Find(function(at) identical(sys.function(at), called), seq_len(sys.nframe()), right = TRUE)
  if (!is.null(at)) sys.frame(at)
}

list_given <- function(frame, arguments) {
  Filter(function(name) !eval(call("missing", as.name(name)), frame), intersect(arguments, names(frame)))
}

# The terms with the column `site` for site(), and with the offset of the analysis's key too.
grid_terms <- function(fit, hasOffset) {
  model <- stats::terms(fit)
  key <- own_analysis(fit)[["offset"]]
  offsets <- c(as.list(attr(model, "variables"))[attr(model, "offset") + 1], if (!is.null(key)) call("offset", read_offset(key)))
  terms <- c(attr(model, "intercept"), lapply(labels(model), str2lang), if (hasOffset) offsets)
  model <- stats::terms(make_formula(sum_of_terms(terms)))
  variables <- fixed_variables(model, fit)

  named <- function(part) if (identical(part, quote(site()))) quote(site) else if (is.call(part)) as.call(lapply(part, named)) else part
  structure(stats::terms(make_formula(named(model[[2]]))), predvars = variables)
}

# The key holds an expression, or a column's name without backticks.
read_offset <- function(text) tryCatch(str2lang(text), error = function(error) as.name(text))

stand_in_rows <- function(fit, columns, request) {
  refused <- intersect(c("cov.reduce", "cov.keep", "counterfactuals", "wt.nuis"), request$given)
  if (length(refused) > 0) {
    stop(refusal(paste0(
      "`", refused[1], "` needs the records, which stay at their organizations. Give the values with `at`, or rows of your own with `data`."
    ), "study.no_records"))
  }

  values <- sapply(columns, stand_in_values, fit, request$at, simplify = FALSE)
  unknown <- columns[lengths(values) == 0]
  if (length(unknown) > 0) {
    stop(refusal(printable(paste0(
      "emmeans needs a value for ", toString(unknown), ", and cannot compute one because the records stay at their organizations. ",
      "Choose with at = list(", paste(unknown, "= ...", collapse = ", "), ")."
    )), "study.no_records"))
  }

  # Each combination of levels must occur, or emmeans takes the factors for nested ones. Each has all three values around a mean.
  isAroundMean <- vapply(values, function(one) isTRUE(attr(one, "isAroundMean")), NA)
  crossed <- c(list(1:3), values[!isAroundMean])
  if (prod(lengths(crossed)) > MAX_STAND_IN_ROWS) stop(refusal("The fit has too many combinations of levels for emmeans.", "study.unsupported"))
  rows <- expand.grid(crossed)[-1]
  rows[columns[isAroundMean]] <- lapply(values[isAroundMean], rep_len, prod(lengths(crossed)))
  rows
}

# A column's levels, or three values around its mean, or else those in `at`.
stand_in_values <- function(name, fit, at) {
  design <- fit_design(fit)
  column <- Find(function(one) one$name == name, design$columns)
  factor <- Find(function(one) identical(one[["column"]], name) || (is.null(column) && one$name == paste0(name, "()")), design$factors)
  if (!is.null(factor) && !identical(column$kind, "category")) {
    levels <- factor_levels(factor, fit)
    return(if (is.null(column)) factor(levels, levels) else sort(as.numeric(levels)))
  }
  if (identical(column$kind, "yes-no")) return(c(0, 1))
  if (identical(column$kind, "category")) {
    levels <- as.character(factor$levels %||% column$levels)
    for (recoded in Filter(function(one) identical(list_columns(one[["code"]]), name), design$factors)) {
      kept <- !is.na(recode_factor(recoded, stats::setNames(list(levels), name)))
      levels <- if (is_merged_column(recoded)) as.character(recoded$levels) else levels[kept]
    }
    # relevel() in a formula does not reorder the column.
    if (!is.null(factor) && is.call(str2lang(factor$name))) levels <- intersect(column$levels, levels)
    return(factor(levels, levels))
  }

  # emmeans would average over each distinct value of a column that is cut into groups.
  isCut <- any(vapply(design$factors, function(one) !is_comparison(one) && name %in% all.vars(str2lang(one$name)), NA))
  known <- Find(function(one) one$column == name, fit$answer[["means"]])
  if (is.null(known) || isCut) return(unique(at[[name]]))
  around_mean(known$mean, known[["standardDeviation"]])
}

around_mean <- function(mean, deviation) {
  # emmeans keeps both values of a column that has only two. Two adjacent integers have this variance.
  share <- mean - floor(mean)
  if (share > 0 && isTRUE(abs(deviation^2 / (share * (1 - share)) - 1) < 1e-7)) return(floor(mean) + 0:1)
  structure(mean + c(-1, 0, 1) * (deviation %||% ((1 + abs(mean)) / 1000)), isAroundMean = TRUE)
}
