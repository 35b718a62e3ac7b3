#' A job that fits a generalized linear model
#'
#' Builds a job specification as a list. The job uses all complete records, including those that other jobs hold out, so
#' it reports no test metrics, and with `epsilon` it is charged to both parts of the dataset's budget.
#'
#' Without `epsilon` the sums are exact, which the organizations must allow. Coefficients, standard errors, deviance and
#' degrees of freedom equal those of `glm` on the pooled records.
#'
#' With `epsilon` the fit is differentially private, and has no standard errors. With six coefficients it typically differs
#' from `glm` by a third of a standard error with 6,000 records at epsilon 8, and by 0.6 with 10,000 at epsilon 1. Rare
#' levels, rare outcomes and many columns need more records: single coefficients can then be three standard errors off, or
#' the fit does not converge, which it reports. A heavily skewed column whose effect is not linear can move a converged fit
#' by ten standard errors or more: transform such a column. The package's README has the measurements.
#'
#' @param name The name of both the trainer and the dataset, at every organization.
#' @param model From [glm_model()].
#' @param epsilon,delta The job's privacy loss for each record, or for each person if the model has a `person`.
#' @param records With `epsilon`: about how many records all organizations have together, from public knowledge. An
#'   organization with more records than this refuses the job. A number that is much too large adds noise. If the model
#'   has a `person`, count persons.
#' @param rows_per_person With `epsilon` and a `person`: the maximum number of a person's rows that a round draws and
#'   averages. The default is 1024, the largest value. More rows add no noise.
#' @param sites_per_person With `epsilon` and a `person`: the maximum number of organizations that hold rows of the same
#'   person. The guarantee assumes it. The default is 1.
#' @return A job for [althing_train()] or `node$job$submit(spec = ...)`. It has 25 rounds, or 40 with `epsilon`. A private
#'   fit needs all 40, and gains little from more.
#' @seealso [study_glm()] fits gaussian, binomial and Poisson models without an R process at the other organizations,
#'   and has standard errors with differential privacy too.
#' @export
glm_job <- function(name, model, epsilon = NULL, records = NULL, delta = 1e-6, rows_per_person = NULL,
                    sites_per_person = NULL) {
  if (!is.null(c(rows_per_person, sites_per_person)) && (is.null(epsilon) || is.null(model$person))) {
    stop("`rows_per_person` and `sites_per_person` require `epsilon` and a model with `person`.")
  }
  job <- list(
    name = name, technique = "federated_learning", data = list(set = name),
    model = list(kind = "trainer", name = name),
    training = list(
      algorithm = "fedsgd", optimizer = "append", records = "all", rounds = 25, serverLearningRate = 1, momentum = 0
    ),
    aggregation = list(contributionTimeoutMs = 90000)
  )
  if (is.null(epsilon)) {
    job$privacy <- list(mechanism = "none")
    job$robustness <- list(mode = "none")
    # A power of two, so that counts stay exact in fixed point.
    job$aggregation$updateNormBound <- 1
    return(job)
  }
  if (is.null(records)) stop("Pass `records`, a public estimate of the total number of records of all organizations.")
  job$training$rounds <- SUM_ROWS
  job$training$expectedBatch <- records
  job$privacy <- list(mechanism = "distributed_gaussian", epsilon = epsilon, delta = delta, samplingRate = 1, clippingNorm = 1)
  if (is.null(model$person)) return(job)
  job$privacy[c("unit", "rowsPerPerson")] <- list("person", rows_per_person %||% MAX_ROWS_PER_PERSON)
  job$privacy$sitesPerPerson <- sites_per_person
  job
}
