# Writes tableOne.json: Rscript tableOne.R, in this folder.
# The standardized differences follow the definitions of the package tableone (Yang and Dalton 2012).
d <- read.csv("rotterdam.csv.gz")
d$size <- factor(d$size, c("<=20", "20-50", ">50"))
d$months <- floor(d$dtime / 30.4 * 100 + 0.5) / 100
d$meno <- factor(d$meno)

over_pairs <- function(groups, f) mean(combn(length(groups), 2, function(p) f(groups[[p[1]]], groups[[p[2]]])))
numeric_row <- function(x, by) {
  groups <- split(x, by)
  test <- if (length(groups) == 2) t.test(x ~ by) else oneway.test(x ~ by, var.equal = TRUE)
  c(sapply(c(list(x), groups), function(v) c(mean(v), sd(v), quantile(v, 1:3 / 4))),
    over_pairs(groups, function(a, b) abs(mean(a) - mean(b)) / sqrt((var(a) + var(b)) / 2)),
    test$statistic, test$parameter, test$p.value)
}
factor_row <- function(x, by) {
  shares <- lapply(split(x, by), function(v) as.vector(prop.table(table(v)))[-1])
  spread <- function(p) diag(p, length(p)) - p %o% p
  test <- chisq.test(table(x, by))
  c(table(x), table(x, by),
    over_pairs(shares, function(a, b) sqrt((a - b) %*% MASS::ginv((spread(a) + spread(b)) / 2) %*% (a - b))),
    test$statistic, test$parameter, test$p.value)
}
line <- function(column, by) {
  row <- if (is.factor(d[[column]])) factor_row else numeric_row
  sprintf('\t"%s by %s": [%s]', column, by, paste(sprintf("%.15g", row(d[[column]], factor(d[[by]]))), collapse = ", "))
}
numbers <- c("age", "nodes", "pgr", "months", "meno")
lines <- c(sapply(c(numbers, "size"), line, "hormon"), sapply(numbers, line, "size"))
writeLines(c("{", paste(lines, collapse = ",\n"), "}"), "tableOne.json")
