# Writes ranks.json: rank tests of the Rotterdam table, and Fisher's tests of made-up counts.
# Run it in this folder: Rscript ranks.R
d <- read.csv("rotterdam.csv.gz")
d$capped <- pmin(d$nodes, 15)
d$thirds <- d$capped / 3
d$logged <- log(d$capped + 2)
d$ratio <- d$dtime / d$age
rank_test <- function(column, by, rows = nrow(d)) {
  x <- d[[column]][seq_len(rows) * (nrow(d) %/% rows)]
  g <- factor(d[[by]][seq_len(rows) * (nrow(d) %/% rows)])
  test <- if (nlevels(g) == 2) wilcox.test(x ~ g, exact = FALSE) else kruskal.test(x, g)
  list(column = column, by = by, rows = rows, statistic = unname(test$statistic), pValue = test$p.value)
}
ranks <- list(
  rank_test("capped", "hormon"), rank_test("capped", "size"), rank_test("thirds", "chemo"), rank_test("logged", "meno"),
  rank_test("grade", "chemo"), rank_test("pgr", "chemo"), rank_test("er", "size"), rank_test("age", "recur"),
  rank_test("nodes", "size"), rank_test("ratio", "recur", 300), rank_test("er", "recur", 300), rank_test("age", "size", 300)
)

tables <- list(
  rbind(c(3, 1), c(1, 3)), rbind(c(0, 12), c(25, 14)), rbind(c(20, 20), c(20, 20)), rbind(c(5100, 40200), c(4900, 40800)),
  rbind(c(90, 120, 70), c(110, 95, 100)), rbind(c(30, 12), c(11, 25), c(0, 14), c(18, 18)),
  rbind(c(120, 90, 60, 30, 15), c(100, 95, 75, 45, 11)), rbind(c(20, 14, 11), c(12, 25, 10), c(0, 13, 22)),
  rbind(c(1, 3, 10, 6), c(2, 3, 10, 7), c(1, 6, 14, 12))
)
fisher <- lapply(tables, function(counts) list(counts = counts, pValue = fisher.test(counts, workspace = 2e7)$p.value))
writeLines(jsonlite::toJSON(list(ranks = ranks, fisher = fisher), auto_unbox = TRUE, digits = I(14)), "ranks.json")
