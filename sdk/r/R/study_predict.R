#' Predict from a study's fit
#'
#' It works in this session, from the coefficients and their covariance. Nothing is sent or spent.
#'
#' @param object A [fit][study_fit].
#' @param newdata A data frame with the formula's columns. For `site()`, its column `site` names the organization. It is
#'   required, because the study's records stay at their organizations.
#' @param type `"link"`, the default, or `"response"`. For a Cox model, `"lp"` and `"risk"` mean the same.
#' @param se.fit Whether to add standard errors.
#' @param reference One row like those of `newdata`. Predictions are then differences from it, or ratios to it. Without it,
#'   a Cox model compares with a row whose terms are all 0, as `predict.coxph(reference = "zero")` does.
#' @param ... Not used.
#' @return `predict` returns a vector, or with `se.fit` a list of `fit` and `se.fit`. Random intercepts count as 0.
#' @name study_predict
#' @importFrom stats predict
NULL

# A formula never reaches eval(): the answer names these functions, and no others are looked up.
FORMULA_FUNCTIONS <- c(
  "+", "-", "*", "/", "^", "==", "!=", "<", "<=", ">", ">=", "&", "|", "log", "log2", "log10", "log1p", "sqrt", "exp", "abs",
  "pmin", "pmax", "is.na"
)

#' @rdname study_predict
#' @export
predict.althing_fit <- function(object, newdata, type = c("link", "response", "lp", "risk"), se.fit = FALSE,
                                reference = NULL, ...) {
  chkDots(...)
  if (missing(newdata)) stop("`newdata` is required: the study's records stay at their organizations.", call. = FALSE)
  isLink <- match.arg(type) %in% c("link", "lp") || fit_link(object) == "identity"
  isInverse <- !isLink && fit_link(object) == "inverse"
  if (isInverse && !is.null(reference)) stop("With the inverse link, `reference` needs type = \"link\".", call. = FALSE)

  rows <- predictor_rows(object, newdata)
  if (!is.null(reference)) {
    base <- predictor_rows(object, reference)
    if (nrow(base) != 1) stop("`reference` must have one row.", call. = FALSE)
    rows <- sweep(rows, 2, base[1, ])
  }

  x <- rows[, -1, drop = FALSE]
  link <- rows[, 1] + drop(x %*% plain_terms(object$coefficients))
  isProbability <- !isLink && fit_link(object) == "logit" && is.null(reference)
  fit <- if (isLink) link else if (isProbability) stats::plogis(link) else if (isInverse) 1 / link else exp(link)
  slope <- if (isLink) 1 else if (isProbability) stats::dlogis(link) else if (isInverse) fit^2 else fit
  if (se.fit) list(fit = fit, se.fit = slope * sqrt(rowSums((x %*% object$vcov) * x))) else fit
}

# As model_rows(). Without `hasOffset`, the offset is 0 and its columns are not needed.
predictor_rows <- function(fit, data, hasOffset = TRUE) {
  predictor <- fit$answer[["predictor"]]
  if (is.null(predictor)) stop(unsupported_by_fit("predictions, because it has strata(site()) or because it"))
  if (!hasOffset) predictor$offset <- NULL
  model_rows(predictor, with_fit_levels(data, fit))
}

USUAL_WORDS <- list(no = c("no", "n", "false", "f"), yes = c("yes", "y", "true", "t"))

# The words of each yes-no column for which the schema lists its own, or NULL if it has no such column.
list_yes_no_words <- function(schema) {
  columns <- as_plain_lists(schema[["features"]][["columns"]])
  columns <- Filter(function(one) identical(one[["kind"]], "yes-no") && any(c("no", "yes") %in% names(one)), columns)
  words <- lapply(columns, function(one) list(no = as.character(unlist(one[["no"]])), yes = as.character(unlist(one[["yes"]]))))
  if (length(columns) > 0) stats::setNames(words, vapply(columns, function(one) one$name, ""))
}

# Replaces text that is among the `words` of "no" or "yes", in any case. Numerals stay, because in a fit 1 is always yes.
replace_yes_no_words <- function(values, words) {
  if (!is.character(values) && !is.factor(values)) return(values)
  text <- as.character(values)
  found <- replace(tolower(trimws(text)), !is.na(suppressWarnings(as.numeric(text))), NA)
  for (level in c("no", "yes")) text[found %in% tolower(words[[level]])] <- level
  text
}

