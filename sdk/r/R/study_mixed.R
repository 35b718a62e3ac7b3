#' Fixed and random effects of a study's mixed model
#'
#' A fit with random terms answers `fixef()`, `VarCorr()` and `ranef()` of the packages nlme and lme4. Attach one of them,
#' or write `nlme::VarCorr(fit)`.
#'
#' `ranef` needs `cluster_effects = TRUE` in [study_glm()]. It then gives the effects of organizations, and those of a
#' column of clusters whose labels the schema lists as a category. The disclosure statement names both. One small cluster
#' withholds the effects of its whole group, and the effects of persons never leave their organization.
#'
#' @param object,x A [fit][study_fit]. For `print` and `as.data.frame`, the result of `VarCorr`.
#' @param sigma,... Not used.
#' @param digits The number of significant digits.
#' @return `fixef` returns the coefficients. As in lme4, `VarCorr` returns a covariance matrix for each random term, with
#'   the attributes `stddev` and `correlation`, and has the residual standard deviation in its attribute `sc`.
#'
#'   `ranef` returns a data frame of conditional modes for each group. It warns of a group that it leaves out, and is an
#'   error of class `study.no_cluster_effects` if none is left. Both say why.
#' @name study_mixed
NULL

#' @rdname study_mixed
#' @exportS3Method nlme::fixef
fixef.althing_fit <- function(object, ...) object$coefficients

#' @rdname study_mixed
#' @exportS3Method nlme::VarCorr
VarCorr.althing_fit <- function(x, sigma = 1, ...) {
  components <- require_components(x, "VarCorr")
  matrices <- lapply(components, function(component) {
    terms <- as.character(unlist(component$terms))
    deviations <- stats::setNames(as.numeric(unlist(component$standardDeviations)), terms)
    entries <- unlist(lapply(component$correlations, function(row) lapply(row, `%||%`, NaN)))
    correlation <- matrix(as.numeric(entries), length(terms), dimnames = list(terms, terms))
    covariance <- replace(correlation, is.na(correlation), 0) * outer(deviations, deviations)
    structure(covariance, stddev = deviations, correlation = correlation)
  })
  names(matrices) <- make.unique(vapply(components, `[[`, "", "group"))
  isLinear <- identical(x$answer[["family"]], "gaussian")
  structure(matrices, sc = if (isLinear) sqrt(x$answer$dispersion) else 1, useSc = isLinear, class = "althing_variances")
}

#' @rdname study_mixed
#' @export
as.data.frame.althing_variances <- function(x, ...) {
  rows <- Map(function(group, covariance) {
    terms <- rownames(covariance)
    pairs <- which(lower.tri(covariance), arr.ind = TRUE)
    data.frame(
      grp = group, var1 = c(terms, terms[pairs[, "col"]]), var2 = c(rep(NA_character_, length(terms)), terms[pairs[, "row"]]),
      vcov = unname(c(diag(covariance), covariance[pairs])),
      sdcor = unname(c(attr(covariance, "stddev"), attr(covariance, "correlation")[pairs]))
    )
  }, names(x), unclass(x))
  scale <- attr(x, "sc")
  residual <- if (attr(x, "useSc")) data.frame(grp = "Residual", var1 = NA, var2 = NA, vcov = scale^2, sdcor = scale)
  do.call(rbind, c(unname(rows), list(residual)))
}

#' @rdname study_mixed
#' @export
print.althing_variances <- function(x, digits = max(3L, getOption("digits") - 2L), ...) {
  rows <- do.call(rbind, Map(function(group, covariance) {
    size <- nrow(covariance)
    earlier <- function(i) paste(sprintf("%.3f", attr(covariance, "correlation")[i, seq_len(i - 1)]), collapse = " ")
    data.frame(
      Groups = c(printable(group), rep("", size - 1)), Name = printable(rownames(covariance)),
      Std.Dev. = unname(attr(covariance, "stddev")), Corr = vapply(seq_len(size), earlier, "")
    )
  }, names(x), unclass(x)))
  if (attr(x, "useSc")) rows <- rbind(rows, data.frame(Groups = "Residual", Name = "", Std.Dev. = attr(x, "sc"), Corr = ""))
  print(rows[c(1:3, if (any(nzchar(rows$Corr))) 4)], digits = digits, right = FALSE, row.names = FALSE)
  invisible(x)
}

