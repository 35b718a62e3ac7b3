/**
 * Stores a study with splines, tests and every kind of curve for the tests of the R and Python packages, as `job.show`
 * returns it. Its `inR` holds new rows, and what R predicts for them from the pooled GBSG2 table.
 *
 *   npx node scripts/sdkStudyAnswers.ts
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { detailOfStudy } from "../test/src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "../test/src/techniques/study/presentation/studies.ts";

const SPLINE = "ns(age, knots = c(48, 59), Boundary.knots = c(36, 68))";
const ODDS = `cens ~ horTh * log1p(pnodes) + relevel(tgrade, ref = "II") + I(tsize > 20 & !(tgrade %in% c("I"))) + ${SPLINE} + offset(-age / 100)`;
const CURVES = { time: "time", event: "cens", by: "horTh", step: 100, times: [1000] };
const ANALYSES = [
	{ kind: "glm", name: "odds", formula: `${ODDS} + site()` },
	{
		kind: "cox",
		name: "hazards",
		formula: "Surv(time, cens) ~ tgrade + ns(age, 3)",
		proportionalHazardsTest: true,
	},
	{ kind: "cox", name: "smaller", formula: "Surv(time, cens) ~ tgrade" },
	{ kind: "glm", name: "size", formula: "tsize ~ tgrade + age" },
	{ kind: "glm", name: "sizeByAge", formula: "tsize ~ age" },
	{ kind: "glm", name: "mixed", formula: "cens ~ tgrade + (1 | site)" },
	{ kind: "kaplan_meier", name: "survival", ...CURVES, revealTimes: true },
	{ kind: "cumulative_incidence", name: "incidence", ...CURVES, revealTimes: true },
	{ kind: "meta_analysis", name: "pooled", formula: "Surv(time, cens) ~ horTh + age" },
	{ kind: "validation", name: "validated", formula: "cens ~ pnodes + age" },
];

/** All but the first leave out six records. */
const WITH_SMALL_CELLS = [
	{ kind: "table_one", by: "cens", columns: ["age"] },
	...[
		{ kind: "glm", formula: "tsize ~ age" },
		{ kind: "cox", formula: "Surv(time, cens) ~ age" },
		{ kind: "kaplan_meier", ...CURVES, revealTimes: true },
		{ kind: "table_one", columns: ["tgrade"] },
		{ kind: "glm", formula: "tsize ~ 1" },
	].map((analysis) => ({ ...analysis, where: "age >= 30" })),
];

function storedStudy(analyses: Parameters<typeof finishedStudy>[0]) {
	const { id, state, technique, spec, participants, answer, presentation } = detailOfStudy(
		finishedStudy(analyses),
	);
	return { id, state, technique, spec, participants, answer, presentation };
}

const IN_R = `
library(survival); library(splines)
g <- read.csv("test/vectors/study/gbsg2.csv.gz", stringsAsFactors = TRUE)
g$site <- rep_len(c("Aarhus", "Bergen", "Cork"), nrow(g))
new <- transform(g[1:6, ], age = c(20, 36, 50.5, 59, 90, NA), tsize = c(NA, 30, 10, 25, 40, 22), tgrade = factor(c("I", "II", "III")))
odds <- glm(${ODDS} + site, binomial, g, epsilon = 1e-14)
smaller <- coxph(Surv(time, cens) ~ tgrade + strata(site), g)
hazards <- coxph(Surv(time, cens) ~ tgrade + ${SPLINE} + strata(site), g)
size <- lm(tsize ~ tgrade + age, g)
cat(jsonlite::toJSON(digits = 10, na = "null", dataframe = "columns", list(
  newdata = new, odds = predict(odds, new, "response", TRUE)[1:2], size = predict(size, new, TRUE)[1:2],
  hazards = predict(hazards, new[1:5, ], "lp", TRUE, reference = "zero"), zph = cox.zph(hazards, "identity")$table[, "chisq"],
  ratio = anova(smaller, hazards)$Chisq[2], f = drop1(size, test = "F")$F[-1]
)))`;

const root = join(import.meta.dirname, "..");
const inR = JSON.parse(String(execFileSync("Rscript", ["-"], { input: IN_R, cwd: root })));
const stored = gzipSync(
	JSON.stringify({ ...storedStudy(ANALYSES), inR, withSmallCells: storedStudy(WITH_SMALL_CELLS) }),
);
for (const folder of ["sdk/r/tests/testthat", "sdk/python/tests"])
	writeFileSync(join(root, folder, "methods.json.gz"), stored);
