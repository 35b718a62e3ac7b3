# Writes timeToEvent.json.gz, with tables of R's survival package, and timeToEvent.json, with their analyses by survival
# and cmprsk: Rscript timeToEvent.R, in this folder.
library(survival)
library(cmprsk)

tables <- lapply(list(
  lung = with(lung, data.frame(time, event = status - 1, age, sex, ecog = ph.ecog)),
  colon = with(subset(colon, etype == 2), data.frame(time, event = status, both = +(rx == "Lev+5FU"), age, sex, nodes)),
  pbc = with(pbc, data.frame(time, event = +(status == 2), age = round(age), bili, albumin, edema, status, sex = +(sex == "m"))),
  veteran = with(veteran, data.frame(time, event = status, trt, karno, age, cell = as.numeric(celltype))),
  flchain = with(flchain, data.frame(time = futime, event = death, age, sex = +(sex == "M"), group = flc.grp)),
  cgd = with(cgd, data.frame(start = tstart, time = tstop, event = status, treated = +(treat != "placebo"), age, id))
), na.omit)
tables <- lapply(tables, function(d) transform(d, site = (seq_len(nrow(d)) - 1) %% 2))
r <- transform(read.csv("rotterdam.csv.gz"), time = dtime, event = death, years = floor(dtime / 365))
score <- fitted(glm(hormon ~ age + nodes + pgr, binomial, r, control = list(epsilon = 1e-14)))
r$ipw <- ifelse(r$hormon == 1, 1 / score, 1 / (1 - score))
p <- transform(tables$pbc, years = ceiling(time / 365), stage = 2 * edema)

numbers <- function(x) paste0("[", paste(ifelse(is.na(x), "null", sprintf("%.11g", x)), collapse = ","), "]")
object <- function(x) paste0("{", paste0('"', names(x), '": ', x, collapse = ",\n"), "}")
vectors <- function(x) object(lapply(x, numbers))
cox <- function(fit) vectors(list(estimates = coef(fit), errors = sqrt(diag(vcov(fit))), ratio = 2 * diff(fit$loglik)))

# By cause, then by group and time.
at <- function(fit, times, statistics) {
  s <- summary(fit, times)
  part <- function(x) if (is.matrix(x)) x[, -1] else x
  estimate <- if (is.null(s$pstate)) s$surv else s$pstate
  vectors(list(estimate = part(estimate), lower = part(s$lower), upper = part(s$upper), statistics = statistics))
}
days <- c(365, 1825, 3000)
weighted <- function(formula) at(
  survfit(formula, r, weights = ipw, robust = TRUE, conf.type = "log-log"), days,
  coxph(formula, r, weights = ipw, robust = TRUE, ties = "breslow")$rscore
)
incidence <- function(time, group, times) at(
  survfit(Surv(time, factor(p$status)) ~ group, conf.type = "log-log"), times,
  cuminc(time, p$status, group)$Tests[, "stat"]
)

file <- gzfile("timeToEvent.json.gz", "w")
writeLines(object(lapply(tables, vectors)), file)
close(file)
writeLines(object(list(
  lung = cox(coxph(Surv(time, event) ~ age + sex + ecog, tables$lung)),
  colon = cox(coxph(Surv(time, event) ~ both + age + sex + nodes, tables$colon)),
  pbc = cox(coxph(Surv(time, event) ~ age + log(bili) + albumin + edema, tables$pbc)),
  veteran = cox(coxph(Surv(time, event) ~ trt + karno + age, tables$veteran)),
  flchain = cox(coxph(Surv(time, event) ~ age + sex + group, tables$flchain)),
  rotterdam = cox(coxph(Surv(time, event) ~ age + nodes + hormon + pgr, r)),
  ties = cox(coxph(Surv(years, event) ~ age + nodes + hormon + pgr, r)),
  strata = cox(coxph(Surv(time, event) ~ both + age + nodes + strata(sex), tables$colon)),
  site = cox(coxph(Surv(time, event) ~ age + nodes + site, tables$colon)),
  external = cox(coxph(Surv(time, event) ~ hormon, r, weights = ipw, robust = TRUE)),
  recurrent = cox(coxph(Surv(start, time, event) ~ treated + age, tables$cgd, cluster = id)),
  chosenTimes = at(survfit(Surv(time, event) ~ hormon, r, conf.type = "log-log"), days, NULL),
  weighted = weighted(Surv(time, event) ~ hormon),
  weightedSizes = weighted(Surv(time, event) ~ factor(size, c("<=20", "20-50", ">50"))),
  incidence = incidence(p$time, p$sex, days),
  tiedIncidence = incidence(p$years, p$stage, c(2, 5, 8)),
  weightedIncidence = at(survfit(Surv(time, factor(status)) ~ sex, p, weights = albumin, conf.type = "log-log"), days, NULL)
)), "timeToEvent.json")
