/** Jobs whose unit of privacy is the person, on tables with 1 to 200 rows for each. */
import { type Case, type CaseOptions, caseOf, type JobFile, jobCase, merged } from "./case.ts";
import { clinic, type Tables, withPersons } from "./tables.ts";

const classes = withPersons(clinic());
const numbers = withPersons(clinic("number"));
const streamed = withPersons(clinic("class", { stream: true }));

const MOVES = { mustMove: true };
const ALONE = { members: 1 };
const TWO_SITES = { sites: 2 } as const;
const person = { unit: "person" };
const budget = { epsilon: 4, delta: 1e-6, ...person } as const;
const shared = { mechanism: "distributed_gaussian", ...budget };
const own = { mechanism: "site_gaussian" };
const alone = { technique: "differential_privacy" };
const job = (technique: string, keys: JobFile) =>
	merged({ name: "audited", technique, data: { set: "clinic" } }, keys);

const personCase = (name: string, file: JobFile, options?: CaseOptions, tables: Tables = classes) =>
	jobCase(`person/${name}`, tables, file, { ...MOVES, ...options });

const NETWORK = job("federated_learning", {
	model: { kind: "multilayer_perceptron", hidden: [4] },
	training: { algorithm: "fedsgd", rounds: 2, expectedBatch: 100 },
	privacy: { ...shared, samplingRate: 0.5, clippingNorm: 0.1, rowsPerPerson: 5 },
});
const LOCAL_STEPS = merged(NETWORK, {
	training: { algorithm: "fedavg", expectedBatch: undefined, localBatch: 40 },
	privacy: own,
});
const CORRELATED = merged(NETWORK, {
	training: { rounds: 4 },
	privacy: { samplingRate: undefined, correlation: "tree", minimumSeparation: 2 },
});
const TREES = job("federated_learning", {
	model: { kind: "boosted_trees" },
	training: { rounds: 4 },
	privacy: { ...shared, rowsPerPerson: 5 },
});
const SAMPLED_TREES = merged(TREES, { privacy: { samplingRate: 0.5 } });

const network = (name: string, changes: JobFile, options?: CaseOptions, tables?: Tables) =>
	personCase(`network, ${name}`, merged(NETWORK, changes), options, tables);

const training = [
	network("one row", { privacy: { rowsPerPerson: 1 } }),
	network("five rows", {}),
	// More rows than the engine computes in one chunk.
	network("all rows", { privacy: { rowsPerPerson: 1024 } }),
	network("per-layer clipping", { privacy: { clipping: "per_layer" } }),
	network("adaptive clipping", { privacy: { clipping: "adaptive" } }),
	network("regression", {}, {}, numbers),
	network("streamed", {}, {}, streamed),
	network("single site", alone, ALONE),
	personCase("network, local steps", LOCAL_STEPS),
	personCase(
		"network, own layers",
		merged(LOCAL_STEPS, { personalization: { method: "fedper", ownLayers: 1 } }),
	),
	personCase("network, correlated noise", CORRELATED),
	personCase("network, streamed correlated noise", CORRELATED, {}, streamed),
	personCase("trees, sampled", SAMPLED_TREES),
	personCase("trees, own noise", merged(TREES, { privacy: own })),
	personCase("trees, regression", TREES, {}, numbers),
	personCase("trees, streamed", TREES, {}, streamed),
	personCase("trees, streamed and sampled", SAMPLED_TREES, {}, streamed),
	personCase("trees, single site", merged(TREES, alone), ALONE),
	personCase(
		"trees, organizations",
		merged(TREES, { privacy: { unit: "client", rowsPerPerson: undefined } }),
		{ steps: 2 },
	),
];

const age = { column: "age", bounds: [0, 110] };
const ward = { column: "ward", categories: ["cardiology", "oncology", "surgery"] };
const outcome = { column: "outcome", categories: ["alive", "died"] };
const threeRows = { rowsPerPerson: 3 };
const twoCells = { cellsPerPerson: 2, rowsPerCell: 3 };
const TABLE = { kind: "contingencyTable", by: [ward, outcome], privacy: twoCells };
const SUM = { kind: "sum", ...age, privacy: threeRows };
const QUERIES = [
	TABLE,
	SUM,
	{ kind: "variance", ...age, privacy: threeRows },
	{ kind: "quantiles", ...age, levels: 3, privacy: threeRows },
	{ kind: "persons" },
	{ kind: "rowsPerPerson" },
];
const answers = { least: 0, largest: 50_000, step: 10 };
const RELEASE = [
	{ kind: "count", answers },
	{ kind: "sum", ...age, answers },
	{ kind: "mode", by: ward },
	{ kind: "quantile", ...age, fraction: 0.5 },
	{ kind: "rowsPerPerson" },
];

