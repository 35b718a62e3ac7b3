# The node through which each job's results came. It is kept apart from them, so that a saved fit holds no token.
JOB_NODES <- new.env(parent = emptyenv())

remember_node <- function(job, node) if (is_text(job)) assign(job, node, envir = JOB_NODES)
