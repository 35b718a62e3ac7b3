#' Plot a study's result
#'
#' A fit gives a forest plot, or a spline's curve. Survival and incidence give their curves, a meta-analysis the forest
#' plot of one term, and a validation its calibration. Intervals and bands are at 0.95. For a paper's figures, see
#' [study_report()].
#'
#' @param x One result of a [study][althing_study].
#' @param term For a fit, the variable of a spline, such as `"age"`. A forest plot leaves splines out, so a fit with no other
#'   terms shows its first spline. For a meta-analysis, a coefficient's name; the default is the first after the intercept.
#' @param subgroups Whether to draw the fit's [subgroups][study_comparisons]. `term` may then name a coefficient of the effect.
#' @param at_risk Whether to print the numbers at risk below the curves. By default they are printed if there is room.
#'   To draw on the plot afterwards, pass `FALSE`.
#' @param ... Graphical parameters, such as `main` or `xlab`.
#' @return The plotted values as a data frame, invisibly.
#' @name study_plots
NULL

#' @rdname study_plots
#' @export
plot.althing_fit <- function(x, term = NULL, ..., subgroups = FALSE) {
  if (subgroups) return(plot_subgroups(x, term, list(...)))
  splines <- Filter(function(one) !is.null(one$curve), unclass(x$answer[["splines"]]))
  rows <- tidy.althing_fit(x, conf.int = TRUE)
  for (one in x$answer[["splines"]]) rows <- rows[!grepl(one$term, rows$term, fixed = TRUE), ]
  rows <- rows[rows$term != "(Intercept)", ]
  if (is.null(term) && nrow(rows) > 0) {
    printed <- printed_terms(x)
    rows <- rows[order(match(rows$term, printed$term)), ]
    printed <- printed[match(rows$term, printed$term), ]
    labels <- ifelse(is.na(printed$label), rows$term, printed$label)
    return(plot_forest(rows, labels, x[["ratio"]], list(...), estimate_notes(printed$effect, x[["ratio"]])))
  }

  spline <- Find(function(one) is.null(term) || term %in% c(one$variable, one$term), splines)
  if (is.null(spline)) stop("The fit has no such term to plot. `term` names the variable of a spline.", call. = FALSE)
  rows <- on_ratio_scale(frame_of(spline$curve$points, numbers = c(value = "value", ESTIMATE_FIELDS)), x[["ratio"]])
  open_plot(
    rows$value, unlist(rows[-1]), list(...), log = if (is.null(x[["ratio"]])) "" else "y", xlab = column_label(x, spline$variable),
    ylab = paste0(effect_name(x[["ratio"]], "Difference"), ", against ", spline$curve$reference)
  )
  draw_band(rows$value, rows, 1)
  graphics::abline(h = as.numeric(!is.null(x[["ratio"]])), lty = 2)
  invisible(rows)
}

#' @rdname study_plots
#' @export
plot.althing_kaplan_meier <- function(x, ..., at_risk = NULL) {
  plot_times(x, level_labels(x, x$answer[["by"]], x$points$strata), 1, "Survival", list(...), choose_at_risk(x, at_risk))
}

#' @rdname study_plots
#' @export
plot.althing_cumulative_incidence <- function(x, ..., at_risk = NULL) {
  causes <- level_labels(x, x$answer[["event"]], x$rows$cause)
  curves <- paste(causes, level_labels(x, x$answer[["by"]], x$rows$strata), sep = ", ")
  plot_times(x, curves, 0, "Cumulative incidence", list(...), choose_at_risk(x, at_risk))
}

# Returns the node's table of the numbers at risk, or NULL. By default, it may take up to half of the figure.
choose_at_risk <- function(result, isWanted) {
  table <- result$tables[["Numbers at risk"]]
  if (is.null(table)) return(NULL)
  lines <- 6 + sum(lengths(strsplit(wrap_labels(names(table)[-1], 0.3 * graphics::par("fin")[1]), "\n", fixed = TRUE)))
  if (isWanted %||% (lines * graphics::par("csi") <= 0.5 * graphics::par("fin")[2])) table
}

