# Writes references.json: the analyses of papers.yaml on the pooled tables. Run it in this folder.
library(survival)

# Each function returns named estimates, with the standard error or other unit in which a deviation is measured.
quantities <- function(name, value, unit) data.frame(name, value = unname(value), unit = unname(unit))

coefficients_of <- function(estimates, covariance) {
  errors <- sqrt(diag(as.matrix(covariance)))
  kept <- !grepl("^centre|Intercept", names(estimates))
  terms <- names(estimates)[kept]
  quantities(c(terms, paste(terms, "SE")), c(estimates[kept], errors[kept]), errors[kept])
}

run_glm <- function(spec, rows) {
  formula <- as.formula(gsub("strata\\(site\\(\\)\\)|site\\(\\)", "centre", spec$formula))
  if (grepl("|", spec$formula, fixed = TRUE)) {
    fit <- if (spec$family == "gaussian") lme4::lmer(formula, rows) else lme4::glmer(formula, rows, spec$family, nAGQ = 25)
    return(coefficients_of(lme4::fixef(fit), vcov(fit)))
  }

  fit <- glm(formula, spec$family, rows, control = list(epsilon = 1e-12, maxit = 100))
  covariance <- if (identical(spec$errors, "robust")) sandwich::sandwich(fit) else vcov(fit)
  if ("id" %in% names(rows)) covariance <- sandwich::vcovCL(fit, rows$id, type = "HC0", cadjust = FALSE)
  coefficients_of(coef(fit), covariance)
}

run_cox <- function(spec, rows) {
  terms <- c(spec$formula, if (is.null(spec$baseline)) "strata(centre)", if (anyDuplicated(rows[["id"]])) "cluster(id)")
  fit <- coxph(as.formula(paste(terms, collapse = " + ")), rows)
  coefficients_of(coef(fit), vcov(fit))
}

run_kaplan_meier <- function(spec, rows) {
  fit <- survfit(Surv(rows[[spec$time]], as.integer(rows[[spec$event]])) ~ rows[[spec$by]])
  at <- summary(fit, times = spec$times)
  quantities(paste("group", as.integer(at$strata), "at", at$time), at$surv, at$std.err)
}

run_table_one <- function(spec, rows) {
  groups <- split(rows, rows[[spec$by]])
  summarize <- function(column, group) {
    x <- na.omit(groups[[group]][[column]])
    name <- paste(column, "in group", group)
    if (is.factor(x) || all(x %in% 0:1)) {
      return(quantities(paste(name, "level", seq_along(table(x))), as.vector(table(x)), 1))
    }
    quantities(paste(name, c("mean", "SD", "median")), c(mean(x), sd(x), median(x)), sd(x) / sqrt(length(x)))
  }
  do.call(rbind, unname(Map(summarize, rep(spec$columns, each = length(groups)), seq_along(groups))))
}

run_paper <- function(paper, name) {
  table <- read.csv(sprintf("../tables/%s.csv.gz", name), strip.white = TRUE, na.strings = "", stringsAsFactors = TRUE)
  table$centre <- factor(table[[paper$centre]])
  table <- table[!is.na(table$centre), ]

  results <- lapply(paper$analyses, function(spec) {
    rows <- if (is.null(spec$where)) table else table[which(eval(str2lang(spec$where), table)), ]
    get(paste0("run_", spec$kind))(spec, rows)
  })
  setNames(results, sapply(paper$analyses, `[[`, "name"))
}

invisible(Sys.setlocale("LC_COLLATE", "C"))
papers <- yaml::read_yaml("papers.yaml")
jsonlite::write_json(Map(run_paper, papers, names(papers)), "references.json", dataframe = "values", digits = I(10))
