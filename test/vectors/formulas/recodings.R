# Writes recodings.json: R's model.matrix for formulas that recode the table of matrices.json. Run it in this folder.
# It needs forcats, dplyr and jsonlite.
library(forcats)
case_when <- dplyr::case_when
d <- as.data.frame(jsonlite::fromJSON("matrices.json")$table, check.names = FALSE)
d$a <- factor(d$a, 0:2, c("lo", "mid", "hi"))
d$b <- factor(d$b, 0:1, c("m", "f"))
d$c <- factor(d$c, 0:2, c("u", "v", "w"))

terms <- c(
  "cut(z, c(0, 2, 5, 8))", "cut(x, c(-Inf, -1, 1, Inf)) * b", "cut(grade, 1:3)", "cut(grade, 1:3, include.lowest = TRUE)",
  "cut(grade, c(3, 1, 2), right = FALSE)", "cut(grade, 1:3, right = F, include.lowest = T)",
  "cut(`body mass`, seq(15, 45, 10), labels = c('low', 'middle', 'high'))", "cut(z, c(0, 2, 5, Inf), c('end', 'middle', 'end'))",
  "0 + cut(z * 1000, c(0, 1005, 2500, 6125, Inf))", "0 + cut(z * 1000, c(0, 2500, 6125, Inf), dig.lab = 4)",
  "0 + cut(z, c(0.00001, 2.125, 4.001, 4.002, 9))", "0 + cut(z, c(0, 2.125, 4.375, 9))",
  "relevel(cut(z, c(0, 2, 5, 8)), ref = '(2,5]')", "as.numeric(cut(z, c(0, 2, 5, 8)))", "I(cut(z, c(1, 2, 5, 8)) == '(2,5]')",
  "I(cut(z, c(1, 2, 5, 8)) != '(2,5]')", "I(fct_other(a, 'mid') %in% c('Other'))",
  "factor(a, levels = c('hi', 'lo', 'mid'))", "factor(a, levels = c('hi', 'lo'))", "factor(grade, 1:3, c('I', 'II+', 'II+'))",
  "factor(smoker, labels = c('never', 'ever'))", "factor(x > 0, labels = c('down', 'up'))",
  "fct_collapse(a, ends = c('lo', 'hi'))", "fct_collapse(c, `v or w` = c('w', 'v')) * x", "fct_collapse(c, mine = 'v', other_level = 'rest')",
  "fct_recode(a, lo = 'hi')", "fct_recode(a, NULL = 'mid')", "fct_other(a, keep = 'mid')", "fct_other(c, drop = c('u', 'w'), other_level = 'x')",
  "fct_relevel(a, 'hi', 'mid')", "fct_collapse(factor(grade), high = c('2', '3'))",
  "ifelse(a == 'hi', 'mid', as.character(a))", "ifelse(x > 0, 'Up', ifelse(z > 4, 'far', 'near'))", "ifelse(is.na(a), 'Unknown', as.character(a))",
  "ifelse(x > 0, x, 0) + ifelse(z > 7, NA, z)", "ifelse(b == 'f' & z > 2, 1, 0)", "pmin(x, 1) + pmax(z, x) + is.na(a)", "as.numeric(z > 3)",
  "case_when(x < -1 ~ 'low', z < 4 ~ 'near', TRUE ~ 'far')", "case_when(z < 2 ~ 1, z < 5 ~ z, TRUE ~ 7)", "case_when(smoker == 1 ~ 'p', z > 3 ~ 'q')"
)
case <- function(term) {
  frame <- model.frame(as.formula(paste("y ~", term)), d, drop.unused.levels = TRUE)
  x <- model.matrix(terms(frame), frame)
  list(right = term, terms = I(colnames(x)), rows = as.integer(rownames(frame)) - 1, x = c(t(x)))
}
lines <- vapply(lapply(terms, case), jsonlite::toJSON, "", auto_unbox = TRUE, digits = NA)
writeLines(c("[", paste(lines, collapse = ",\n"), "]"), "recodings.json")
