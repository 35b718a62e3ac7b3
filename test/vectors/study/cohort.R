# Writes cohort.csv.gz and cohort.json. Run it in this folder.
# The table is part of `pbcseq` in T. Therneau's package survival (LGPL 2 or later): the visits of 312 patients of the Mayo
# Clinic's trial in primary biliary cirrhosis (P. Murtaugh and others, 1994).
library(survival)
visits <- transform(pbcseq, age = round(age, 1), died = as.integer(status == 2))
visits <- visits[c("id", "day", "futime", "died", "age", "sex", "edema", "bili", "chol", "stage")]
write.csv(visits, gzfile("cohort.csv.gz"), row.names = FALSE, quote = FALSE)

fitted <- function(fit) list(terms = names(coef(fit)), estimates = unname(coef(fit)), errors = unname(sqrt(diag(vcov(fit)))))
ordered <- visits[order(visits$id, visits$day), ]
adults <- subset(ordered, age >= 40)
staged <- subset(adults, stage > 1)
first <- staged[!duplicated(staged$id), ]
last <- ordered[!duplicated(ordered$id, fromLast = TRUE), ]
last$site <- last$id %% 3

jsonlite::write_json(list(
  flow = c(nrow(visits), nrow(visits) - nrow(adults), nrow(adults) - nrow(staged), nrow(staged) - nrow(first), sum(is.na(first$chol))),
  first = fitted(lm(log(bili) ~ factor(edema) + age + chol, first)),
  last = fitted(coxph(Surv(futime, died) ~ factor(edema) + age + strata(site), last)),
  edemaBySite = unname(unclass(table(last$site, last$edema))),
  ageBySite = unname(c(tapply(last$age, last$site, mean)))
), "cohort.json", digits = NA)
