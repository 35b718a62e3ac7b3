# One paper's tables and figures, from one study of pneumon. Usage: Rscript paper.R FOLDER
# ALTHING_DATA_DIR names the node of a member without records.
library(althing)
folder <- commandArgs(trailingOnly = TRUE)[1]
dir.create(folder, showWarnings = FALSE, recursive = TRUE)
node <- althing_connect()

study <- althing_study(
  node, data = "pneumon", name = "breastfeeding-and-pneumonia", purpose = "Forty analyses: a paper",
  derive = list(
    breastfed = ~ wmonth > 0, smoker = ~ smoke > 0, siblings = ~ nsibs > 0,
    schooling = ~ cut(education, c(-Inf, 11, Inf), labels = c("Under 12 years", "12 years or more"))
  ),
  labels = list(
    breastfed = list(label = "Feeding", levels = list(no = "Never breastfed", yes = "Ever breastfed")),
    race = list(label = "Mother's race", levels = list(`1` = "White", `2` = "Black", `3` = "Other")),
    chldage = "Age in months", hospital = "Admitted with pneumonia", mthage = "Mother's age in years", smoker = "Mother smoked",
    schooling = "Mother's schooling", siblings = "Has siblings", urban = "Urban home"
  ),
  list(
    children = table_one_analysis(~ mthage + race + schooling + smoker + siblings + urban + hospital | breastfed, skewed = ~ mthage),
    curves = kaplan_meier_analysis(Surv(chldage, hospital) ~ breastfed, times = c(3, 6, 9, 12)),
    hazards = cox_analysis(
      Surv(chldage, hospital) ~ breastfed + mthage + schooling + smoker + siblings + urban, crude = TRUE, level_counts = TRUE,
      standardize = "breastfed", times = c(3, 12), subgroups = list(effect = "breastfed", by = c("smoker", "schooling", "siblings", "urban"))
    )
  )
)

draw <- function(name, figure) {
  png(file.path(folder, name), width = 8, height = 5, pointsize = 10, units = "in", res = 200)
  on.exit(dev.off())
  force(figure)
}
draw("figure-1-survival.png", plot(study$curves, ylab = "Proportion not yet admitted", las = 1, xaxp = c(0, 12, 4), at_risk = TRUE))
draw("figure-2-subgroups.png", plot(study$hazards, subgroups = TRUE))

save_table <- function(name, table) write.csv(table, file.path(folder, name), row.names = FALSE)
save_table("table-1-children.csv", study$children$tables[[1]])
save_table("table-2-hazard-ratios.csv", study$hazards$tables[["Crude and adjusted hazard ratios"]])
save_table("table-3-absolute-risks.csv", study$hazards$tables[["Standardized risks"]])

# The report has all of these, the methods and the disclosure statement.
reports <- file.path(folder, c("paper.pdf", "paper.docx"))
unlink(reports)
for (path in reports) study_report(node, study, path)
