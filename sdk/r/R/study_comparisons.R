#' Crude effects, counts of levels and subgroups
#'
#' [study_glm()], [study_coxph()] and their [analyses][study_analyses] take three further arguments for the tables of a
#' paper, in exact studies only.
#'
#' `crude = TRUE` also fits each term alone, on the same records. `level_counts = TRUE` counts the records and events at
#' each level. `subgroups = list(effect = "arm", by = c("sex", "I(age >= 65)"))` estimates one term's effect in subgroups,
#' and tests each interaction.
#'
#' `summary()` prints the node's tables, which `tables` has as text, and `plot(fit, subgroups = TRUE)` draws the forest
#' plot. The data frames `crude`, `level_counts` and `subgroups` of the fit have the numbers, on the coefficients' scale.
#' A hidden count is `NA`.
#'
#' @name study_comparisons
NULL

COEFFICIENT_FIELDS <- c(estimate = "estimate", std.error = "standardError", p.value = "pValue", conf.low = "lower", conf.high = "upper")
COUNT_FIELDS <- c(records = "records", events = "events")

# shown: the answer without the counts that the node's tables hide.
comparison_frames <- function(shown) {
  coefficients <- function(one) frame_of(one$coefficients, c(term = "term"), COEFFICIENT_FIELDS)
  counts <- function(one) cbind(term = one$term, frame_of(one$levels, c(level = "level"), COUNT_FIELDS))
  subgroups <- function(one) {
    stacked(lapply(one$levels, function(level) {
      effects <- coefficients(level)
      cbind(by = one$term, frame_of(list(level), c(level = "level"), COUNT_FIELDS), effects, p.interaction = number_in(one[["interaction"]], "pValue"))
    }))
  }
  frame <- function(parts, rows_of) if (length(parts) > 0) stacked(lapply(parts, rows_of))
  given(
    crude = frame(shown[["crude"]], coefficients), level_counts = frame(shown[["levelCounts"]], counts),
    subgroups = frame(Filter(function(one) is.null(one[["refused"]]), shown[["subgroups"]]$by), subgroups)
  )
}

hidden_count_notes <- function(fit) Filter(function(note) startsWith(note, "*"), as.character(fit$section$notes))

# The columns of broom.helpers::model_get_n(), which also has a row for each reference level.
count_by_coefficient <- function(fit) {
  counts <- fit[["level_counts"]]
  rows <- data.frame(term = as.character(unique(names(fit$coefficients))), n_obs = NA_real_)
  if (NROW(counts) == 0) return(rows)

  # A yes-no column is a number in the formula, so its term stands for all records.
  known <- data.frame(term = paste0(counts$term, counts$level), n_obs = counts$records, n_event = counts$events)
  rbind(known, cbind(rows, n_event = NA_real_)[!rows$term %in% known$term, ])
}

# The labels, counts and p-values are those of the node's table, whose rows are in the answer's order.
plot_subgroups <- function(fit, term, chosen) {
  effect <- fit$answer[["subgroups"]]$effect
  if (is.null(effect)) stop("The fit has no subgroups. Ask for them with `subgroups = list(effect = ..., by = ...)`.", call. = FALSE)
  places <- Find(function(one) one$term == effect, fit_design(fit)$terms)$coefficients + 1
  terms <- names(fit$coefficients)[places]
  index <- match(term %||% terms[1], terms)
  if (is.na(index)) stop("`term` must be one of ", printable(toString(terms)), ".", call. = FALSE)
  tables <- Filter(function(table) names(table)[1] == "Subgroup", fit$tables)
  table <- tables[[index]]

  within <- function(level) level$coefficients[[index]]
  parts <- lapply(fit$answer$subgroups$by, function(one) c(list(list()), lapply(one$levels, within)))
  rows <- frame_of(c(fit$answer$coefficients[places[index]], unlist(parts, recursive = FALSE)), numbers = ESTIMATE_FIELDS)

  counts <- do.call(paste, c(table[intersect(c("Events", "Records"), names(table))], sep = "/"))
  labels <- ifelse(nzchar(table$Records), paste0(trimws(table$Subgroup), " (", counts, ")"), table$Subgroup)
  isLevel <- startsWith(table$Subgroup, "  ")
  chosen <- utils::modifyList(list(main = sub("^[^:]*: ", "", names(tables)[index])), chosen)
  notes <- stats::setNames(table[ncol(table) - 1:0], c(names(table)[ncol(table) - 1], "Interaction p"))
  heading <- paste0("Subgroup (", if ("Events" %in% names(table)) "events/", "records)")
  invisible(cbind(subgroup = table$Subgroup, plot_forest(rows, labels, fit[["ratio"]], chosen, notes, heading, isLevel)))
}
