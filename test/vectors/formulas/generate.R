# Writes matrices.json: a synthetic table, and R's model.matrix for each formula. Run it in this folder.
library(survival)
set.seed(31)
n <- 24
level <- function(levels) factor(sample(rep(levels, length.out = n)), levels)
d <- data.frame(
  y = round(runif(n, 1, 9), 1), x = round(runif(n, -3, 3), 1), z = round(runif(n, 0.5, 8), 1),
  a = level(c("lo", "mid", "hi")), b = level(c("m", "f")), c = level(c("u", "v", "w")),
  smoker = sample(rep(0:1, n / 2)), grade = sample(rep(1:3, n / 3)), `body mass` = sample(18:40, n, TRUE),
  größe.cm = sample(150:199, n), status = level(c("alive", "dead")), gap = factor(sample(c("q", "s"), n, TRUE), c("p", "q", "r", "s")),
  check.names = FALSE
)
d$x[3] <- NA; d$a[7] <- NA; d$y[11] <- NA; d$grade[15] <- NA
C <- factor # R's own C() takes no numbers.

formulas <- c(
  "y ~ 1", "y ~ x + a + smoker", "y ~ a * b", "y ~ b:a + a + b", "y ~ a:b", "y ~ a + a:b", "y ~ a / x", "y ~ (a + b) / x",
  "y ~ b / (x + a)", "y ~ a + b %in% a", "y ~ (x + z) %in% (a + b)", "y ~ x * a * b", "y ~ (x + z + a + b)^2",
  "y ~ (x + z + smoker + b)^3 - x:z", "y ~ (x + z + b)^20", "y ~ (x + z:b + smoker)^2", "y ~ (x + z) * (a + b)", "y ~ (x + z):(b + smoker)",
  "y ~ a * b - a", "y ~ a * b * x - a:b", "y ~ x:a + x:b", "y ~ x:z + x:a", "y ~ a:b + b:c", "y ~ x:z:b + x:smoker:a",
  "y ~ 0 + a + b", "y ~ x + b + a - 1", "y ~ -1 + x:a + z", "y ~ 0 + x:a + x:b", "y ~ 0 + x + x:a", "y ~ 0 + a * b", "y ~ 0 + a:b + b:c",
  "y ~ 0 + x + 1", "y ~ x - 0", "y ~ x - (z - 1)", "y ~ -x + z + x", "y ~ x + x + x:x", "y ~ z + x - x", "y ~ .", "log(y) ~ . - a - gap",
  "y ~ (. - a - c - gap - grade - status):smoker", "y ~ `body mass` * b + größe.cm + `x`", "y ~ log(`body mass`)",
  "y ~ factor(grade) + as.factor(smoker) + C(b)", "y ~ C(grade):x", "y ~ relevel(a, ref = 'hi') * x", "y ~ relevel(factor(grade), \"2\")",
  "y ~ x + I(x^2) + I(x ^ 3)", "y ~ I((x-1)/2+z*3) + I(-x^2) + I(2^-z) + I(z^0.5) + I(1/z)", "y ~ I(z*100000) + I(z*0.0001) + I(z+1e3) + I(z-.50) + I(z/123456.7)",
  "y ~ I(x>0) * z", "y ~ 0 + I(z <= 4)", "y ~ I(x > 0 & z < 4) + I(!smoker) + I(x < 0 | z >= 4) + I(grade != 1)", "y ~ I(a == 'hi') + I(z * (b != \"m\"))",
  "y ~ I(a %in% c('lo','hi')) + I(grade %in% c(1, 3))", "y ~ factor(z > 3) + I(smoker == TRUE)",
  "y ~ log(z) + log2(z) + log10(z) + log1p(z) + sqrt(z) + exp(x) + abs(x)", "y ~ log(x + 0.05)", "y ~ sqrt(x + 1):b",
  "y ~ a + offset(log(z))", "y ~ offset(x) + b + offset(z / 2)", "sqrt(y) + 1 ~ x", "I(y > 5) ~ x", "grade == 2 ~ z", "status ~ z", "y ~ gap * x",
  "Surv(y, smoker) ~ a * x", "Surv(y, grade == 2) ~ b + z - 1", "Surv(y / 12, status == 'dead') ~ x + strata(b)",
  "Surv(event = 1 - smoker, time = y) ~ z + strata(b, c) + offset(x)", "Surv(y, smoker) ~ . - gap"
)

numbers <- function(values) paste0("[", paste(ifelse(is.na(values), "null", sprintf("%.13g", as.numeric(values))), collapse = ","), "]")
texts <- function(values) paste0("[", paste(encodeString(values, quote = '"'), collapse = ","), "]")
object <- function(...) { fields <- c(...); paste0("{", paste0('"', names(fields), '":', fields, collapse = ","), "}") }

case <- function(text) {
  formula <- as.formula(text)
  frame <- suppressWarnings(model.frame(formula, d, drop.unused.levels = TRUE))
  y <- model.response(frame)
  x <- if (is.Surv(y)) model.matrix(suppressWarnings(coxph(formula, d, x = TRUE, iter.max = 0))) else model.matrix(terms(frame), frame)
  object(
    formula = encodeString(text, quote = '"'), terms = texts(colnames(x)), rows = numbers(as.integer(rownames(frame)) - 1), x = numbers(t(x)),
    y = numbers(if (is.Surv(y)) y[, 2] else if (is.factor(y)) as.integer(y) - 1 else y),
    time = if (is.Surv(y)) numbers(y[, 1]), offset = if (!is.null(model.offset(frame))) numbers(model.offset(frame))
  )
}
table <- object(sapply(d, function(column) numbers(if (is.factor(column)) as.integer(column) - 1 else column)))
writeLines(c(paste0('{"table":', table, ',"cases":['), paste(sapply(formulas, case), collapse = ",\n"), "]}"), "matrices.json")
