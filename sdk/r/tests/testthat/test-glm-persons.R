# 60 persons with 1 to 29 rows.
visits <- transform(patients, id = floor(sqrt(seq_len(900) - 1)) + 30 * (seq_len(900) %% 2))
by_row <- glm_model(died ~ age + lactate, binomial(), bounds, levels)
by_person <- glm_model(died ~ age + lactate, binomial(), bounds, levels, person = ~id)
rows_by_person <- usable_records(by_person, visits)$person_rows
everyone <- seq_along(rows_by_person)

test_that("a person's mean gradient is clipped once, and a person adds one mean to the metrics", {
  rows <- glm_trainer(by_row, visits)
  persons <- glm_trainer(by_person, visits)
  means <- vapply(rows_by_person, function(own) rows$gradient_sum(own, silent)$values / length(own), rows$read())
  norms <- sqrt(colSums(means^2))
  norm <- mean(norms)
  clipped <- persons$clipped_gradients(everyone, norm, silent)
  expect_equal(clipped$values, drop(means %*% pmin(1, norm / norms)))
  expect_equal(clipped$within, sum(norms <= norm))
  expect_equal(persons$newton_sum(everyone, silent)$values, rowSums(means))
  metrics <- vapply(rows_by_person, function(own) unlist(rows$evaluate(own, 0.6, silent)) / length(own), c(0, 0))
  expect_equal(unlist(persons$evaluate(everyone, 0.6, silent)), rowSums(metrics))
  expect_equal(persons$clipped_gradients(integer(), 1, silent)$values, 0 * rows$read())
})

test_that("a request draws distinct rows anew, and a steady request repeats them", {
  sampler <- person_sampler(list(x = matrix(1:1002)), list(1:1000, 1001:1002))
  drawn <- sampler(1:2, 8, FALSE)
  expect_identical(drawn$owners, rep(1:2, c(8, 2)))
  expect_identical(drawn$shares, rep(c(1 / 8, 1 / 2), c(8, 2)))
  expect_identical(anyDuplicated(drawn$x), 0L)
  again <- function(isSteady) {
    set.seed(1)
    sampler(1, 8, isSteady)$x
  }
  expect_false(identical(again(FALSE), again(FALSE)))
  expect_identical(again(TRUE), sampler(2:1, 8, TRUE)$x[3:10, , drop = FALSE])
})

test_that("in every round of a private fit, a person with 1,000 extreme rows adds at most the clipping norm", {
  extreme <- transform(visits[rep(1, 1000), ], id = -1, age = 100, lactate = c(20, 20, 20, 0), died = "no")
  records <- usable_records(by_person, rbind(extreme, visits))
  sampler <- person_sampler(records$design, records$person_rows)
  isExtreme <- lengths(records$person_rows) == 1000
  designs <- lapply(list(isExtreme, !isExtreme, isExtreme | TRUE), function(chosen) sampler(which(chosen), Inf, FALSE))
  state <- private_start(by_person)
  norms <- apart <- NULL
  set.seed(1)
  for (round in seq_len(SUM_ROWS)) {
    sums <- lapply(designs, function(design) private_statistics(by_person, state, design))
    norms <- c(norms, sqrt(sum(sums[[1]]^2)))
    apart <- c(apart, abs(sums[[1]] + sums[[2]] - sums[[3]]))
    state <- private_advance(by_person, state, parts_of(sums[[3]] + rnorm(length(sums[[3]]))))
  }
  expect_lt(max(apart), 1e-10)
  expect_lte(max(norms), 1 + 1e-12)
  expect_gt(max(norms), 0.9)
})

test_that("a private fit weighs persons equally, and an exact fit weighs rows equally", {
  set.seed(4)
  counts <- rep(c(1, 5), 1500)
  people <- data.frame(id = rep(1:3000, counts), age = runif(9000, 18, 100))
  people$pressure <- 100 + 0.5 * people$age + 20 * rep(counts > 1, counts) + rnorm(9000, 0, 5)
  model <- glm_model(pressure ~ age, gaussian(), bounds, person = ~id)
  trainers <- trainers_of(model, people, 1)
  private <- run_job(model, trainers, glm_job("icu", model, epsilon = 8, records = 3000))
  expect_equal(coef(private), coef(lm(pressure ~ age, people, weights = rep(1 / counts, counts))), tolerance = 0.01)
  expect_output(print(private), "Each person has the same weight")
  exact <- run_job(model, trainers)
  expect_equal(coef(exact), coef(lm(pressure ~ age, people)), tolerance = 1e-6)
  expect_output(print(exact), "each row has its own weight")
})

test_that("digests follow from the IDs alone, whatever their type", {
  digests <- function(ids) grouped_by_person(person_ids(list(id = ids), "id"))$digests
  # printf 'althing/person-id/1\00017' | sha256sum, as in the tests of the node and the Python package.
  expect_identical(paste(digests(17), collapse = ""), "64499fd8c104ad71390af2b4e695545faab5be1f9e8bd42c3c184e6b3af7478d")
  for (ids in list(c(100000L, 0L), c(" 0", "100000", "0"), factor(c("100000", "0")), c("0100000", "100000.0", "00"))) {
    expect_identical(digests(ids), digests(c(-0, 1e5)))
  }
  uuid <- "123e4567-e89b-12d3-a456-426614174000"
  expect_length(digests(c(uuid, toupper(uuid), "1", "1.000", "a", "A")), 5 * 32)
  expect_error(digests(as.character(1e5)), "scientific notation")
  changed <- transform(visits[c(900:1, 1:9), ], age = age / 2 + 20)
  expect_identical(glm_trainer(by_person, changed)$digests, glm_trainer(by_person, visits)$digests)
  for (ids in list(c(1, NA), c("a", " "), c("a", "NA"), c("a", "Unknown"))) expect_error(digests(ids), "^Row 2 has no person ID")
  for (ids in list(1.5, 2^53, Inf, TRUE, Sys.Date())) expect_error(digests(ids), "not exact whole numbers")
  expect_error(glm_trainer(by_person, patients), "no column id")
})

test_that("the schema and the job name the person", {
  expect_identical(glm_description("icu", by_person)$person, "id")
  expect_named(glm_description("icu", by_row), c("name", "label", "features"))
  expect_false(base_of(by_person, 2) == base_of(by_row, 2))
  privacy <- glm_job("icu", by_person, 2, 60, rows_per_person = 5, sites_per_person = 2)$privacy
  expect_identical(utils::tail(privacy, 3), list(unit = "person", rowsPerPerson = 5, sitesPerPerson = 2))
  expect_error(glm_job("icu", by_row, 2, 60, sites_per_person = 2), "require")
  expect_error(glm_job("icu", by_person, rows_per_person = 5), "require")
  expect_error(glm_model(died ~ age, binomial(), bounds, levels, person = "id"), "one-sided formula")
  expect_error(glm_model(died ~ age, binomial(), bounds, levels, person = ~age), "cannot be a variable")
})
