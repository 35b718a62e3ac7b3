/**
 * Stores a study with ordinal and multinomial fits for the tests of the R and Python packages, as `job.show` returns it.
 * Its `inR` holds new rows, and what R computes from the pooled GBSG2 table.
 *
 *   npx node scripts/sdkCategoricalAnswers.ts
 */
import { storeSdkAnswers } from "./sdkAnswers.ts";

const TERMS = "horTh + log1p(pnodes) + ns(age, knots = 53, Boundary.knots = c(36, 68))";
const order = ["I", "II", "III"];
const ANALYSES = [
	{ kind: "ordinal", name: "ordered", formula: `tgrade ~ ${TERMS} + site()`, order },
	{ kind: "ordinal", name: "empty", formula: "tgrade ~ 1", order },
	{ kind: "multinomial", name: "unordered", formula: `tgrade ~ ${TERMS}`, reference: { tgrade: "II" } },
	{ kind: "multinomial", name: "smaller", formula: "tgrade ~ horTh", reference: { tgrade: "II" } },
];

const IN_R = `
library(splines)
g <- read.csv("test/vectors/study/gbsg2.csv.gz", stringsAsFactors = TRUE)
g$site <- rep_len(c("Aarhus", "Bergen", "Cork"), nrow(g))
new <- transform(g[1:5, c("horTh", "pnodes", "site")], age = c(20, 36, 50.5, 90, NA))
ordered <- MASS::polr(tgrade ~ ${TERMS} + site, g, control = list(reltol = 1e-15), Hess = TRUE)
g$tgrade <- relevel(g$tgrade, "II")
unordered <- nnet::multinom(tgrade ~ ${TERMS}, g, reltol = 1e-15, trace = FALSE)
smaller <- update(unordered, . ~ horTh)
of <- function(fit) list(coef = unname(coef(fit)), probs = unname(predict(fit, new, "probs")), aic = AIC(fit))
cat(jsonlite::toJSON(digits = 10, na = "null", dataframe = "columns", auto_unbox = TRUE, list(
  newdata = new, ordered = of(ordered), unordered = of(unordered), zeta = unname(ordered$zeta),
  intervals = unname(confint(unordered)["horThyes", , "III"]), ratio = deviance(smaller) - deviance(unordered)
)))`;

storeSdkAnswers("categorical.json.gz", ANALYSES, IN_R);
