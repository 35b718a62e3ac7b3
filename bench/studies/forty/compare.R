# Compares a study's numbers with R's. Each compare_ function returns a data frame with a row for each number, whose `gap`
# is its distance from R's as a multiple of the tolerance. The gap is NA if the study withheld the number.

ESTIMATE_TOLERANCE <- 0.01 # of R's standard error
ERROR_TOLERANCE <- 0.01 # relative
TEST_TOLERANCE <- 0.01 # of the normal deviate that has the p-value, and relative above 1
NUMBER_TOLERANCE <- 0.001 # relative
SMALLEST_P <- 1e-10

measure_gaps <- function(what, ours, theirs, tolerance, scale = identity) {
  ours <- as.numeric(unlist(ours))
  theirs <- as.numeric(unlist(theirs))
  if (length(ours) != length(theirs) || length(ours) == 0) stop("The study has ", length(ours), " values of ", what[1], ", and R ", length(theirs), ".")
  gap <- abs(scale(ours) - scale(theirs)) / pmax(as.numeric(tolerance), 1e-9)
  data.frame(what, ours, theirs, gap)[!is.na(theirs), ]
}

compare_counts <- function(what, ours, theirs) measure_gaps(what, ours, theirs, 0.5)

compare_numbers <- function(what, ours, theirs) measure_gaps(what, ours, theirs, NUMBER_TOLERANCE * abs(unlist(theirs)))

compare_p <- function(what, ours, theirs) {
  deviate <- function(p) -qnorm(pmin(pmax(p, SMALLEST_P), 1) / 2)
  measure_gaps(paste("p of", what), ours, theirs, TEST_TOLERANCE * pmax(1, deviate(unlist(theirs))), deviate)
}

compare_estimates <- function(what, estimate, error, their_estimate, their_error) {
  rbind(
    measure_gaps(what, estimate, their_estimate, ESTIMATE_TOLERANCE * their_error),
    measure_gaps(paste("SE of", what), error, their_error, ERROR_TOLERANCE * their_error)
  )
}

# Estimates, standard errors and p-values. With `covariance`, or if R's summary has no p-values, those are the normal ones.
tabulate_pooled <- function(fit, covariance = NULL) {
  if (inherits(fit, "multinom")) {
    table <- cbind(c(t(coef(fit))), sqrt(diag(vcov(fit))))
  } else if (inherits(fit, "survreg")) {
    table <- summary(fit)$table
  } else {
    table <- as.matrix(coef(if (inherits(fit, "summary.coxph")) fit else summary(fit)))
  }
  error <- table[, Find(function(name) name %in% colnames(table), c("robust se", "se(coef)")) %||% 2]
  if (!is.null(covariance)) error <- sqrt(diag(covariance))
  column <- grep("^(Pr|p$)", colnames(table))
  p <- if (is.null(covariance) && length(column) == 1) table[, column] else 2 * pnorm(-abs(table[, 1] / error))
  data.frame(estimate = table[, 1], error, p)
}

# The coefficients must be in R's order. ours: a fit, or its tidy rows.
compare_fit <- function(ours, theirs, covariance = NULL) {
  if (!is.data.frame(ours)) ours <- generics::tidy(ours)
  if (!is.data.frame(theirs)) theirs <- tabulate_pooled(theirs, covariance)
  rbind(compare_estimates(ours$term, ours$estimate, ours$std.error, theirs$estimate, theirs$error), compare_p(ours$term, ours$p.value, theirs$p))
}

compare_mixed <- function(ours, theirs) {
  deviations <- function(fit) sort(subset(as.data.frame(lme4::VarCorr(fit)), is.na(var2))$sdcor)
  expected <- deviations(theirs)
  rbind(compare_fit(ours, theirs), measure_gaps("SD of a random effect", deviations(ours), expected, ERROR_TOLERANCE * expected))
}

# The last column of both tables has the p-values.
compare_tests <- function(what, ours, theirs) {
  p <- function(table) as.data.frame(table)[[ncol(table)]]
  compare_p(what, p(ours), p(theirs))
}

# The study's bands are on the log scale, from which the standard errors follow.
compare_curves <- function(rows, estimate, error) {
  spread <- log(rows$estimate / rows$conf.low) / qnorm(0.975)
  compare_estimates(paste(rows$strata, "at", rows$time), rows$estimate, spread * rows$estimate, estimate, error)
}

# Compares Table 1's columns, in order. theirs: for each column, R's summary by group and its test.
# fields: those that R's summary of a number has.
compare_table_one <- function(table, theirs, fields = c("q1", "median", "q3")) {
  rows <- subset(as.data.frame(table), !is.na(group) | !is.na(withheld))
  do.call(rbind, Map(function(own, expected) {
    what <- own$column[1]
    summary <- expected[[1]]
    if (is.table(summary)) {
      if (length(own$count) * 2 == length(summary)) summary <- summary[2, ]
      cells <- compare_counts(paste("count of", what), own$count[!own$count %in% 0], summary[summary > 0])
    } else {
      values <- lapply(summary, function(one) if (length(one) == 5) one[2:4] else one)
      cells <- compare_numbers(paste(fields, "of", what), t(own[fields]), values)
    }
    rbind(cells, compare_p(what, own$p.value[1], expected[[2]]$p.value))
  }, split(rows, factor(rows$column, unique(rows$column))), theirs))
}

# A part of an analysis for which the package has no call.
lack <- function(what) data.frame(what, ours = NA, theirs = NA, gap = Inf)

# Returns the mark, and its reason. An analysis gets the worst mark of its parts.
mark_analysis <- function(run, pooled) {
  warned <- character()
  gaps <- tryCatch(withCallingHandlers(suppressMessages(run(pooled)), althing_warning = function(one) {
    warned <<- union(warned, one$code)
    invokeRestart("muffleWarning")
  }), error = identity)
  marked <- function(mark, reason) list(mark = mark, reason = paste0(reason, if (length(warned) > 0) paste0(" [", toString(warned), "]")))

  if (inherits(gaps, "error")) {
    # The other errors come from the package or from the check of the job.
    isRefused <- !is.null(gaps$facts$job) || inherits(gaps, "study.no_cluster_effects")
    return(marked(if (isRefused) "refused" else "not expressible", conditionMessage(gaps)))
  }
  lacking <- is.na(gaps$theirs)
  if (any(lacking)) return(marked("not expressible", paste("No call for", toString(gaps$what[lacking]))))
  if (anyNA(gaps$gap)) return(marked("refused", paste("Withheld:", toString(unique(gaps$what[is.na(gaps$gap)])))))

  worst <- gaps[which.max(gaps$gap), ]
  marked(if (worst$gap <= 1) "equal" else "different", sprintf(
    "%d of %d numbers differ. Farthest: %s, %.6g against %.6g (%.2g tolerances)", sum(gaps$gap > 1), nrow(gaps), worst$what,
    worst$ours, worst$theirs, worst$gap
  ))
}

`%||%` <- function(value, fallback) if (is.null(value)) fallback else value
