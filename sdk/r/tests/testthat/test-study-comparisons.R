# From scripts/rModelAnswers.ts.
study <- suppressWarnings(study_of(answer_of(readLines(test_path("comparisons.json.gz"), warn = FALSE))))
fit <- study[[1]]
g <- read.csv(test_path("../../../../test/vectors/study/gbsg2.csv.gz"), stringsAsFactors = TRUE)
g$site <- seq_len(nrow(g)) %% 3
strata <- survival::strata
pooled <- function(...) coef(survival::coxph(reformulate(c(..., "strata(site)"), "survival::Surv(time, cens)"), g))

test_that("the frames have the crude effects, the counts and the subgroups", {
  expect_equal(stats::setNames(fit$crude$estimate, fit$crude$term), c(pooled("horTh"), pooled("tgrade"), pooled("pnodes")), tolerance = 1e-6)
  expect_equal(fit$level_counts$events, c(tapply(g$cens, g$horTh, sum), tapply(g$cens, g$tgrade, sum)), ignore_attr = TRUE)
  expect_equal(fit$subgroups$estimate[1:3], unname(pooled("tgrade/horTh", "pnodes")[4:6]), tolerance = 1e-6)
  expect_equal(model_get_n.althing_fit(fit)[1:2, "n_event"], fit$level_counts$events[1:2])
  expect_equal(fit$subgroups$events[4:5], c(tapply(g$cens, g$age >= 55, sum)), ignore_attr = TRUE)
  expect_null(stored_study("exact")$odds$subgroups)
})

test_that("a summary prints the tables, and a study its guarantee once", {
  expect_output(print(summary(fit)), "Crude and adjusted hazard ratios.*by subgroup: horTh, yes versus no")
  for (shown in list(stored_study("exact"), summary(stored_study("exact")))) {
    expect_equal(sum(grepl("without differential privacy", capture.output(print(shown)))), 1)
  }
})

test_that("the forest plot has each subgroup's estimate", {
  grDevices::pdf(NULL)
  on.exit(grDevices::dev.off())
  drawn <- plot(fit, subgroups = TRUE)
  expect_equal(drawn$estimate[startsWith(drawn$subgroup, "  ")], exp(fit$subgroups$estimate))
  expect_error(plot(fit, "pnodes", subgroups = TRUE), "must be one of horThyes")
  expect_error(plot(stored_study("exact")$odds, subgroups = TRUE), "no subgroups")

  long <- paste(strrep("a", 100), strrep("long words ", 10))
  expect_lte(graphics::strwidth(wrap_labels(long, 2), "inches"), 2)
  expect_identical(gsub("\\s", "", wrap_labels(long, 2)), gsub(" ", "", long))
})

test_that("the forest plot counts all records, and sets the variables apart from their levels", {
  path <- tempfile(fileext = ".pdf")
  grDevices::pdf(path, width = 12, compress = FALSE, useKerning = FALSE)
  plot(fit, subgroups = TRUE)
  grDevices::dev.off()
  lines <- gsub("\\", "", grep("Tj$", readLines(path, warn = FALSE), value = TRUE, useBytes = TRUE), fixed = TRUE)
  font_of <- function(text) sub(" .*", "", grep(text, lines, fixed = TRUE, value = TRUE))
  expect_identical(font_of("(All records (299/686))"), font_of("(age >= 55)"))
  expect_false(font_of("(I (18/81))") == font_of("(Grade)"))
})

test_that("one subgroup is a list in the job", {
  keys <- cox_analysis(Surv(time, cens) ~ horTh, level_counts = TRUE, subgroups = list(effect = "horTh", by = "tgrade"))
  expect_match(json_of(keys), '"levelCounts":true,"subgroups":{"effect":"horTh","by":["tgrade"]}', fixed = TRUE)
})
