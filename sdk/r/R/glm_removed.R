#' Removed: fitting with an R process at every organization
#'
#' These functions stop with an error of class `usage.removed`. Fit the model with [study_glm()] instead, which runs on
#' the nodes, and has standard errors with differential privacy too. [glm_result()] still reads finished jobs.
#'
#' Each organization saves its data frame as a file, and registers it with `althing data add`. The model's bounds, levels
#' and person go into the dataset's schema. One organization then calls [study_glm()], and the others approve the study.
#'
#' @param name,model,data,job,directory,epsilon,records,delta,rows_per_person,sites_per_person Not used.
#' @name glm_removed
#' @keywords internal
NULL

#' @rdname glm_removed
#' @export
althing_train <- function(name, model, data, job = NULL, directory = NULL) refuse_removed("althing_train")

#' @rdname glm_removed
#' @export
glm_job <- function(name, model, epsilon = NULL, records = NULL, delta = 1e-6, rows_per_person = NULL,
                    sites_per_person = NULL) {
  refuse_removed("glm_job")
}

#' @rdname glm_removed
#' @export
glm_description <- function(name, model) refuse_removed("glm_description")

refuse_removed <- function(name) {
  stop(refusal(paste0(
    name, "() has been removed. Register each organization's records as a file with `althing data add`, then fit the ",
    "model with study_glm(node, formula, dataset, family). glm_result() still reads finished jobs. See ?glm_removed."
  ), "usage.removed"))
}
