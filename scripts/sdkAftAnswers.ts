/**
 * Stores a study with accelerated failure time models and estimating equations for the tests of the R and Python packages,
 * as `job.show` returns it. Its `inR` holds new rows, and what R computes from the pooled GBSG2 table.
 *
 *   npx node scripts/sdkAftAnswers.ts
 */
import { storeSdkAnswers } from "./sdkAnswers.ts";

const FORMULA = "Surv(time, cens) ~ horTh + log1p(pnodes) + tgrade";
const ANALYSES = [
	...["weibull", "exponential", "lognormal", "loglogistic"].map((distribution) => ({
		kind: "aft",
		name: distribution,
		formula: FORMULA,
		distribution,
	})),
	{ kind: "aft", name: "empty", formula: "Surv(time, cens) ~ 1" },
	{ kind: "glm", name: "gee", formula: "pnodes ~ horTh + cluster(site())", correlation: "exchangeable" },
];

const IN_R = `
library(survival)
g <- read.csv("test/vectors/study/gbsg2.csv.gz", stringsAsFactors = TRUE)
new <- transform(g[1:4, c("horTh", "tgrade")], pnodes = c(1, 5, 30, NA))
of <- function(dist) {
  fit <- survreg(${FORMULA}, g, dist = dist)
  quantiles <- predict(fit, new, "quantile", p = c(0.1, 0.5), se.fit = TRUE)
  list(
    coef = unname(coef(fit)), scale = fit$scale, aic = AIC(fit), intervals = unname(confint(fit)), ratio = 2 * diff(fit$loglik),
    response = unname(predict(fit, new)), quantiles = unname(quantiles$fit), errors = unname(quantiles$se.fit)
  )
}
fits <- sapply(c("weibull", "exponential", "lognormal", "loglogistic"), of, simplify = FALSE)
cat(jsonlite::toJSON(list(newdata = new, fits = fits), digits = 10, na = "null", dataframe = "columns", auto_unbox = TRUE))`;

storeSdkAnswers("aft.json.gz", ANALYSES, IN_R);
