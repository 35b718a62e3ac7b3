#' Change a study's fit and run it again
#'
#' Submits a new study with the fit's dataset, cohort and settings, apart from those that you change. The organizations
#' approve it like any other. A propensity analysis that gives the fit its weights runs again too.
#'
#' @param object A [fit][study_fit].
#' @param formula. Changes to the formula, as for [stats::update.formula()], such as `. ~ . + stage`.
#' @param ... Arguments of [study_glm()] or [study_coxph()], such as `family`, `where` or `epsilon`. `NULL` removes one. A
#'   private fit needs `epsilon`, because the new study spends budget again.
#' @param node The node that submits the study. The default is the one from which this session got the fit.
#' @return The new fit.
#' @name study_refit
#' @importFrom stats update
NULL

# As in src/techniques/study/job/limits.ts.
MAX_ANALYSES <- 32

# The keys that add results to a fit and do not change it.
FURTHER_RESULTS <- c(
  "name", "proportionalHazardsTest", "proportionalOddsTest", "standardize", "times", "crude", "levelCounts", "subgroups", "clusterEffects"
)

# Where a job file has the arguments of althing_study().
JOB_KEYS <- list(
  data = c("data", "set"), where = c("data", "where"), derive = c("data", "derive"), name = "name", purpose = "description", labels = "labels",
  levels = "levels", smallest_cell = "smallestCell", wait_for = "waitFor"
)
PRIVACY_KEYS <- c(delta = "delta", rows_per_person = "rowsPerPerson", sites_per_person = "sitesPerPerson")

# The node through which each job's results came. It is kept apart from them, so that a saved fit holds no token.
JOB_NODES <- new.env(parent = emptyenv())

remember_node <- function(job, node) if (is_text(job)) assign(job, node, envir = JOB_NODES)

# A signed job without what only applies to that submission. The node fills in the schema again.
request_of <- function(spec) {
  spec <- unclass(spec)
  spec[c("partOf", "expires", "recipient")] <- NULL
  spec$data$description <- NULL
  spec
}

#' @rdname study_refit
#' @export
update.althing_fit <- function(object, formula., ..., node = NULL) {
  changes <- list_arguments(...)
  if (sum(nzchar(names(changes))) < length(changes)) stop(invalid("Name every further argument, as in family = poisson."))
  analysis <- own_analysis(object)
  if (!missing(formula.)) {
    analysis <- with_formula(analysis, formula_text(stats::update.formula(stats::formula(object), formula.)))
  }

  # `where` replaces the analysis's own condition, if it has one.
  ofJob <- setdiff(c(names(JOB_KEYS), names(PRIVACY_KEYS), "epsilon"), intersect("where", names(analysis)))
  isOption <- names(changes) %in% c("check", "force", "wait")
  analysis <- change_analysis(analysis, changes[!isOption & !names(changes) %in% ofJob])
  node <- find_node(object, node)
  request <- change_request(object$request, changes[names(changes) %in% ofJob], node)

  study <- run_again(node, request, list(analysis), changes[isOption])
  if (inherits(study, "althing_study")) last_fits(study, 1)[[1]] else study
}

own_analysis <- function(fit) {
  if (is.null(fit[["request"]])) stop("An earlier version of this package saved the fit. Get it again with study_result().", call. = FALSE)
  fit$request$analyses[[fit$index]]
}

find_node <- function(fit, node) {
  node %||% JOB_NODES[[fit$job]] %||% stop("This fit comes from another session. Pass `node`, from althing_connect().", call. = FALSE)
}

# The node refuses a reference level for a column that is not among the terms.
with_formula <- function(analysis, formula) {
  analysis$formula <- formula
  labels <- labels(stats::terms(stats::as.formula(formula), allowDotAsName = TRUE))
  columns <- c(all.vars(sides_of(formula)$left), unlist(lapply(labels, function(label) all.vars(str2lang(label)))))
  isUsed <- names(analysis[["reference"]]) %in% columns
  if ("." %in% columns) isUsed <- !names(analysis[["reference"]]) %in% setdiff(all.vars(sides_of(formula)$right), columns)
  analysis$reference <- if (any(isUsed)) analysis[["reference"]][isUsed]
  analysis
}

