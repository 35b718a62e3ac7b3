# The person as a model's unit of privacy. The node knows each person by a hash of the ID, and asks about persons. A
# request draws rows of each, and a person contributes the mean over these rows.

# The node and the Python package hash IDs in the same way, so that the same persons share a budget everywhere.
# Frozen: registered datasets are recognized and split by these digests.
PERSON_DOMAIN <- c(charToRaw("althing/person-id/1"), as.raw(0))
# Placeholders, and what a missing value becomes when its column is converted to text.
MISSING_ID <- "(?i)^(?:[-?. ]*|#?n[./]?a\\.?|<na>|-?nan|nat|null|<null>|none|nil|\\\\n|undefined|unknown|missing)$"
# A whole number with leading zeros or zero decimals. "1.000" may mean a thousand.
WHOLE_ID <- "^(?![0-9]{1,3}[.,]000$)0*([0-9]+)(?:[.,]0+)?$"
SCIENTIFIC_ID <- "^-?[0-9](?:[.,][0-9]+)?[eE]\\+[0-9]+$"
UUID <- "(?i)^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$"
# The largest `privacy.rowsPerPerson` that a node accepts.
MAX_ROWS_PER_PERSON <- 1024

# The name of the column in the `person` argument of glm_model(), or NULL.
person_column <- function(person, variables) {
  if (is.null(person)) return(NULL)
  if (!inherits(person, "formula") || length(person) != 2 || !is.name(person[[2]])) {
    stop("`person` must be a one-sided formula with one column: person = ~ patient_id.")
  }
  column <- as.character(person[[2]])
  if (column %in% variables) stop("Column ", column, " identifies the person, so it cannot be a variable of the model.")
  column
}

# Each row's ID as text: 17, 17L, "17.0" and "017" are the same person. Messages quote no ID.
person_ids <- function(data, column) {
  ids <- data[[column]]
  if (is.null(ids)) stop("The data have no column ", column, ".")
  isText <- is.character(ids) || is.factor(ids) || inherits(ids, "integer64")
  # From 2^53 on, a double may be the rounded value of another ID.
  if (!isText && !(is.numeric(ids) && all(ids == round(ids) & abs(ids) < 2^53, na.rm = TRUE))) {
    stop("The IDs in column ", column, " are not exact whole numbers or strings. Read them as strings.")
  }
  # Adding zero turns -0 into 0.
  texts <- if (isText) trimws(enc2utf8(as.character(ids)), whitespace = "[\\h\\v]") else sprintf("%.0f", ids + 0)
  missing <- which(is.na(ids) | grepl(MISSING_ID, texts, perl = TRUE))
  if (length(missing) > 0) stop("Row ", missing[1], " has no person ID in column ", column, ". Fill it in, or remove the row.")
  if (any(grepl(SCIENTIFIC_ID, texts, perl = TRUE))) {
    stop("Column ", column, " has an ID in scientific notation, which may have lost digits. Write the IDs out in full.")
  }
  isUuid <- grepl(UUID, texts, perl = TRUE)
  texts[isUuid] <- tolower(texts[isUuid])
  sub(WHOLE_ID, "\\1", texts, perl = TRUE)
}

# `digests`, 32 bytes a person, and `rows`, each person's row numbers. The order of persons follows from their IDs alone.
grouped_by_person <- function(ids) {
  distinct <- unique(ids)
  hashes <- vapply(distinct, function(id) unclass(openssl::sha256(c(PERSON_DOMAIN, charToRaw(id)))), raw(32), USE.NAMES = FALSE)
  sorted <- do.call(order, lapply(1:32, function(byte) as.integer(hashes[byte, ])))
  list(digests = c(hashes[, sorted]), rows = unname(split(seq_along(ids), match(ids, distinct[sorted]))))
}

# Returns function(chosen, max_rows, isSteady): the design of at most `max_rows` rows of each chosen person, drawn with the
# system's generator. It also has `owners`, each row's position in `chosen`, and `shares`, its weight in that person's mean.
# Steady requests all draw the same rows, because the node compares their sums to test the clipping.
person_sampler <- function(design, person_rows) {
  steady_keys <- openssl::rand_num(nrow(design$x))
  function(chosen, max_rows, isSteady) {
    rows <- person_rows[chosen]
    isOver <- lengths(rows) > max_rows
    rows[isOver] <- lapply(rows[isOver], function(own) {
      own[order(if (isSteady) steady_keys[own] else openssl::rand_num(length(own)))[seq_len(max_rows)]]
    })
    counts <- lengths(rows)
    c(rows_of(design, as.integer(unlist(rows))), list(owners = rep(seq_along(chosen), counts), shares = rep(1 / counts, counts)))
  }
}

# The means of a vector or matrix over each person's rows. Without persons, each row stands for itself.
person_means <- function(design, values) if (is.null(design$owners)) values else rowsum(values * design$shares, design$owners)

shares_of <- function(design) design$shares %||% 1

# The number of units of privacy in a design: persons or rows.
count_units <- function(design) if (is.null(design$owners)) nrow(design$x) else length(unique(design$owners))
