# Usage, in this folder: Rscript run.R TABLES MARKS.json NUMBER...
# ALTHING_DATA_DIR names the submitter's node.
library(althing)
for (script in c("reference.R", "compare.R", "federated.R")) source(script)
arguments <- commandArgs(trailingOnly = TRUE)
setwd(arguments[1])
node <- althing_connect()

marks <- lapply(as.integer(arguments[-(1:2)]), function(number) {
  name <- sprintf("a%02d", number)
  purpose <<- paste("Forty analyses:", name)
  pooled <- analyses[[name]]()
  seconds <- system.time(marked <- mark_analysis(federated[[name]], pooled))[["elapsed"]]
  c(list(number = number, purpose = purpose, seconds = seconds), marked)
})
jsonlite::write_json(marks, arguments[2], auto_unbox = TRUE)