change_analysis <- function(analysis, changes) {
  converters <- list(weights = weights_name, offset = offset_text, reference = reference_levels)
  for (name in names(changes)) {
    if (name == "family") {
      analysis <- c(analysis[setdiff(names(analysis), c("family", "link"))], family_keys(changes$family))
      next
    }
    value <- if (name %in% names(converters)) converters[[name]](changes[[name]]) else changes[[name]]
    analysis[[name_key(name)]] <- if (!is.null(value)) do.call(analysis_keys, stats::setNames(list(value), name))[[1]]
  }
  analysis
}

# Returns the job file's keys for arguments in snake case, or with the names that survfit() and lme4 use.
name_key <- function(name) {
  keys <- c(conf.type = "intervalScale", conf_type = "intervalScale", nAGQ = "integration", REML = "reml")
  unname(ifelse(name %in% names(keys), keys[name], gsub("_(.)", "\\U\\1", name, perl = TRUE)))
}

change_request <- function(request, changes, node) {
  if (!is.null(changes[["data"]]) && !is_text(changes[["data"]])) stop(invalid("`data` must be the name of a registered dataset."))
  if (!is.null(changes[["where"]])) changes$where <- job_expression(changes$where, WHERE_ADVICE)
  if (!is.null(changes[["derive"]])) changes["derive"] <- list(derived_columns(changes$derive))
  if (!is.null(changes[["wait_for"]])) changes$wait_for <- awaited_members(changes$wait_for)
  if (length(changes[["labels"]]) > 0) changes$labels <- as.list(changes[["labels"]])
  if (length(changes[["levels"]]) > 0) changes$levels <- lapply(changes[["levels"]], as.list)
  for (name in intersect(names(changes), names(JOB_KEYS))) request[[JOB_KEYS[[name]]]] <- changes[[name]]

  wasPrivate <- request$privacy$mechanism != "none"
  if (wasPrivate && !"epsilon" %in% names(changes)) {
    stop(invalid("A private fit spends budget each time that it runs. Pass `epsilon`, such as epsilon = ", request$privacy$epsilon, "."))
  }
  isBound <- names(changes) %in% names(PRIVACY_KEYS)
  bounds <- do.call(given, stats::setNames(changes[isBound], PRIVACY_KEYS[names(changes)[isBound]]))
  privacy <- study_privacy(node, request$data$set, changes[["epsilon"]], bounds, request[["waitFor"]])
  isPrivate <- privacy$mechanism != "none"
  request$privacy <- if (wasPrivate && isPrivate) utils::modifyList(request$privacy, c(privacy["epsilon"], bounds)) else privacy
  # The node writes it again, and refuses that of a stored fit.
  request$revision <- NULL
  if (wasPrivate != isPrivate) request[c("aggregation", if (isPrivate) "smallestCell")] <- NULL
  request
}

# Runs `analyses` in place of the request's own, after the analysis that gives them their weights.
run_again <- function(node, request, analyses, options = list()) {
  isSource <- function(one) one$kind == "propensity" && identical(one[["name"]], analyses[[1]][["weights"]])
  request$analyses <- c(Filter(isSource, unclass(request$analyses)), analyses)
  spec <- structure(request, class = c("althing_study_job", "list"))
  suppressWarnings(do.call("run_study", c(list(node, spec), options)), classes = "althing_refusal_warning")
}

last_fits <- function(study, count) {
  fits <- unname(utils::tail(unclass(study), count))
  for (fit in fits) if (inherits(fit, "althing_refused")) raise_refusal(fit)
  fits
}

# Restricted likelihoods cannot compare fixed terms, so lme4 refits by maximum likelihood too.
refit_by_ml <- function(fit, node) {
  if (!identical(mixed_method(fit$answer), "reml")) return(fit)
  message("Refitting with ML instead of REML.")
  fit$request$analyses[[fit$index]] <- replace(own_analysis(fit), "reml", FALSE)
  refit_all(fit, own_analysis(fit)$formula, node)[[1]]
}

# Returns the fit with each of the formulas in place of its own.
refit_all <- function(fit, formulas, node) {
  analysis <- own_analysis(fit)
  analysis[FURTHER_RESULTS] <- NULL
  analyses <- lapply(formulas, with_formula, analysis = analysis)
  batches <- split(analyses, ceiling(seq_along(analyses) / MAX_ANALYSES))
  fits <- lapply(batches, function(batch) last_fits(run_again(find_node(fit, node), fit$request, unname(batch)), length(batch)))
  unlist(unname(fits), recursive = FALSE)
}
