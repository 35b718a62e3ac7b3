/** The analysis `model_performance`, for each task and each source of predictions, with and without noise. */
import type { ParamsOf } from "#node/rpc/methods/index.ts";
import { type Case, type CaseOptions, caseOf, type JobFile, jobCase, merged, showing } from "./case.ts";
import { exactCase } from "./exactStudies.ts";
import { job, personCase, TWO_SITES, twice } from "./persons/common.ts";
import { clinic, type Tables, withPersons } from "./tables.ts";

const [classes, numbers] = [clinic(), clinic("number")];

const measure = (keys: JobFile) => ({ kind: "model_performance", ...keys });
const published = (family: string, formula: string, keys: JobFile) => ({
	coefficients: { family, formula, ...keys },
});

/** A model sees an extreme record's values as they are, so its predictions are 0, 1, huge or not finite. */
const LOGISTIC = measure({
	...published("logistic", "outcome ~ age + smoker", { intercept: -2, terms: { age: 0.04, smoker: 0.3 } }),
	thresholds: [0.3, 0.6],
	by: "ward",
});
const LINEAR = measure(published("linear", "months ~ age", { intercept: 20, terms: { age: 0.2 } }));
const COX = measure(
	published("cox", "Surv(months, outcome) ~ age", {
		terms: { age: 0.02 },
		baselineSurvival: { 18: 0.8, 36: 0.6 },
		center: 1.1,
	}),
);
const POINTS = measure({ score: "age", outcome: "outcome", thresholds: [40, 65] });
const RISKS = measure({ score: "risk", outcome: "Surv(months, outcome)", horizons: [30] });
const WITH_RISKS = { data: { derive: [{ name: "risk", expression: "age / 110", bounds: [0, 1] }] } };

/** The tables are small. With less budget, the noise would hide them and the later sums would not run. */
const EPSILON = 20;
const privacy = { mechanism: "distributed_gaussian", epsilon: EPSILON, delta: 1e-6 };
const study = (...analyses: JobFile[]) => job("study", { privacy, analyses });
const perPerson = (file: JobFile) => merged(file, { privacy: { unit: "person", rowsPerPerson: 3 } });

const EVERY_TASK = merged(
	study({ ...LOGISTIC, sites: true }, { ...LINEAR, by: "smoker" }, COX, POINTS, RISKS),
	WITH_RISKS,
);
const CHARGED = { mustMove: true, checksCharge: true };

/** The errors are below 6, except the added record's or person's, which is far beyond the cap. */
const COSTS = "case when abs(age) > 1000 then 10000 else age + coalesce(months, 0) / 10 end";
const CAPPED = merged(
	study(measure({ ...published("linear", "cost ~ age", { intercept: 0, terms: { age: 1 } }), sites: true })),
	{ data: { derive: [{ name: "cost", expression: COSTS, bounds: [0, 10_000] }] } },
);
const SMALL_CAP = /"errorCap":\d{1,3}\D/;

const noised = [
	showing(SMALL_CAP, jobCase("validation/capped errors", classes, CAPPED, { ...CHARGED, only: /extreme/ })),
	showing(SMALL_CAP, personCase("validation, capped errors", perPerson(CAPPED), CHARGED)),
	jobCase("validation/coefficients and scores", classes, EVERY_TASK, CHARGED),
	personCase("validation, coefficients and scores", perPerson(EVERY_TASK), CHARGED),
	personCase("two sites, validation", merged(perPerson(study(LOGISTIC)), { privacy: twice }), TWO_SITES),
];

/** The training is private too, or the model would differ between the datasets. */
function storedModelCase(
	name: string,
	tables: Tables,
	training: JobFile,
	request: Omit<ParamsOf<"model.proposeValidation">, "job">,
	options: CaseOptions = {},
): Case {
	const file = job("federated_learning", {
		model: { kind: "multilayer_perceptron", hidden: [4] },
		training: { algorithm: "fedsgd", rounds: 1, expectedBatch: 200 },
		privacy: { ...privacy, epsilon: 4, samplingRate: 0.5 },
		aggregation: { phaseTimeoutMs: 60_000 },
	});
	const act: Case["act"] = async (run) => {
		const trained = await run.job(merged(file, training));
		await run.validation({ job: `${trained}`, epsilon: EPSILON, ...request });
	};
	// The members that trained a model apply it to their test sets.
	return caseOf(name, tables, act, { ...CHARGED, only: /held-out/, ...options });
}

const SURVIVAL = {
	data: { time: "months", event: "outcome", horizons: [30] },
	model: { kind: "additive", hidden: undefined },
	training: { algorithm: undefined, rounds: 50, expectedBatch: undefined },
};
const storedModels = [
	storedModelCase("validation/stored classifier", classes, {}, { by: "smoker", thresholds: [0.5] }),
	storedModelCase("validation/stored regression", numbers, {}, { sites: true }),
	storedModelCase("validation/stored survival model", classes, SURVIVAL, {}, { isSlow: true }),
	storedModelCase(
		"person/validation, stored classifier",
		withPersons(classes),
		{ privacy: { unit: "person" } },
		{ rowsPerPerson: 3 },
	),
];

const exact = [
	exactCase("validation/exact", classes, study(LOGISTIC, LINEAR, COX, POINTS)),
	exactCase("person/validation, exact", withPersons(classes), study(LOGISTIC)),
];

export const validationCases: readonly Case[] = [...noised, ...storedModels, ...exact];