#' @rdname study_plots
#' @export
plot.althing_meta_analysis <- function(x, term = NULL, ...) {
  term <- named_sites(term, x$site_names)
  rows <- x$rows[x$rows$term == (term %||% c(setdiff(x$rows$term, "(Intercept)"), "(Intercept)")[1]), ]
  if (nrow(rows) == 0) stop("`term` must be one of ", printable(toString(unique(x$rows$term))), ".", call. = FALSE)
  # One site's estimate has nothing to be pooled with.
  if (sum(rows$model == "site") == 1) rows <- rows[rows$model == "site", ]
  rows$effect <- printed_site_effects(x, rows)
  rows <- rows[order(rows$site), ]

  headings <- grep("^  ", x$tables[["Estimates by site"]][[1]], value = TRUE, invert = TRUE)
  title <- if (length(headings) > 0) headings[match(rows$term[1], unique(x$rows$term))] else rows$term[1]
  sites <- ifelse(is.na(rows$not.adjusted.for), rows$site, paste0(rows$site, " (not adjusted for ", rows$not.adjusted.for, ")"))
  labels <- ifelse(is.na(rows$site), sub("FullyAdjusted effects", " effects, fully adjusted", paste(rows$model, "effects")), sites)
  notes <- estimate_notes(rows$effect, x$answer[["ratio"]])
  plot_forest(rows[names(rows) != "effect"], labels, x$answer[["ratio"]], utils::modifyList(list(main = title), list(...)), notes)
}

# The estimates of one term's rows as the node's tables print them. Those have the terms in the answer's order.
printed_site_effects <- function(result, rows) {
  find_table <- function(heading) Find(function(table) names(table)[1] == heading, result$tables)
  bySite <- find_table("Term and site")
  if (is.null(bySite)) return(NA_character_)
  isSite <- startsWith(bySite[[1]], "  ")
  own <- bySite[isSite & cumsum(!isSite) == match(rows$term[1], unique(result$rows$term)), ]
  # The node marks a site that omits terms, and gives a shared name two more characters of its id than site_names() does.
  named <- sub("\\(\u2026..(.{6}\\))$", "(\\1", sub(" \u2021$", "", trimws(own[[1]])))
  sites <- own[[2]][match(rows$site[rows$model == "site"], named)]
  if (length(sites) == 1) return(sites)

  isPooled <- function(term) sum(result$rows$term == term & result$rows$model == "site") > 1
  fixed <- result$rows[startsWith(result$rows$model, "fixed") & vapply(result$rows$term, isPooled, NA), ]
  pooled <- Find(function(table) "Fixed effect" %in% names(table), result$tables)
  c(sites, t(pooled[fixed$term == rows$term[1], c("Fixed effect", "Random effects")]))
}

#' @rdname study_plots
#' @export
plot.althing_validation <- function(x, ...) {
  groups <- (x$answer[["crossValidated"]] %||% x$answer$apparent)$calibration
  if (length(groups) == 0) stop("There are too few records for a calibration plot.", call. = FALSE)
  observed <- frame_of(lapply(groups, `[[`, "observed"), numbers = ESTIMATE_FIELDS)
  rows <- cbind(frame_of(groups, numbers = c(predicted = "predicted")), observed)
  open_plot(unlist(rows), unlist(rows), list(...), xlab = "Predicted", ylab = "Observed")
  graphics::abline(0, 1, lty = 2)
  graphics::segments(rows$predicted, rows$conf.low, y1 = rows$conf.high)
  graphics::points(rows$predicted, rows$estimate, pch = 16)
  invisible(rows)
}

# Removes the I() around an expression.
bare_term <- function(text) sub("^I\\((.*)\\)$", "\\1", text)

# The job's `labels` give a column or a term a text, or a list with `label` and `levels`. A term's spacing may differ.
labels_for <- function(result, column) {
  spell <- function(text) bare_term(gsub(" ", "", text, fixed = TRUE))
  keys <- names(result[["labels"]])
  key <- c(intersect(keys, column), if (is_expression(column)) keys[spell(keys) == spell(column)])
  given <- if (length(key) > 0) result$labels[[key[1]]]
  if (is.list(given)) given else list(label = given)
}

is_expression <- function(column) isTRUE(grepl("[(<>=!%]", column))

column_label <- function(result, column) labels_for(result, column)[["label"]] %||% column

level_labels <- function(result, column, levels) {
  known <- labels_for(result, column)[["levels"]]
  words <- if (is_expression(column)) list(`FALSE` = "no", `TRUE` = "yes")
  vapply(levels, USE.NAMES = FALSE, FUN.VALUE = "", function(level) {
    word <- words[[level]] %||% level
    known[[level]] %||% known[[word]] %||% word
  })
}

