# Trainers for the replay audit, as in cases.py. The first argument is the folder of the package's code.
for (file in list.files(commandArgs(TRUE)[1], full.names = TRUE)) source(file)

# Terms that are fine on the public points, and fail for one value within the bounds.
fragile <- function(x) if (any(x == 0.125)) stop("fault") else x
bounds <- list(a = c(-4, 4), b = c(-4, 4), c = c(-4, 4))
cases <- list(
  `R logistic` = glm_model(y ~ a + fragile(b) + I(c / (c != 0.25)), binomial(), bounds = bounds, levels = list(y = c("0", "1"))),
  `R factor term` = glm_model(y ~ b + factor(round(a / 3.9)), gaussian(), bounds = c(bounds, list(y = c(0, 1))))
)

# Rounds of a glm_job() that have passed, on public records, when the audited one begins.
passed <- c(`R appended information` = 5, `R appended score` = 6)
cases[names(passed)] <- cases["R logistic"]
starts <- lapply(passed, function(rounds) {
  set.seed(1)
  trainer <- glm_trainer(cases[["R logistic"]], public_points(cases[["R logistic"]])[1:60, ])
  for (round in seq_len(rounds)) {
    sum <- trainer$clipped_sum(1:60, 1, function() NULL)$values
    row <- length(sum) - (SUM_ROWS - round + 1) * row_length(4) + seq_len(row_length(4))
    sum[row] <- sum[row] + rnorm(length(row))
    trainer$write(trainer$read() + sum)
  }
  trainer$read()
})

frame_of <- function(records) {
  column <- function(index) vapply(records, function(record) as.numeric(record$x[[index]] %||% NA), 0)
  fault <- vapply(records, function(record) record$fault %||% "", "")
  data.frame(
    id = vapply(records, function(record) as.character(record$person %||% ""), ""),
    y = vapply(records, function(record) as.numeric(record$y), 0), a = column(1),
    b = ifelse(fault == "read", 0.125, column(2)), c = ifelse(fault == "backward", 0.25, column(3))
  )
}

input <- file("stdin", "r")
while (length(line <- readLines(input, 1)) > 0) {
  request <- jsonlite::fromJSON(line, simplifyVector = FALSE)
  outcome <- tryCatch({
    name <- sub(" with persons$", "", request$name)
    model <- cases[[name]]
    if (name != request$name) model$person <- "id"
    trainer <- suppressMessages(glm_trainer(model, frame_of(request$records)))
    if (name %in% names(starts)) trainer$write(starts[[name]])
    suppressMessages(serve("replay", trainer))
    "finished"
  }, error = function(error) "error")
  cat(outcome, "\n", sep = "")
  flush(stdout())
}
