# Conditions, derived columns and the expressions of curves and tables. The nodes evaluate them as they do a formula's terms.

# A text is SQL. A one-sided formula is marked with I(), by which the node knows R's syntax.
job_expression <- function(value, advice) {
  if (is_text(value)) return(value)
  if (!is_one_sided(value)) stop(invalid(advice))
  paste0("I(", expression_text(without_packages(value[[2]])), ")")
}

WHERE_ADVICE <- "`where` must be a one-sided formula, such as ~ age >= 18 & arm != \"none\", or a single SQL string."

# As list(...), with `subset` as `where`. Its condition names the dataset's columns, so it is not evaluated here.
list_arguments <- function(..., subset = NULL) {
  if (missing(subset)) return(list(...))
  if ("where" %in% names(list(...))) stop(invalid("Pass either `subset` or `where`, and join the conditions with &."))
  condition <- substitute(subset)
  list(..., where = if (is.call(condition) || is.name(condition)) make_formula(condition) else condition)
}

# An analysis can have several conditions, which each get a step in its cohort flow.
analysis_conditions <- function(where) {
  if (is.character(where)) return(where)
  if (is.list(where)) lapply(unname(where), job_expression, WHERE_ADVICE) else job_expression(where, WHERE_ADVICE)
}

# A job lists its derived columns, because each may use the earlier ones.
derived_columns <- function(derive) {
  if (length(derive) == 0) return(NULL)
  advice <- paste(
    "`derive` must name each new column, as in list(band = ~ cut(age, c(0, 50, 70, Inf)),",
    "bmi = list(expression = ~ weight / height^2, bounds = c(10, 70)))."
  )
  if (!is.list(derive) && !is.character(derive)) stop(invalid(advice))
  column_of <- function(column, name) {
    if (!is.list(column)) column <- list(expression = column)
    if (nzchar(name)) column$name <- name
    if (!is_text(column[["name"]])) stop(invalid(advice))
    column$expression <- job_expression(column[["expression"]], advice)
    if (inherits(column[["bounds"]], "Date")) column$bounds <- format(column$bounds)
    column
  }
  unname(Map(column_of, derive, names(derive) %||% ""))
}

# The name of a column, or the text of a calculation.
column_text <- function(expression, advice) {
  if (is.call(expression)) expression_text(expression) else column_name(expression, advice)
}

# As column_text(). These operators combine the terms of a formula, so they calculate only inside I().
term_text <- function(expression, advice) {
  isCombined <- any(vapply(c("+", "-", "*", "/", ":", "^", "|", "%in%", "("), is_call, NA, expression = expression))
  if (isCombined) stop(invalid(advice))
  column_text(expression, advice)
}

# Sets the key in every analysis that has factors or groups.
with_small_levels <- function(analyses, small_levels) {
  if (is.null(small_levels)) return(analyses)
  lapply(analyses, function(one) {
    if (any(c("formula", "by") %in% names(one))) one$smallLevels <- small_levels
    one
  })
}
