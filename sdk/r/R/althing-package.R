#' R client for an Althing node
#'
#' [althing_connect()] connects to a node, [althing_follow()] and [althing_events()] report its activity, and
#' [althing_weights()] reads models. [study_glm()] and [althing_study()] run regressions, survival analyses and Table 1
#' on the records of all organizations. [ds.mean()] and related functions run DataSHIELD-style aggregate queries.
#'
#' @keywords internal
"_PACKAGE"