# Refuses a 0 or 1 that means one thing in the schema, and the opposite in a fit.
refuse_ambiguous_numerals <- function(name, values, words) {
  numerals <- c(no = "1", yes = "0")
  for (level in names(numerals)) {
    if (numerals[[level]] %in% words[[level]] && numerals[[level]] %in% trimws(as.character(values))) {
      stop("The schema of \"", printable(name), "\" codes ", level, " as ", numerals[[level]], ", whereas a fit codes no as 0 and yes as 1. To avoid confusion, pass \"no\" and \"yes\".", call. = FALSE)
    }
  }
}

# Spells sites and yes-no values as the fit's levels do.
with_fit_levels <- function(data, fit) {
  data <- with_named_sites(data, fit$site_names)
  words <- fit[["yes_no_words"]]
  for (name in intersect(names(words), names(data))) {
    refuse_ambiguous_numerals(name, data[[name]], words[[name]])
    data[[name]] <- replace_yes_no_words(data[[name]], words[[name]])
  }
  data
}

# Replaces the peer ids in the column of sites, as in the fit's levels.
with_named_sites <- function(data, sites) {
  data <- as.data.frame(data)
  for (name in intersect(c("site", "site()"), names(data))) {
    data[[name]] <- named_sites(if (is.factor(data[[name]])) as.character(data[[name]]) else data[[name]], sites)
  }
  data
}

unsupported_by_fit <- function(lack) {
  refusal(paste("This fit has no", lack, "was computed by an earlier version. Run the study again."), "study.unsupported")
}

# A matrix of the offset, and then a column for each coefficient.
model_rows <- function(predictor, data) {
  expressions <- c(list(predictor[["offset"]] %||% 0), as.list(unclass(predictor$columns)))
  values <- lapply(expressions, function(one) rep_len(as.numeric(value_of(one, data)), nrow(data)))
  matrix(unlist(values), nrow(data), length(values), dimnames = list(rownames(data), NULL))
}

# expression: an Expression of src/techniques/study/contract/modelTerms.ts.
value_of <- function(expression, data) {
  if (is.numeric(expression)) return(expression)
  if (!is.null(expression[["column"]])) return(column_values(data, expression$column, expression[["levels"]]))
  if (!is.null(expression[["spline"]])) {
    return(stats::splinefun(expression$knots, expression$values, "natural")(value_of(expression$spline, data)))
  }
  operands <- lapply(as.list(unclass(expression$of)), value_of, data)
  if (expression$call == "%in%") return(operands[[1]] %in% unlist(operands[-1]))
  if (expression$call == "ifelse") return(ifelse(rep_len(operands[[1]], nrow(data)), operands[[2]], operands[[3]]))
  if (expression$call %in% c("lookup", "cut")) return(level_indices(expression$call, as.numeric(operands[[1]]), unlist(operands[-1])))
  do.call(get(match.arg(expression$call, FORMULA_FUNCTIONS), baseenv()), operands)
}

# given: the table of `lookup`, or the two flags and the breaks of `cut`.
level_indices <- function(call, x, given) {
  if (call == "lookup") return(replace(given, given < 0, NA)[x + 1])
  .bincode(x, given[-(1:2)], right = given[1] == 1, include.lowest = given[2] == 1) - 1
}

# Numbers, days since 1970, or positions among `levels` from 0.
column_values <- function(data, name, levels) {
  if (name == "site()" && !name %in% names(data)) name <- "site"
  values <- data[[name]]
  if (is.null(values)) stop("`newdata` has no column \"", printable(name), "\".", call. = FALSE)
  if (is_duration(values)) {
    stop(
      "\"", printable(name), "\" holds durations. Pass numbers in the unit of the dataset's schema, such as ",
      "as.numeric(x, units = \"days\").", call. = FALSE
    )
  }
  if (is.null(levels)) {
    if (is.numeric(values) || is.logical(values) || inherits(values, "Date")) return(as.numeric(values))
    stop("\"", printable(name), "\" must hold numbers or dates.", call. = FALSE)
  }

  isYesNo <- identical(as.character(levels), c("no", "yes"))
  if (isYesNo) values <- replace_yes_no_words(values, USUAL_WORDS)
  positions <- match(as.character(values), levels) - 1
  if (isYesNo) positions[values %in% 0:1] <- (values %in% 1)[values %in% 0:1]
  if (!anyNA(positions[!is.na(values)])) return(positions)
  stop("\"", printable(name), "\" has a level that is not in the fit. The fit's levels are ", printable(toString(levels)), ".", call. = FALSE)
}