const queryJob = (query: JobFile, privacy: JobFile = {}) =>
	job("query", { query: merged(query, { privacy: { ...budget, ...privacy } }) });

const actingCase = (name: string, act: Case["act"], options?: CaseOptions, tables: Tables = classes) =>
	caseOf(`person/${name}`, tables, act, { ...MOVES, ...options });

function localQueries(name: string, privacy: JobFile, tables?: Tables): Case {
	const act: Case["act"] = async (run) => {
		for (const query of QUERIES)
			await run.ask("query.ask", { dataset: "clinic", query: merged(query, { privacy }) }, 0, query.kind);
	};
	return actingCase(`local queries, ${name}`, act, ALONE, tables);
}

function evaluation(name: string, keys: { sitesPerPerson?: number }, options?: CaseOptions): Case {
	// The training spends little, so that it leaves no room for an evaluation that spends too much.
	const file = merged(NETWORK, {
		training: { rounds: 1 },
		privacy: { epsilon: 0.5, samplingRate: 1, ...keys },
		aggregation: { phaseTimeoutMs: 60_000 },
	});
	const act: Case["act"] = async (run) => {
		const request = { by: "ward", ...budget, unit: "person", rowsPerPerson: 5, ...keys } as const;
		await run.evaluation({ job: `${await run.job(file)}`, ...request, sites: true });
	};
	return actingCase(name, act, options);
}

const queries = [
	...QUERIES.map((query) => personCase(`query, ${query.kind}`, queryJob(query))),
	personCase("query, streamed", queryJob(TABLE), {}, streamed),
	localQueries("Laplace", { epsilon: 1, ...person }),
	localQueries("Gaussian", budget),
	localQueries("streamed", budget, streamed),
	actingCase(
		"local queries, exponential mechanism",
		async (run) => {
			const release = { epsilon: 1, privacy: { ...person, ...threeRows }, queries: RELEASE };
			await run.ask("query.release", { dataset: "clinic", release });
		},
		ALONE,
	),
	evaluation("evaluation", {}),
];

/** These cases do not sample, so that their privacy loss can be measured (harness/privacyLoss.ts). */
const twice = { sitesPerPerson: 2 };
const unsampled = { privacy: { ...twice, samplingRate: 1 } };
const atTwoSites = [
	personCase("two sites, network", merged(NETWORK, unsampled), TWO_SITES),
	personCase("two sites, local steps", merged(LOCAL_STEPS, unsampled), TWO_SITES),
	personCase("two sites, trees", merged(TREES, unsampled), TWO_SITES),
	personCase(
		"two sites, trees with own noise",
		merged(merged(TREES, unsampled), { privacy: own }),
		TWO_SITES,
	),
	personCase("two sites, query", queryJob(SUM, twice), TWO_SITES),
	evaluation("two sites, evaluation", twice, TWO_SITES),
];

/** Only the added person is in this cohort. */
const where = "abs(age) > 1000";
/** Only the added person divides by zero, in a feature and in the label. */
const divisor = "(case when abs(age) > 1000 and smoker then 0 else 2 end)";
const derive = [
	{ name: "huge", expression: "age * age", bounds: [0, 10_000] },
	{ name: "half", expression: `age / ${divisor}`, bounds: [0, 55] },
	{ name: "old", expression: `coalesce(age / ${divisor}, 50) > 30` },
];
const whole = { data: { where, derive, label: "old" } };
const dividing = { data: { derive, label: "old", features: ["ward", "huge", "half"] } };
const huge = { column: "huge", bounds: [0, 10_000] };

const cohorts = [
	personCase("whole cohort, network", merged(NETWORK, whole)),
	personCase("whole cohort, streamed network", merged(NETWORK, whole), {}, streamed),
	personCase("whole cohort, trees", merged(SAMPLED_TREES, whole)),
	personCase("whole cohort, streamed trees", merged(TREES, whole), {}, streamed),
	personCase("whole cohort, query", merged(queryJob({ ...SUM, ...huge }), whole)),
	personCase("division by zero, network", merged(NETWORK, dividing)),
	personCase("division by zero, trees", merged(TREES, dividing)),
	personCase(
		"division by zero, query",
		merged(queryJob({ kind: "mean", column: "half", bounds: [0, 55], privacy: threeRows }), dividing),
		// A mean skips null, and the varied rows also have other values.
		{ only: /varied/ },
	),
];

export const personCases: readonly Case[] = [...training, ...queries, ...atTwoSites, ...cohorts];
