# Recognizes files that look like records, as the command line does. It prevents accidents, and errs toward asking.

RECORD_NAME <- "\\.(csv|tsv|tab|psv|jsonl|ndjson|arff|libsvm|svmlight|hl7|vcf|fasta|fastq)$"
# Lines that are no rows: Python, requirements, settings, and Markdown tables without a number.
CODE_LINE <- r"{^(import|from|def|class|return|-) |^\|(?!(.*\|)? *[\d.-]*\d *\|)|^[\w.-]+(\[[\w, -]*\])?(\(|: | *(=|[<>~!]=| [<>]|[<>]\d|; *(python|sys|platform|os)_))}"
QUOTED_CELL <- r"{(?<![^\n,;|\t ])("[^"]*")+(?![^\r\n,;|\t ])}"
NUMBER_CELL <- r"{(?<![^ \t])[-+]?\.?\d(?:[\d.:/eE+-]*\d)?(?![^ \t])}"
JSON_LINE <- r"{^(\{.*\}|\[.*,.*\]),?$}"
SQL_ROWS <- r"{(?im)^(insert into [^;]{1,2000}?values\s*\(\s*['\d]|copy .* from stdin)}"
# The first key of an item in a YAML list.
YAML_ITEM <- r"{(?m)^ *- +\w+:(?= )}"
XML_ITEM <- r"{<[\w:]+}"
# In a script, each text or constant becomes `"` and each number `0`, which leaves spans of nothing but literals.
TEXT_LITERAL <- r"{"[^"\n]*"|'[^'\n]*'|\b(?:None|True|False|null|true|false|NaN|(?:\w+\.)?nan)\b}"
NUMBER_LITERAL <- r"{-?\b\d[\d._]*(?:[eE][-+]?\d+)?}"
LITERAL_SPAN <- r"-{["0:,()\[\]{}]+}-"
LITERAL_ROW <- r"-{[(\[{]["0:]+,["0:,]*[)\]}]}-"
# Ten lines of separated cells with a number, as in a script's string.
PASTED_LINES <- r"-{(?m)(?:^(?=(?:.*[,;])? *-?\d)[\w .:/-]*[,;][\w .:/,;-]+\r?\n){10}}-"
# The fewest commas and numbers in a script's table. The tables of layers in common networks stay below it.
LITERAL_COMMAS <- 40
LITERAL_NUMBERS <- 10
# How often an item must recur to be a record, and how many lines tell a table from prose.
MANY_ITEMS <- 5
# The fewest values of a table inside a JSON document. Means and deviations of three colors stay below it.
TABLE_CELLS <- 8

is_named_like_records <- function(paths) grepl(RECORD_NAME, paths, ignore.case = TRUE)

looks_like_records <- function(path, text) {
  # No rule reads other characters, and R matches long texts quickly only if they are ASCII.
  text <- trimws(iconv(sub("^\ufeff", "", text), "UTF-8", "ASCII", sub = "?"))
  # A notebook's outputs often show rows.
  if (endsWith(path, ".ipynb")) return(grepl('"output_type"', text, fixed = TRUE))

  # Python writes missing values so, which JSON does not allow.
  json <- gsub("\\b(NaN|Infinity)\\b", "0", text, perl = TRUE)
  if (grepl("^[[{]", json) && jsonlite::validate(json)) return(has_table(jsonlite::parse_json(json), 2))
  if (grepl(SQL_ROWS, text, perl = TRUE)) return(TRUE)
  # Docstrings have lists that look like YAML.
  items <- if (!endsWith(path, ".py")) find_all(if (startsWith(text, "<")) XML_ITEM else YAML_ITEM, text)
  count_commonest(items) >= MANY_ITEMS || has_rows(text) || has_pasted_table(text)
}

# Whether a table stands among other text: as lines, also within a string, or as literals by row or by column.
has_pasted_table <- function(text) {
  if (grepl(PASTED_LINES, gsub(r"{(\\r)?\\n}", "\n", text, perl = TRUE), perl = TRUE)) return(TRUE)

  literals <- gsub(NUMBER_LITERAL, "0", gsub(TEXT_LITERAL, '"', text, perl = TRUE), perl = TRUE)
  spans <- find_all(LITERAL_SPAN, gsub("#.*|\\s", "", literals, perl = TRUE))
  for (span in spans[nchar(spans) >= LITERAL_COMMAS]) {
    rows <- find_all(LITERAL_ROW, span)
    marks <- unlist(strsplit(rows, ""))
    if (length(rows) >= 2 && sum(marks == ",") >= LITERAL_COMMAS && sum(marks == "0") >= LITERAL_NUMBERS) return(TRUE)
  }
  FALSE
}

# Whether two lines in three have the same number of separators, or of numbers, or are JSON.
has_rows <- function(text) {
  is_most <- function(count, lines) count >= 2 && 3 * count >= 2 * length(lines)
  plain <- split_lines(text)
  if (is_most(sum(grepl(JSON_LINE, plain, perl = TRUE)), plain)) return(TRUE)

  lines <- split_lines(gsub(QUOTED_CELL, "q", text, perl = TRUE))
  # A line's only separator, at its end, closes an item or a statement.
  rows <- sub("^([^,;]*)[,;]$", "\\1_", lines[!grepl(CODE_LINE, lines, perl = TRUE)], perl = TRUE)
  if (length(lines) < MANY_ITEMS) rows <- gsub("[,;] (?=[A-Za-z])", "_", rows, perl = TRUE)
  for (mark in c(",", ";", "\t", "\\|", NUMBER_CELL)) {
    counts <- vapply(gregexpr(mark, rows, perl = TRUE), function(found) sum(found > 0), 0)
    if (is_most(count_commonest(counts[counts > 0]), lines)) return(TRUE)
  }
  FALSE
}

# `objects` is how many objects make an array a table, even if their keys differ.
has_table <- function(value, objects) {
  members <- Filter(is.list, value)
  is_object <- function(one) !is.null(names(one))
  if (!is_object(value) && sum(vapply(members, is_object, TRUE)) >= objects) return(TRUE)

  wide <- members[lengths(members) >= 2]
  shapes <- vapply(wide, function(one) paste(if (is_object(one)) names(one) else seq_along(one) - 1, collapse = "\n"), "")
  for (widths in split(lengths(wide), shapes)) if (length(widths) >= 2 && sum(widths) >= TABLE_CELLS) return(TRUE)
  any(vapply(members, has_table, TRUE, MANY_ITEMS))
}

split_lines <- function(text) {
  lines <- gsub("^[ \t]+| +$", "", strsplit(chartr("\r", "\n", text), "\n", fixed = TRUE)[[1]], perl = TRUE)
  lines[nzchar(lines) & !startsWith(lines, "#")]
}

count_commonest <- function(values) max(0, table(values))
