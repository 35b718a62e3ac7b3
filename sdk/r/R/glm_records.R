# The counts of an exact fit are float32 values.
MAX_ROWS <- 2^24

# An organization's usable records: `design` (see design_of), `digests`, and `counts` of the records that are left out
# (`incomplete`), have a value beyond its bounds (`clamped`), or have a prior weight of zero (`weightless`). If the model
# has a person, `digests` and `person_rows` are those of the persons with a usable row.
usable_records <- function(model, data) {
  if (nrow(data) > MAX_ROWS) stop("The data have more than ", whole(MAX_ROWS), " rows.")
  ids <- if (!is.null(model$person)) person_ids(data, model$person)
  known <- described(model, data)
  complete <- stats::complete.cases(known)
  if (!all(complete)) {
    missing <- names(known)[vapply(known, anyNA, NA)]
    message(
      sum(!complete), " of ", nrow(data), " records are left out, because ", toString(missing),
      " is missing or is not one of the model's levels."
    )
  }
  if (!any(complete)) stop("No record has a value for every variable of the model.")
  points <- public_points(model)[REFERENCE_POINTS, , drop = FALSE]
  parts <- usable_designs(model, list(points = points, design = design_of(model, points)), known, which(complete))
  rows <- unlist(lapply(parts, `[[`, "rows"))
  if (length(rows) == 0) stop("The formula fails, or is not finite, for every record.")
  if (length(rows) < sum(complete)) {
    failed <- setdiff(which(complete), rows)
    message(
      length(failed), " of ", nrow(data), " records are left out, because the formula fails or is not finite for them: row ",
      toString(utils::head(failed, 10)), if (length(failed) > 10) ", ...", "."
    )
  }
  joined <- function(name) unlist(lapply(parts, `[[`, name), use.names = FALSE)
  design <- list(
    x = do.call(rbind, lapply(parts, `[[`, "x")), response = joined("response"), offset = joined("offset"),
    weights = joined("weights")
  )
  used <- data[rows, , drop = FALSE]
  counts <- c(
    incomplete = nrow(data) - length(rows), clamped = count_clamped(model, used), weightless = sum(design$weights == 0)
  )
  if (is.null(ids)) return(list(design = design, digests = record_digests(used), counts = counts))
  persons <- grouped_by_person(ids[rows])
  list(design = design, digests = persons$digests, person_rows = persons$rows, counts = counts)
}

# The number of records with a value beyond its bounds. Tells the local user which variables these are.
count_clamped <- function(model, data) {
  beyond <- Map(function(column, ends) column < ends[1] | column > ends[2], data[names(model$bounds)], model$bounds)
  count <- sum(Reduce(`|`, beyond))
  if (count > 0) {
    message(
      count, " of ", nrow(data), " records have ", toString(names(Filter(any, beyond))),
      " beyond the model's bounds. Such values are clamped to the bounds."
    )
  }
  count
}

# Designs of those of the `rows` that have a finite one, in parts. Rows for which a term raises an error are halved
# until the failing ones are found, so that one record costs no other its place.
usable_designs <- function(model, reference, known, rows) {
  design <- design_beside(model, reference, known[rows, , drop = FALSE])
  if (is.null(design)) {
    if (length(rows) == 1) return(list())
    first <- seq_len(length(rows) %/% 2)
    return(c(usable_designs(model, reference, known, rows[first]), usable_designs(model, reference, known, rows[-first])))
  }
  isPossible <- switch(model$family$family, poisson = design$response >= 0, Gamma = design$response > 0, TRUE)
  usable <- is.finite(rowSums(design$x) + Reduce(`+`, design[-1])) & design$weights >= 0 & isPossible
  list(c(rows_of(design, usable), list(rows = rows[usable])))
}

# Of all columns, so that other formulas know the same records again: they share a budget. 32 bytes a record.
record_digests <- function(data) {
  texts <- lapply(data, function(column) {
    # Times as numbers: as texts they depend on where one is.
    isNumber <- is.numeric(column) || inherits(column, c("POSIXt", "Date"))
    if (isNumber) sprintf("%.17g", as.numeric(column)) else enc2utf8(as.character(column))
  })
  hashes <- unclass(openssl::sha256(do.call(paste, c(unname(texts), sep = "\x1f"))))
  hexadecimal <- matrix(as.integer(charToRaw(paste(hashes, collapse = ""))), 2)
  digits <- hexadecimal - 48L - 39L * (hexadecimal > 57L)
  as.raw(16L * digits[1, ] + digits[2, ])
}
