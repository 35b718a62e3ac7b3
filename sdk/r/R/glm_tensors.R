# The tensors of a finished job. One with the optimizer `append` used `sums` alone (glm_sums.R); the others used
# `coefficients`, `information` and `totals` (glm_gradients.R).

# The version of the tensors and their meaning. Version 1 has no `sums`.
GLM_VERSION <- 2

layout_of <- function(model, version) {
  columns <- ncol(model$scaling)
  layout <- list(coefficients = columns, information = c(columns, columns), totals = length(MEAN_TOTALS))
  if (version == 1) layout else c(layout, list(sums = c(SUM_ROWS, row_length(columns))))
}

start_of <- function(model, version) c(model$start, numeric(sum(vapply(layout_of(model, version)[-1], prod, 0))))

# The tensors in a vector of parameters of either version.
tensors_of <- function(model, parameters) {
  sizes <- vapply(layout_of(model, 1), prod, 0)
  first <- seq_len(sum(sizes))
  tensors <- split(parameters[first], factor(rep(names(sizes), sizes), names(sizes)))
  tensors$information <- matrix(tensors$information, ncol(model$scaling))
  c(tensors, list(sums = matrix(parameters[-first], ncol = SUM_ROWS)))
}

base_of <- function(model, version) text_hash(public_text(model, version))

# The version in which a job, as `job.show` has it, trains this model; NA if it trains another.
version_in <- function(about, model) {
  match(about$spec$model$base %||% "", vapply(seq_len(GLM_VERSION), base_of, "", model = model))
}

# All that the organizations agreed on. A job's `model.base` is its hash.
public_text <- function(model, version) {
  said <- list(
    paste("althing glm", version), deparse1(model$formula), model$family$family, model$family$link,
    deparse1(model$weights), by_name(model$bounds), by_name(model$levels), lapply(model$contrasts, deparse1),
    rownames(model$scaling)
  )
  as.character(jsonlite::toJSON(c(said, model$person), auto_unbox = TRUE, digits = NA, null = "null"))
}

by_name <- function(list) list[sort(as.character(names(list)))]

text_hash <- function(text) paste(format(openssl::sha256(charToRaw(enc2utf8(text)))), collapse = "")
