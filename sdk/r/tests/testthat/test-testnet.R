test_that("a data frame's file keeps the length of durations, and all digits of codes", {
  dir.create(folder <- tempfile())
  east <- data.frame(stay = as.difftime(c(1.5, NA, -0.25), units = "days"), code = c(1e15 + 1, NA, 1e15 + 2))
  west <- east
  units(west$stay) <- "hours"
  for (path in write_frames(list(east = east, west = west), folder)) {
    cells <- utils::read.csv(path, colClasses = "character")
    expect_identical(cells$stay, c("PT129600.000000S", "", "-PT21600.000000S"))
    expect_identical(cells$code, c("1000000000000001", "", "1000000000000002"))
  }
})

test_that("texts that a file would take for missing are declared, and empty ones are named", {
  dir.create(folder <- tempfile())
  frames <- list(frame = data.frame(region = c("NA", "EU", NA), ward = c("east", "", "west")))
  expect_identical(jsonlite::fromJSON(write_categories(frames, folder)), list(region = c("EU", "NA")))
  expect_message(write_frames(frames, folder), '"ward", empty strings are treated as missing')
})

test_that("advice names arguments instead of flags", {
  expect_identical(
    with_arguments("Pass --person id. To protect single rows, pass --no-person. Or edit the schema."),
    "Pass person = \"id\". To protect single rows, pass person = FALSE. Or edit the schema."
  )
  expect_identical(with_arguments("If so, pass --person member."), "If so, pass person = \"member\".")
  expect_identical(with_arguments("For the real split, pass --site-column."), "For the real split, pass `site_column`.")
  expect_match(with_arguments("State it with --date-format."), "as.Date")
})
