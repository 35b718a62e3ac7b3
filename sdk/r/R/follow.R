# A failed or waiting job may resume; the others never do.
ENDED <- c("completed", "aborted", "rejected", "failed", "expired", "missed")
CURVES <- c(evaluationLoss = "loss", accuracy = "accuracy", meanError = "off by", epsilonSpent = "epsilon")
# For a rare outcome, calibration replaces accuracy.
RARE_CURVES <- c(meanPredicted = "mean predicted", observedRate = "observed", CURVES[c("evaluationLoss", "epsilonSpent")])
# Only a final evaluation has these.
SKILLS <- c(auc = "AUC", r2 = "R squared", concordance = "concordance")
# How often a job without a known number of rounds repeats its estimate.
PROGRESS_SECONDS <- 10

#' Follow a job to its end
#'
#' Prints each round as it is agreed, and plots the rounds in interactive sessions. The default training without noise
#' prints its phase and an estimate of the time left, in place of its rounds.
#'
#' @param node A node, from [althing_connect()].
#' @param job A job's id.
#' @param plot Whether curves are drawn on the current graphics device after each round.
#' @return The finished job, invisibly. `as.data.frame` converts it to one row per round.
#' @export
althing_follow <- function(node, job, plot = interactive()) {
  shown <- character()
  show_progress <- build_progress_printer()
  invisible(until_ended(node, job, function(detail) {
    show_progress(detail)
    detail$history <- if (is.null(detail[["progress"]])) smoothed(detail$history) else list()
    rounds <- vapply(unclass(detail$history), round_text, "", detail)
    final <- if (!is.null(detail$finalEvaluation)) round_text(detail$finalEvaluation, detail, "final model")
    covered <- if (detail$state == "completed") printable(detail[["coverage"]][["summary"]])
    lines <- setdiff(c(rounds, final, covered, state_text(detail)), shown)
    if (length(lines) == 0) return()
    writeLines(lines)
    shown <<- c(shown, lines)
    if (plot && length(detail$history) > 0) {
      draw_rounds(as.data.frame(detail), curves_of(detail), detail$finalEvaluation)
    }
  }))
}

# Returns a function that prints each new phase of a running job, and repeats its estimate from time to time.
build_progress_printer <- function() {
  phase <- ""
  reported <- Sys.time()
  function(job) {
    progress <- job[["progress"]]
    if (is.null(progress) || job$state != "running") return()
    if (progress$phase == phase && difftime(Sys.time(), reported, units = "secs") < PROGRESS_SECONDS) return()
    phase <<- progress$phase
    reported <<- Sys.time()
    writeLines(paste(c(phase, describe_time_left(progress[["secondsLeft"]])), collapse = ", "))
  }
}

describe_time_left <- function(seconds) {
  if (is.null(seconds)) return(NULL)
  if (seconds < 90) sprintf("about %.0f s left", seconds) else sprintf("about %.0f min left", seconds / 60)
}

# The job as it ended; `show` is told how it stands now and after each of its steps.
until_ended <- function(node, job, show = function(detail) NULL, isReady = function(detail) detail$state %in% ENDED,
                        detail = node$job$show(job = job)) {
  show(detail)
  if (isReady(detail)) return(detail)
  # From the first event on: none falls between the look and the stream.
  althing_events(node, job = detail$id, after = 0, on_event = function(event) {
    if (!event$type %in% c("job.round", "job.state", "job.held")) return(NULL)
    detail <- node$job$show(job = detail$id)
    show(detail)
    if (isReady(detail)) detail
  })
}

# The names of a job's curves. A job without noise is charged nothing, which must not read as epsilon 0.
curves_of <- function(job) setdiff(names(CURVES), if (is.null(job$promise)) "epsilonSpent")

# The curves of which a round's values are mostly noise, or distorted by a cap on errors.
noisy_curves <- function(one) {
  if (isTRUE(one[["tooNoisy"]])) return(setdiff(names(CURVES), "epsilonSpent"))
  if (isTRUE(one[["lossTooNoisy"]]) || !is.null(one[["errorCap"]])) "evaluationLoss"
}

