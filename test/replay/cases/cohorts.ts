/** Jobs whose cohort is empty on one dataset, and has one extreme record on its neighbor. */
import { type Case, type CaseOptions, caseOf, type JobFile, jobCase, merged } from "./case.ts";
import { clinic } from "./tables.ts";

const [inMemory, streamed] = [clinic(), clinic("class", { stream: true })];
const budget = { epsilon: 4, delta: 1e-6 };
const shared = { mechanism: "distributed_gaussian", ...budget };
const EXTREME = { only: /extreme/, mustMove: true };

const where = "abs(age) > 1000";
const derive = [
	{ name: "huge", expression: "age * age", bounds: [0, 10_000] },
	{ name: "unknown", expression: "age / (age - age)", bounds: [0, 1] },
	{ name: "long", expression: "months > 30" },
];
const job = (technique: string, keys: JobFile) =>
	merged({ name: "audited", technique, data: { set: "clinic", where, derive, label: "long" } }, keys);

const NETWORK = job("federated_learning", {
	model: { kind: "multilayer_perceptron", hidden: [4] },
	training: { algorithm: "fedsgd", rounds: 2, expectedBatch: 400 },
	privacy: { ...shared, samplingRate: 1, clippingNorm: 0.1 },
});
const TREES = job("federated_learning", {
	model: { kind: "boosted_trees" },
	training: { rounds: 4 },
	privacy: shared,
});
const huge = { column: "huge", bounds: [0, 10_000] };

const cohortCase = (name: string, file: JobFile, options?: CaseOptions, tables = inMemory) =>
	jobCase(`cohort/${name}`, tables, file, { ...EXTREME, ...options });

export const cohortCases: readonly Case[] = [
	cohortCase("streamed network", NETWORK, {}, streamed),
	cohortCase(
		"local steps",
		merged(NETWORK, {
			training: { algorithm: "fedavg", expectedBatch: undefined, localBatch: 200 },
			privacy: { mechanism: "site_gaussian" },
		}),
	),
	// Local training throws in round 2, but only if the cohort has a record. The update is too small to move an input.
	cohortCase(
		"vanishing learning rate",
		job("differential_privacy", {
			model: { kind: "logistic_regression" },
			training: { algorithm: "fedavg", rounds: 2, localLearningRate: 5e-324, localLearningRateDecay: 0.5 },
			privacy: { ...shared, unit: "client" },
		}),
		{ members: 1, steps: 2, mustMove: false },
	),
	cohortCase("trees", TREES),
	cohortCase(
		"streamed trees",
		merged(TREES, { technique: "differential_privacy" }),
		{ members: 1 },
		streamed,
	),
	cohortCase("query", job("query", { query: { kind: "mean", ...huge, privacy: budget } })),
	cohortCase(
		"mpc",
		job("secure_mpc", {
			protocol: "secret_sharing",
			program: { name: "variance", ...huge },
			privacy: shared,
		}),
	),
	cohortCase(
		"homomorphic",
		job("homomorphic_encryption", { program: { name: "sum", ...huge }, privacy: shared }),
		{ members: 2 },
	),
	caseOf(
		"cohort/local query",
		inMemory,
		async (run) => {
			const query = { kind: "quantiles", ...huge, privacy: { epsilon: 1 } };
			await run.ask("query.ask", { dataset: "clinic", where, derive, query });
		},
		{ ...EXTREME, members: 1 },
	),
	caseOf(
		"cohort/network and evaluation",
		inMemory,
		async (run) => {
			const trained = await run.job(merged(NETWORK, { aggregation: { phaseTimeoutMs: 60_000 } }));
			await run.evaluation({ job: `${trained}`, by: "ward", ...budget, sites: true });
		},
		EXTREME,
	),
];