# A fit's terms with their labels and estimates, as the node's table of coefficients prints them and in its order. That
# lists a factor's levels under its name.
printed_terms <- function(fit) {
  if (length(fit$tables) == 0) return(data.frame(term = character(), label = character(), effect = character()))
  table <- fit$tables[[1]]
  labels <- table[[1]]
  isLevel <- startsWith(labels, "  ")
  labels[isLevel] <- paste0(labels[!isLevel][cumsum(!isLevel)], ": ", trimws(labels))[isLevel]
  terms <- table[["Term"]] %||% vapply(fit$answer$coefficients, `[[`, "", "term")[seq_along(labels)]
  data.frame(term = terms, label = labels, effect = table[[2]])[nzchar(terms), ]
}

# chosen: the caller's graphical parameters, which replace those in `...`.
open_plot <- function(x, y, chosen, ...) {
  corners <- list(x = range(x, finite = TRUE), y = range(y, finite = TRUE), type = "n")
  do.call(graphics::plot, utils::modifyList(c(corners, list(...)), chosen))
}

effect_name <- function(ratio, otherwise) if (is.null(ratio)) otherwise else paste0(sub("(.)", "\\U\\1", ratio, perl = TRUE), " ratio")

on_ratio_scale <- function(rows, ratio) {
  if (!is.null(ratio)) rows[names(ESTIMATE_FIELDS)] <- exp(rows[names(ESTIMATE_FIELDS)])
  rows
}

# Breaks labels into lines that fit this width, so that the edge of the figure cuts none off.
wrap_labels <- function(labels, widthInches) {
  vapply(labels, USE.NAMES = FALSE, FUN.VALUE = "", function(label) {
    share <- widthInches / graphics::strwidth(label, "inches")
    if (share >= 1) return(label)
    width <- max(4, floor(0.85 * share * nchar(label)))
    broken <- gsub(sprintf("(\\S{%d})(?=\\S)", width), "\\1 ", label, perl = TRUE)
    paste(strwrap(broken, width + 1), collapse = "\n")
  })
}

estimate_notes <- function(texts, ratio) {
  stats::setNames(list(replace(texts, is.na(texts), "")), paste(effect_name(ratio, "Coefficient"), "(95% CI)"))
}

# notes: named columns of text for the right side of the rows. heading: the title of the labels.
# isLevel: if given, the labels start at the left edge, with these indented and the others in bold.
plot_forest <- function(rows, labels, ratio, chosen, notes, heading = NULL, isLevel = NULL) {
  rows <- on_ratio_scale(rows, ratio)
  at <- rev(seq_len(nrow(rows)))
  none <- as.numeric(!is.null(ratio))
  notes <- Map(c, names(notes), notes)
  measure_widths <- function() vapply(notes, function(texts) max(graphics::strwidth(texts, "inches")), 0)
  # On a small device, all text shrinks until the notes leave room for the axes.
  before <- graphics::par(c("cex", "mai"))
  on.exit(graphics::par(before))
  graphics::par(cex = before$cex * min(1, 0.3 * graphics::par("fin")[1] / sum(measure_widths())))
  widths <- measure_widths() + 0.15
  labels <- wrap_labels(labels, 0.35 * graphics::par("fin")[1] - 0.4)
  indents <- if (is.null(isLevel)) 0 else 0.2 * isLevel
  fonts <- if (is.null(isLevel)) 1 else ifelse(isLevel, 1, 2)
  labelWidths <- indents + mapply(graphics::strwidth, labels, font = fonts, MoreArgs = list(units = "inches"))
  margins <- replace(graphics::par("mai"), 2, max(labelWidths, graphics::strwidth(c("", heading), "inches")) + 0.4)
  margins[4] <- sum(widths) + 0.15
  graphics::par(mai = margins)
  # A title is centered on the axes, so the nearer edge of the figure limits its width.
  room <- graphics::par("pin")[1] + 2 * min(margins[c(2, 4)]) - 0.2
  if (is_text(chosen[["main"]])) chosen$cex.main <- chosen[["cex.main"]] %||% min(1.2, room / graphics::strwidth(chosen$main, "inches", font = 2))

  open_plot(
    c(none, unlist(rows[names(ESTIMATE_FIELDS)])), c(0.5, nrow(rows) + 0.5), chosen, log = if (none) "x" else "", yaxt = "n",
    xlab = effect_name(ratio, "Coefficient"), ylab = ""
  )
  top <- graphics::grconvertY(1, "npc") + graphics::strheight("M")
  if (is.null(isLevel)) {
    # axis() would leave out labels that overlap.
    graphics::mtext(labels, 2, 1, at = at, las = 1, cex = graphics::par("cex"))
  } else {
    edges <- graphics::grconvertX(graphics::grconvertX(0, "nfc", "inches") + 0.2 + c(0, indents), "inches")
    graphics::text(edges, c(top, at), c(heading, labels), adj = 0, font = c(1, fonts), xpd = NA)
  }
  starts <- graphics::grconvertX(1, "npc", "inches") + 0.15 + cumsum(widths) - widths
  for (index in seq_along(notes)) graphics::text(graphics::grconvertX(starts[index], "inches"), c(top, at), notes[[index]], adj = 0, xpd = NA)
  graphics::abline(v = none, lty = 2)
  graphics::segments(rows$conf.low, at, rows$conf.high)
  graphics::points(rows$estimate, at, pch = 15)
  invisible(rows)
}

