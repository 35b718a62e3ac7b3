# What trains a model on one organization's records, for `serve`. Jobs from glm_job() use the tensor `sums` alone
# (glm_sums.R); other jobs use `coefficients`, `information` and `totals` (glm_gradients.R).

# The version of the tensors and their meaning. Version 1 has no `sums`, and serves the jobs of earlier releases.
GLM_VERSION <- 2

glm_trainer <- function(model, data, version = GLM_VERSION) {
  records <- usable_records(model, data)
  tensors <- tensors_of(model, start_of(model, version))
  exact_state <- replayer(model, exact_start, exact_advance)
  private_state <- replayer(model, private_start, private_advance)
  sampler <- if (!is.null(model$person)) person_sampler(records$design, records$person_rows)
  request <- list(max_rows = Inf, isSteady = FALSE)
  design_for <- function(chosen) {
    if (is.null(sampler)) rows_of(records$design, chosen) else sampler(chosen, request$max_rows, request$isSteady)
  }
  summed <- function(chosen, tell, part) in_pieces(chosen, tell, function(piece) part(design_for(piece)))
  terms_of <- function(design) gradient_terms(model, design, tensors$coefficients)
  # The node wants a value for each parameter.
  padded <- function(sum, skipped = 0) {
    values <- numeric(sum(lengths(tensors)))
    values[skipped + seq_along(sum$values)] <- sum$values
    utils::modifyList(sum, list(values = values))
  }
  # The last row is never complete: the node adds all further sums to it.
  complete_rows <- function() min(filled_rows(tensors$sums), SUM_ROWS - 1)
  appended <- function(row) padded(list(values = row), sum(lengths(tensors)) - (SUM_ROWS - complete_rows()) * length(row))
  gradient_sum <- function(chosen, tell) {
    padded(summed(chosen, tell, function(design) list(values = summed_gradients(terms_of(design)))))
  }
  list(
    layout = layout_of(model, version),
    digests = records$digests,
    unit = if (!is.null(sampler)) "person",
    base = base_of(model, version),
    begin = function(max_rows, isSteady) request <<- list(max_rows = max_rows, isSteady = isSteady),
    read = function() unlist(tensors, use.names = FALSE),
    write = function(parameters) tensors <<- tensors_of(model, parameters),
    exact_sum = function(chosen, norm, tell) {
      state <- exact_state(tensors$sums, complete_rows())
      sum <- summed(chosen, tell, function(design) list(row = exact_statistics(model, state, design)))
      appended(norm * exact_row(state, sum$row, records$counts))
    },
    clipped_sum = function(chosen, norm, tell) {
      state <- private_state(tensors$sums, complete_rows())
      sum <- summed(chosen, tell, function(design) list(row = private_statistics(model, state, design)))
      c(appended(norm * sum$row), list(within = length(chosen)))
    },
    clipped_gradients = function(chosen, norm, tell) {
      padded(summed(chosen, tell, function(design) clipped_gradients(terms_of(design), norm)))
    },
    gradient_sum = gradient_sum,
    newton_sum = function(chosen, tell) {
      # The node divides by the number of persons, from which the degrees of freedom of a Newton fit do not follow.
      if (!is.null(sampler)) return(gradient_sum(chosen, tell))
      sum <- summed(chosen, tell, function(design) list(values = newton_sum(terms_of(design), tensors)))
      padded(list(values = with_organization(sum$values)))
    },
    update = function(chosen, epochs, batch, learning_rate, tell) {
      for (epoch in seq_len(epochs)) {
        order <- chosen[sample.int(length(chosen))]
        for (piece in split(order, (seq_along(order) - 1) %/% batch)) {
          step <- learning_rate / length(piece) * summed_gradients(terms_of(design_for(piece)))
          tensors$coefficients <<- tensors$coefficients - step
          tell()
        }
      }
      epochs * ceiling(length(chosen) / batch)
    },
    evaluate = function(chosen, bound, tell) {
      metrics <- if (bound >= NO_LOSS_CAP) uncapped_metrics else bounded_metrics
      summed(chosen, tell, function(design) metrics(terms_of(design), bound))
    }
  )
}

layout_of <- function(model, version) {
  columns <- ncol(model$scaling)
  layout <- list(coefficients = columns, information = c(columns, columns), totals = length(MEAN_TOTALS))
  if (version == 1) layout else c(layout, list(sums = c(SUM_ROWS, row_length(columns))))
}

start_of <- function(model, version = GLM_VERSION) c(model$start, numeric(sum(vapply(layout_of(model, version)[-1], prod, 0))))

# The tensors in a vector of parameters of either version.
tensors_of <- function(model, parameters = start_of(model)) {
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

# All that organizations have to have agreed on, for them to find out whether they have.
public_text <- function(model, version = GLM_VERSION) {
  said <- list(
    paste("althing glm", version), deparse1(model$formula), model$family$family, model$family$link,
    deparse1(model$weights), by_name(model$bounds), by_name(model$levels), lapply(model$contrasts, deparse1),
    rownames(model$scaling)
  )
  as.character(jsonlite::toJSON(c(said, model$person), auto_unbox = TRUE, digits = NA, null = "null"))
}

by_name <- function(list) list[sort(as.character(names(list)))]

text_hash <- function(text) paste(format(openssl::sha256(charToRaw(enc2utf8(text)))), collapse = "")