round_text <- function(one, job, title = sprintf("round %d", one$round + 1L)) {
  protections <- vapply(unclass(job$disclosure$items), function(item) item$protection, "")
  isExact <- (is.null(job$promise) || "exact" %in% protections) && isTRUE(one$epsilonSpent == 0)
  titles <- if (isTRUE(one[["majorityAccuracy"]] > 0.8) && !isTRUE(one[["tooNoisy"]])) RARE_CURVES else CURVES
  known <- setdiff(intersect(names(titles), names(one)), c(noisy_curves(one), if (isExact) "epsilonSpent"))
  texts <- vapply(known, function(name) estimate_text(one[[name]], one[[paste0(name, "Interval")]]), "")
  figures <- c(if (isTRUE(one$tooNoisy)) "metrics too noisy to show", describe_skills(one), paste(titles[known], texts))
  if (!is.null(one[["errorCap"]]) && !isTRUE(one$tooNoisy)) {
    figures <- c(figures, sprintf("errors capped at %.3g", one[["errorCap"]]))
  }
  if (!is.null(one[["smoothedPoints"]])) figures <- c(figures, sprintf("mean of %d evaluations", one$smoothedPoints))
  if (isExact) figures <- c(figures, "exact, no differential privacy")
  paste(c(title, sprintf("%d organizations", length(one$survivors)), figures), collapse = ", ")
}

describe_skills <- function(one) {
  ends <- one[["aucInterval"]] %||% c(0.5, 0.5)
  # The interval of R squared in version 0.4.0 does not allow for the records beyond its caps.
  isDistorted <- !is.null(one[["errorCap"]]) && !isTRUE(one[["coversSampling"]])
  if (isTRUE(one[["tooNoisy"]]) || isDistorted || (ends[[1]] < 0.2 && ends[[2]] > 0.9)) return(NULL)
  known <- intersect(names(SKILLS), names(one))
  paste(SKILLS[known], vapply(known, function(name) estimate_text(one[[name]], one[[paste0(name, "Interval")]]), ""))
}

# "0.77 (0.70 to 0.84)": a value and its 95 % interval, to two significant digits of the interval's width.
estimate_text <- function(value, interval) {
  ends <- as.numeric(unlist(interval))
  if (length(ends) == 0 || ends[1] == ends[2]) return(sprintf("%.3g", as.numeric(value)))
  texts <- formatC(c(value, ends), format = "f", digits = max(0, 1 - floor(log10(diff(ends)))))
  sprintf("%s (%s to %s)", texts[1], texts[2], texts[3])
}

state_text <- function(job) {
  printable(paste0(job$name, ": ", job$state, if (!is.null(job$reason)) paste0(" (", job$reason, ")")))
}

# Curves with their 95 % bands, and the final evaluation as a point with an error bar.
draw_rounds <- function(rounds, curves = names(CURVES), final = NULL) {
  for (row in seq_len(nrow(rounds))) {
    rounds[row, intersect(noisy_curves(rounds[row, ]), names(rounds))] <- NA
  }
  hidden <- noisy_curves(final)
  final <- final[setdiff(names(final), c(hidden, paste0(hidden, "Interval")))]
  drawn <- Filter(function(name) !all(is.na(rounds[[name]])), intersect(curves, names(rounds)))
  known <- utils::head(intersect(curves, c(drawn, names(final))), 3)
  before <- graphics::par(mfrow = c(1, max(1, length(known))))
  on.exit(graphics::par(before))
  for (name in known) draw_curve(rounds, name, if (name != "epsilonSpent") final)
}

draw_curve <- function(rounds, name, final) {
  rounds <- rounds[which(!is.na(rounds[[name]])), , drop = FALSE]
  x <- rounds$round + 1
  band <- c(rounds[[paste0(name, "Low")]], rev(rounds[[paste0(name, "High")]]))
  ends <- unlist(final[[paste0(name, "Interval")]])
  graphics::plot(
    NULL, xlab = "round", ylab = "", main = CURVES[[name]], xlim = range(1, x, final[["round"]] + 1),
    ylim = if (name == "accuracy") c(0, 1) else range(rounds[[name]], band, final[[name]], ends)
  )
  if (length(band) > 0) graphics::polygon(c(x, rev(x)), band, col = "grey85", border = NA)
  if (length(x) > 0) graphics::lines(x, rounds[[name]], type = "o", pch = 20)
  if (is.null(final[[name]])) return(invisible())
  at <- final[["round"]] + 1
  graphics::points(at, final[[name]], pch = 19, col = "firebrick")
  if (!is.null(final[["errorCap"]])) graphics::title(sub = sprintf("final model: errors capped at %.3g", final[["errorCap"]]))
  if (length(ends) > 0) graphics::segments(at, ends[1], at, ends[2], col = "firebrick")
}
