# Writes trial.json.gz: five tables of T. Therneau's R package survival (LGPL 2 or later), by column.
# Usage: Rscript trial.R, in this folder
library(survival)

tables <- list(
  lung = lung[-1],
  colon = subset(colon, select = -c(study, node4)),
  pbc = pbc[-1],
  veteran = veteran,
  flchain = subset(flchain, select = -chapter)
)

cells <- function(column) {
  text <- if (is.numeric(column)) as.character(signif(column, 6)) else sprintf('"%s"', column)
  paste(ifelse(is.na(column), "null", text), collapse = ",")
}
object <- function(parts) sprintf("{%s}", paste(sprintf('"%s":%s', names(parts), parts), collapse = ","))
json <- object(sapply(tables, function(table) object(sapply(table, function(column) sprintf("[%s]", cells(column))))))

file <- gzfile("trial.json.gz", "w", compression = 9)
writeLines(json, file)
close(file)
