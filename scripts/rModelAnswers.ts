/**
 * Stores a study of the GBSG2 table for the R package's tests of model methods, as `job.show` returns it. It also has the
 * smaller models that `update`, `drop1` and `anova` ask for. A second study, with crude effects and subgroups, is for
 * the Python package too, as is a third with rates and a two-by-two table.
 *
 *   npx node scripts/rModelAnswers.ts
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { MAX_ANALYSES } from "../src/techniques/study/job/limits.ts";
import { detailOfStudy } from "../test/src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "../test/src/techniques/study/presentation/studies.ts";

const ODDS = { kind: "glm", formula: "cens ~ horTh + tgrade + age" };
const SIZE = { kind: "glm", formula: "log(tsize) ~ tgrade + I((age - 50)/10)" };
const QUASI = { kind: "glm", family: "quasipoisson", formula: "pnodes ~ horTh + age" };
const THETA = { ...QUASI, family: "negative_binomial" };
const CROSSED = { kind: "cox", formula: "Surv(time, cens) ~ horTh * tgrade + pnodes" };
const GRADES = { kind: "ordinal", formula: "tgrade ~ horTh * age", order: ["I", "II", "III"] };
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
	...listWithout(GAMMA, ["age", "horTh"]),
	{ ...THETA, name: "theta" },
	...listWithout(THETA, ["horTh"]),
	{ ...LEVELS, name: "levels" },
	...listWithout(LEVELS, ["age", "tsize"]),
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
	{ ...CROSSED, name: "interaction" },
	...listWithout(CROSSED, ["horTh - horTh:tgrade", "tgrade - horTh:tgrade", "pnodes", "horTh:tgrade"]),
	{ kind: "cox", name: "stratified", formula: "Surv(time, cens) ~ horTh + age + strata(tgrade, site())" },
	{ kind: "glm", name: "squares", formula: "tsize ~ horTh * age + tgrade" },
	{ kind: "multinomial", name: "unordered", formula: "tgrade ~ horTh + age" },
	{ ...GRADES, name: "grades" },
	...listWithout(GRADES, ["horTh - horTh:age", "age - horTh:age", "horTh:age"]),
	{ kind: "glm", name: "robust", formula: "cens ~ tgrade + age", errors: "robust" },
];

const COMPARED = {
	kind: "cox",
	formula: "Surv(time, cens) ~ horTh + tgrade + pnodes",
	crude: true,
	levelCounts: true,
	subgroups: { effect: "horTh", by: ["tgrade", "I(age >= 55)"] },
};

const COUNTED = [
	{ kind: "event_rates", name: "rates", formula: "cens ~ tgrade", personTime: "time/365.25", per: 100 },
	{ kind: "two_by_two", name: "table", formula: "cens ~ horTh + strata(tgrade)" },
	{ kind: "table_one", name: "skewed", by: "horTh", columns: ["progrec"], skewed: ["progrec"] },
];

function store(analyses: readonly object[], files: readonly string[]): void {
	const labels = { age: "Age (years)", tgrade: "Grade" };
	const details = Array.from({ length: Math.ceil(analyses.length / MAX_ANALYSES) }, (_, at) => {
		const batch = analyses.slice(at * MAX_ANALYSES, (at + 1) * MAX_ANALYSES);
		return JSON.parse(JSON.stringify(detailOfStudy(finishedStudy(batch, undefined, { labels }))));
	});

	// The tests' node picks from all analyses, so those beyond a study's limit join the first study.
	const { id, state, technique, spec, participants, answer, presentation } = details[0];
	for (const more of details.slice(1)) {
		spec.analyses.push(...more.spec.analyses);
		answer.analyses.push(...more.answer.analyses);
		presentation.result.sections.push(...more.presentation.result.sections);
	}
	const stored = gzipSync(JSON.stringify({ id, state, technique, spec, participants, answer, presentation }));
	for (const file of files) writeFileSync(join(import.meta.dirname, "../sdk", file), stored);
}

store(ANALYSES, ["r/tests/testthat/models.json.gz"]);
store(COUNTED, ["r/tests/testthat/counts.json.gz", "python/tests/counts.json.gz"]);
store([COMPARED], ["r/tests/testthat/comparisons.json.gz", "python/tests/comparisons.json.gz"]);