#' @rdname study_mixed
#' @exportS3Method nlme::ranef
ranef.althing_fit <- function(object, ...) {
  components <- require_components(object, "ranef")
  groups <- components[!duplicated(vapply(components, `[[`, "", "group"))]
  effects <- lapply(groups, function(one) Find(function(own) own$group == one$group, object$answer[["clusterEffects"]]))
  isGiven <- vapply(effects, function(own) !is.null(own[["clusters"]]), NA)

  reasons <- paste(unlist(Map(explain_missing_effects, groups[!isGiven], effects[!isGiven])), collapse = " ")
  if (!any(isGiven)) stop(refusal(paste(reasons, "VarCorr() gives their variances."), "study.no_cluster_effects"))
  if (!all(isGiven)) warning(caution(reasons, "study.no_cluster_effects"))
  stats::setNames(lapply(effects[isGiven], tabulate_effects), vapply(groups[isGiven], `[[`, "", "group"))
}

# A row has its cluster's label, or else its organization's name. Equal labels at two organizations get both.
tabulate_effects <- function(effects) {
  sites <- vapply(effects$clusters, `[[`, "", "site")
  labels <- vapply(effects$clusters, function(one) paste(unlist(one$labels), collapse = ":"), "")
  if (!any(nzchar(labels))) labels <- sites
  if (anyDuplicated(labels)) labels <- paste(sites, labels, sep = ":")
  estimates <- unlist(lapply(effects$clusters, `[[`, "estimates"))
  modes <- matrix(estimates, length(labels), byrow = TRUE, dimnames = list(labels, unlist(effects$terms)))
  as.data.frame(modes[order(labels), , drop = FALSE])
}

explain_missing_effects <- function(component, effects) {
  request <- "ask for them with update(fit, cluster_effects = TRUE), which submits a new study, or with `clusterEffects: true` in a job file."
  reason <- effects[["withheld"]] %||% switch(component$cluster,
    person = "They describe individual people, so they stay at their organizations.",
    site = paste("They name the organizations, so you must", request),
    paste(
      "Its clusters' labels stay at their organizations unless the schema also lists the column as a category under",
      "`features`. If it does,", request
    )
  )
  printable(paste0("The fit does not report the effects of ", component$group, ". ", reason))
}

require_components <- function(fit, method) {
  components <- list_components(fit$answer)
  if (length(components) > 0) return(components)
  stop(refusal(paste0(method, "() needs a fit with a random term, such as (1 | site())."), "study.no_cluster_effects"))
}

# The variance components of any answer, in the form of its `varianceComponents`.
list_components <- function(answer) {
  random <- answer[["randomIntercepts"]]
  if (is.null(random)) return(unclass(answer[["varianceComponents"]][["components"]]))
  written <- regmatches(answer$formula, regexec("\\(\\s*1\\s*\\|\\s*(site\\(\\)|`[^`]*`|[^()\\s]+)\\s*\\)", answer$formula, perl = TRUE))[[1]][2]
  group <- unlist(lapply(answer[["clusterEffects"]], `[[`, "group")) %||% if (is.na(written)) random[["cluster"]] else written
  list(list(
    group = group, cluster = random[["cluster"]], clusters = random[["clusters"]], terms = "(Intercept)",
    standardDeviations = random$standardDeviation, correlations = list(list(1))
  ))
}

# "reml" or "ml", or NULL for a fit without random terms.
mixed_method <- function(answer) (answer[["randomIntercepts"]] %||% answer[["varianceComponents"]])[["method"]]

# The variances and covariances of the random effects.
count_variances <- function(answer) {
  sizes <- vapply(list_components(answer), function(component) length(component$terms), 0)
  sum(sizes * (sizes + 1) / 2)
}

# For a fit with slopes or two levels.
describe_components <- function(answer) {
  vapply(answer[["varianceComponents"]][["components"]], function(component) {
    deviations <- sprintf("%s %.4g", unlist(component$terms), as.numeric(unlist(component$standardDeviations)))
    paste0("Random effects of ", component$group, " (", toupper(mixed_method(answer)), "), with the standard deviations: ", toString(deviations), ".")
  }, "")
}
