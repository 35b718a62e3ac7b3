/**
 * Stores a study of the GBSG2 table for the R package's tests of model methods, as `job.show` returns it. It also has the
 * smaller models that `update`, `drop1` and `anova` ask for. A second study, with crude effects and subgroups, is for
 * the Python package too.
 *
 *   npx node scripts/rModelAnswers.ts
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { detailOfStudy } from "../test/src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "../test/src/techniques/study/presentation/studies.ts";

const ODDS = { kind: "glm", formula: "cens ~ horTh + tgrade + age" };
const SIZE = { kind: "glm", formula: "log(tsize) ~ tgrade + I((age - 50)/10)" };
const QUASI = { kind: "glm", family: "quasipoisson", formula: "pnodes ~ horTh + age" };
const GAMMA = { kind: "glm", family: "gamma", link: "inverse", formula: "tsize ~ horTh + age" };
const LEVELS = { kind: "multinomial", formula: "tgrade ~ age + tsize" };
const HAZARDS = { kind: "cox", formula: "Surv(time, cens) ~ horTh + ns(age, 3) + strata(tgrade)" };

function listWithout(analysis: { readonly formula: string }, removed: readonly string[]): object[] {
	return removed.map((terms) => ({ ...analysis, formula: `${analysis.formula} - ${terms}` }));
}

const ANALYSES = [
	{ ...ODDS, name: "odds" },
	...listWithout(ODDS, ["horTh", "tgrade", "age", "tgrade - age", "horTh - tgrade - age"]),
	{ kind: "glm", name: "smaller", formula: "cens ~ horTh + age" },
	{ ...SIZE, name: "size" },
	...listWithout(SIZE, ["tgrade", "I((age - 50)/10)", "tgrade - I((age - 50)/10)"]),
	{ ...HAZARDS, name: "hazards" },
	...listWithout(HAZARDS, ["horTh", "ns(age, 3)"]),
	{
		kind: "glm",
		name: "crossed",
		formula: "cens ~ tgrade:horTh + horTh + tgrade + log(tsize) + I(pnodes > 3)",
		reference: { tgrade: "II" },
	},
	{
		kind: "glm",
		name: "counts",
		family: "poisson",
		formula: "pnodes ~ tgrade + cens + age + offset(log(tsize))",
	},
	{ ...QUASI, name: "quasi" },
	...listWithout(QUASI, ["age"]),
	{ ...GAMMA, name: "gamma" },
	...listWithout(GAMMA, ["age"]),
	{ ...QUASI, name: "theta", family: "negative_binomial" },
	{ ...LEVELS, name: "levels" },
	...listWithout(LEVELS, ["age"]),
	{ kind: "ordinal", name: "ordered", formula: "tgrade ~ age + tsize + pnodes", order: ["I", "II", "III"] },
	{
		kind: "glm",
		name: "recoded",
		formula: 'cens ~ cut(age, c(0, 50, 60, Inf)) + fct_collapse(tgrade, low = c("I", "II"))',
	},
	{
		kind: "glm",
		name: "merged",
		formula: "cens ~ tgrade + horTh",
		where: "tgrade <> 'I' OR pnodes > 8",
		smallLevels: "merge",
	},
	{ kind: "glm", name: "sites", formula: "cens ~ tgrade + age + site()" },
	{ kind: "glm", name: "strata", formula: "cens ~ tgrade + age + strata(site())" },
	{ kind: "glm", name: "mixed", formula: "tsize ~ (1 | site) + tgrade + age" },
	{ kind: "glm", name: "robust", formula: "cens ~ tgrade + age", errors: "robust" },
];

const COMPARED = {
	kind: "cox",
	formula: "Surv(time, cens) ~ horTh + tgrade + pnodes",
	crude: true,
	levelCounts: true,
	subgroups: { effect: "horTh", by: ["tgrade", "I(age >= 55)"] },
};

function store(analyses: readonly object[], files: readonly string[]): void {
	const labels = { age: "Age (years)", tgrade: "Grade" };
	const { id, state, technique, spec, participants, answer, presentation } = detailOfStudy(
		finishedStudy(analyses, undefined, { revision: 5, labels }),
	);
	const stored = gzipSync(JSON.stringify({ id, state, technique, spec, participants, answer, presentation }));
	for (const file of files) writeFileSync(join(import.meta.dirname, "../sdk", file), stored);
}

store(ANALYSES, ["r/tests/testthat/models.json.gz"]);
store([COMPARED], ["r/tests/testthat/comparisons.json.gz", "python/tests/comparisons.json.gz"]);
