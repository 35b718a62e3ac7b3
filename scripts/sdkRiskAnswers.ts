/**
 * Stores a study with absolute risks for the tests of the R and Python packages, as `job.show` returns it. Its `inR` holds
 * new rows, and the survival that R predicts for them from the pooled GBSG2 table.
 *
 *   npx node scripts/sdkRiskAnswers.ts
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { detailOfStudy } from "../test/src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "../test/src/techniques/study/presentation/studies.ts";

const FORMULA = "Surv(time, cens) ~ tgrade + log(pnodes) + strata(horTh)";
const PLAIN = "Surv(time, cens) ~ horTh + pnodes";
const ANALYSES = [
	{ kind: "cox", name: "stratified", formula: FORMULA, times: [365, 1825] },
	{ kind: "cox", name: "risks", formula: PLAIN, times: [1825], standardize: "horTh" },
	{ kind: "glm", name: "odds", formula: "cens ~ horTh + pnodes", standardize: "horTh" },
	{ kind: "cox", name: "periods", formula: PLAIN, splitAt: [730], splitTerms: ["horTh"] },
	{
		kind: "kaplan_meier",
		revealTimes: true,
		name: "curves",
		time: "time",
		event: "cens",
		by: "horTh",
		times: [1825],
		restrictedMean: 1825,
	},
];

const IN_R = `
library(survival)
g <- read.csv("test/vectors/study/gbsg2.csv.gz", stringsAsFactors = TRUE)
new <- data.frame(tgrade = c("I", "III"), pnodes = c(1, 10), horTh = c("yes", "no"))
fit <- coxph(${FORMULA}, g)
at <- lapply(1:2, function(row) summary(survfit(fit, new[row, ]), c(365, 1825))[c("surv", "std.err", "lower", "upper")])
cat(jsonlite::toJSON(digits = 10, dataframe = "columns", c(list(newdata = new), do.call(Map, c(list(c), at)))))`;

const root = join(import.meta.dirname, "..");
const inR = JSON.parse(String(execFileSync("Rscript", ["-"], { input: IN_R, cwd: root })));
const { id, state, technique, spec, participants, answer, presentation } = detailOfStudy(
	finishedStudy(ANALYSES),
);
const stored = gzipSync(
	JSON.stringify({ id, state, technique, spec, participants, answer, presentation, inR }),
);
for (const folder of ["sdk/r/tests/testthat", "sdk/python/tests"])
	writeFileSync(join(root, folder, "risks.json.gz"), stored);
