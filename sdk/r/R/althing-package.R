#' R client for an Althing node
#'
#' [althing_connect()] connects to a node, [althing_follow()] and [althing_events()] report its activity, and
#' [althing_weights()] reads models. [glm_model()] and [althing_train()] fit generalized linear models with other
#' organizations, and [ds.mean()] and related functions run DataSHIELD-style aggregate queries.
#'
#' @keywords internal
"_PACKAGE"
