/** Studies, per record and per person. A regression takes over 30 rounds, so the cases that have one are slow. */
import { type Case, type CaseOptions, type JobFile, jobCase, merged, showing } from "./case.ts";
import { exactStudyCases } from "./exactStudies.ts";
import { DIVIDING, job, personCase, TWO_SITES, twice, WHOLE_COHORT } from "./persons/common.ts";
import { clinic, withUnlistedWard } from "./tables.ts";

const [classes, numbers] = [clinic(), clinic("number")];

const TABLE = { kind: "table_one", by: "ward", columns: ["age", "months", "smoker", "admitted"] };
const SMALL_TABLE = { kind: "table_one", by: "ward", columns: ["smoker"] };
const CURVES = { kind: "kaplan_meier", time: "months", event: "outcome", by: "smoker" };
const FIXED_CURVES = { ...CURVES, step: 12, horizon: 48 };
const COX = { kind: "cox", formula: "Surv(months, outcome) ~ age + smoker + offset(age / 100)" };
const glm = (family: string, formula: string, keys: JobFile = {}) => ({
	kind: "glm",
	family,
	formula,
	...keys,
});
/** An extreme record has months of 0 or 60, so the logarithm is infinite for some. */
const REGRESSIONS = [
	glm("binomial", "outcome ~ age * smoker + ward", { weights: "months" }),
	glm("gaussian", "months ~ I(age^2) + smoker + offset(age / 10)", { ridge: 1 }),
	glm("poisson", "age ~ ward + offset(log(months))"),
	COX,
];

/** The tables are small. With less budget, the noise would hide their size and the fits would stop early. */
const privacy = { mechanism: "distributed_gaussian", epsilon: 20, delta: 1e-6 };
const study = (...analyses: JobFile[]) => job("study", { privacy, analyses });
const perPerson = (...analyses: JobFile[]) =>
	merged(study(...analyses), { privacy: { unit: "person", rowsPerPerson: 3 } });

const SLOW = { isSlow: true };
const EXTREME = { only: /extreme/, mustMove: true };
/** In the cohort, the extreme record of the neighbor joins half of the others. */
const COHORT = {
	data: {
		where: "abs(age) > 50",
		derive: [{ name: "huge", expression: "age * age", bounds: [0, 10_000] }],
	},
};
/** The conditions and the order read values that the neighbors make extreme or missing. */
const SUBGROUPS = [
	{ ...SMALL_TABLE, where: "abs(age) > 50" },
	{ ...FIXED_CURVES, where: ["age / months > 1", "not smoker"] },
];
const HUGE = { kind: "table_one", columns: ["huge", "smoker"] };

const recordCase = (name: string, file: JobFile, options?: CaseOptions, tables = classes) =>
	jobCase(`study/${name}`, tables, file, options);

/** The level "other" is shown only if it exceeds the noise. Nothing else may tell whether a record has it. */
const BY_WARD = [SMALL_TABLE, { kind: "table_one", columns: ["ward"] }, { ...FIXED_CURVES, by: "ward" }];
const UNLISTED = { only: /category that nobody else has/, mustMove: true, checksCharge: true };
const unlistedCases = [
	recordCase("unlisted category, of one record", study(...BY_WARD), UNLISTED),
	showing(
		/"other"/,
		recordCase("unlisted category, of many", study(...BY_WARD), UNLISTED, withUnlistedWard(classes)),
	),
	recordCase("unlisted category, in a regression", study(glm("binomial", "outcome ~ ward")), {
		...UNLISTED,
		...SLOW,
	}),
	personCase("study, unlisted category", perPerson({ ...SMALL_TABLE, by: "insurer" }), {
		checksCharge: true,
	}),
];

export const studyCases: readonly Case[] = [
	recordCase("counts", study(SMALL_TABLE, FIXED_CURVES), EXTREME),
	recordCase(
		"streamed, 64 bits",
		merged(study(SMALL_TABLE, FIXED_CURVES), { aggregation: { sumBits: 64 } }),
		EXTREME,
		clinic("class", { stream: true }),
	),
	recordCase("subgroups", study(...SUBGROUPS)),
	recordCase("table and curves", study(TABLE, CURVES)),
	recordCase("regressions", study(...REGRESSIONS), SLOW),
	recordCase("numeric label", study(glm("poisson", "outcome ~ age")), SLOW, numbers),
	recordCase("cohort", merged(study(HUGE, CURVES, glm("binomial", "outcome ~ huge")), COHORT), {
		...EXTREME,
		...SLOW,
	}),
	recordCase(
		"exact",
		job("study", { privacy: { mechanism: "none" }, analyses: [SMALL_TABLE, FIXED_CURVES] }),
	),
	...exactStudyCases,
	...unlistedCases,
	personCase("study, counts", perPerson(SMALL_TABLE, FIXED_CURVES)),
	personCase(
		"study, one row each",
		perPerson(...SUBGROUPS.map((one) => ({ ...one, onePerPerson: { last: "months" } }))),
	),
	personCase("study, table and curves", perPerson({ ...TABLE, columns: ["age", "insurer"] }, CURVES)),
	personCase("study, regressions", perPerson(...REGRESSIONS), SLOW),
	personCase("two sites, study", merged(perPerson(SMALL_TABLE, FIXED_CURVES), { privacy: twice }), TWO_SITES),
	personCase("two sites, study of a regression", merged(perPerson(COX), { privacy: twice }), {
		...TWO_SITES,
		...SLOW,
	}),
	personCase("whole cohort, study", merged(perPerson(HUGE), WHOLE_COHORT)),
	personCase(
		"division by zero, study",
		merged(perPerson({ kind: "table_one", by: "old", columns: ["half", "huge"] }), DIVIDING),
		{ only: /varied/ },
	),
];