# groups: the curve of each row. start: every curve's value at time 0. at_risk: the node's table of those numbers, or NULL.
plot_times <- function(result, groups, start, title, chosen, at_risk = NULL) {
  rows <- as.data.frame(result)
  if (!is.null(at_risk)) {
    names(at_risk)[-1] <- wrap_labels(names(at_risk)[-1], 0.3 * graphics::par("fin")[1])
    lines <- 4 + cumsum(c(1, lengths(strsplit(names(at_risk)[-1], "\n", fixed = TRUE))))
    margins <- graphics::par("mai")
    margins[1] <- (max(lines) + 1) * graphics::par("csi")
    margins[2] <- max(margins[2], graphics::strwidth(c("Number at risk", names(at_risk)[-1]), "inches", font = 2) + 0.4)
    before <- graphics::par(mai = margins)
    on.exit(graphics::par(before))
  }

  # As in the report, the curves of a rare event get a part of the axis.
  farthest <- max(0, abs(unlist(rows[names(ESTIMATE_FIELDS)]) - start), na.rm = TRUE)
  reach <- Find(function(one) one >= farthest, c(0.01, 0.025, 0.05, 0.1, 0.25)) %||% 1
  open_plot(c(0, rows$time), abs(start - c(0, reach)), chosen, xlab = column_label(result, result$answer[["time"]]), ylab = title)
  if (!is.null(at_risk)) draw_at_risk(at_risk, lines, isColored = start == 1)
  for (index in seq_along(unique(groups))) {
    curve <- rows[groups == unique(groups)[index], ]
    levels <- rbind(start, curve[names(ESTIMATE_FIELDS)])
    # A private or grouped curve is known only at its points, which straight lines join.
    steps <- rep(seq_len(nrow(levels)), each = 2)
    ends <- if (is.null(result$promise) && is.null(result$answer[["isGrouped"]])) c(steps[-1], nrow(levels)) else steps
    draw_band(c(0, curve$time)[ends], levels[steps, ], index)
  }
  labels <- wrap_labels(unique(groups), graphics::par("pin")[1] - 0.8)
  spacing <- max(lengths(strsplit(labels, "\n", fixed = TRUE)))
  graphics::legend(if (start == 1) "bottomleft" else "topleft", labels, col = seq_along(labels), lwd = 2, bty = "n", y.intersp = spacing)
  invisible(rows)
}

# lines: the lines of the bottom margin at which the heading and each group end. isColored: whether a group has one curve.
draw_at_risk <- function(table, lines, isColored) {
  write <- function(texts, line, ...) graphics::mtext(texts, 1, line - 1, cex = graphics::par("cex"), ...)
  edge <- graphics::grconvertX(0.01, "nfc")
  times <- as.numeric(gsub(",", "", table[[1]], fixed = TRUE))
  # As axis() does with its labels, this leaves out a time whose numbers would overlap those before it.
  room <- max(graphics::strwidth(unlist(table))) + graphics::strwidth(" ")
  visible <- which(times >= graphics::par("usr")[1] & times <= graphics::par("usr")[2])
  kept <- Reduce(function(kept, row) c(kept, if (all(times[row] - times[kept] >= room)) row), visible, integer())
  if (length(kept) == 0) return()

  write("Number at risk", lines[1], at = edge, adj = 0, font = 2)
  write(table[[1]][kept], lines[1], at = times[kept], font = 2)
  for (index in seq_along(table)[-1]) {
    write(names(table)[index], lines[index], at = edge, adj = 0, col = if (isColored) index - 1 else 1)
    write(table[[index]][kept], lines[index], at = times[kept])
  }
}

draw_band <- function(x, rows, color) {
  known <- which(!is.na(rows$conf.low + rows$conf.high))
  band <- c(rows$conf.low[known], rev(rows$conf.high[known]))
  graphics::polygon(x[c(known, rev(known))], band, col = grDevices::adjustcolor(color, 0.15), border = NA)
  graphics::lines(x, rows$estimate, col = color, lwd = 2)
}
