history <- list(
  list(round = 0L, survivors = list("a"), epsilonSpent = 1, accuracy = 0.4, tooNoisy = TRUE),
  list(round = 1L, survivors = list("a"), epsilonSpent = 2, accuracy = 0.7712, accuracyInterval = I(c(0.701, 0.839))),
  list(round = 2L, survivors = list("a"), epsilonSpent = 3, accuracy = 0.8, accuracyInterval = I(c(0.73, 0.87)))
)

test_that("a noisy metric is printed with its interval, or left out", {
  job <- list(promise = list(epsilon = 3))
  expect_match(round_text(history[[1]], job), "metrics too noisy to show, epsilon 1$")
  expect_match(round_text(history[[2]], job), "accuracy 0.77 (0.70 to 0.84)", fixed = TRUE)
})

test_that("a rare outcome leads with discrimination and calibration", {
  final <- list(round = 3L, survivors = list("a"), epsilonSpent = 3, accuracy = 0.96, majorityAccuracy = 0.96)
  final <- c(final, auc = 0.8, meanPredicted = 0.05, observedRate = 0.04)
  text <- round_text(final, list(promise = list(epsilon = 3)))
  expect_match(text, "organizations, AUC 0.8, mean predicted 0.05, observed 0.04, epsilon 3$")
})

test_that("the loss of capped errors is left out", {
  final <- list(round = 3L, survivors = list("a"), epsilonSpent = 3, evaluationLoss = 0.1, meanError = 12, errorCap = 64)
  expect_match(round_text(final, list(promise = list(epsilon = 3))), "1 organizations, off by 12, epsilon 3, errors capped at 64$")
})

test_that("rounds that are mostly noise are shown as means, or without figures", {
  noisy <- Map(function(round, accuracy) {
    ends <- I(c(accuracy - 0.2, min(1, accuracy + 0.2)))
    list(round = round, survivors = list("a"), epsilonSpent = 1, accuracy = accuracy, accuracyInterval = ends)
  }, 0:3, c(0.68, 1, 0.84, 0.8))
  job <- list(id = "3f2a", name = "visits", state = "completed", promise = list(epsilon = 1), history = noisy)
  node <- list(job = list(show = function(...) job))
  lines <- capture.output(returned <- althing_follow(node, "3f2a", plot = FALSE))
  expect_match(lines[1:2], "too noisy to show, epsilon 1$")
  expect_match(lines[3], "accuracy 0.84 (0.72 to 0.96), epsilon 1, mean of 3 evaluations", fixed = TRUE)
  expect_match(lines[4], "accuracy 0.88 (0.76 to 1.00)", fixed = TRUE)
  expect_identical(returned, job)
  expect_identical(smoothed(history), history)
  expect_equal(as.data.frame.althing_rows(smoothed(noisy))$accuracyLow[3], 0.84 - 0.2 / sqrt(3))
})

test_that("intervals become columns, and bands in plots", {
  rounds <- as.data.frame.althing_rows(history)
  expect_identical(rounds$accuracyLow, c(NA, 0.701, 0.73))
  grDevices::pdf(NULL)
  on.exit(grDevices::dev.off())
  final <- list(round = 3L, evaluationLoss = 0.5, evaluationLossInterval = I(c(0.3, 0.7)), accuracy = 0.8)
  expect_silent(draw_rounds(rounds, final = final))
})
