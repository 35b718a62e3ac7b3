/** Privacy modes, programs and queries that no shipped job has, on tables with categories and missing values. */
import { RECORD_CAP } from "../harness/neighbours.ts";
import { until } from "../harness/nodes.ts";
import { advanceCalendar } from "../process/randomness.ts";
import { type Case, type CaseOptions, caseOf, type JobFile, jobCase, merged } from "./case.ts";
import { COMMON_ROWS, clinic, patients, withNotes, withTimesAndCodes } from "./tables.ts";

const [classes, numbers, streamed] = [clinic(), clinic("number"), clinic("class", { stream: true })];
const ALONE = { members: 1 };
const TWO = { members: 2 };
const budget = { epsilon: 4, delta: 1e-6 };
const shared = { mechanism: "distributed_gaussian", ...budget };
const own = { mechanism: "site_gaussian", ...budget };
const job = (technique: string, keys: JobFile, set = "clinic") =>
	merged({ name: "audited", technique, data: { set } }, keys);

const NETWORK = job("federated_learning", {
	model: { kind: "multilayer_perceptron", hidden: [4] },
	training: { algorithm: "fedsgd", rounds: 2, expectedBatch: 200 },
	privacy: { ...shared, samplingRate: 0.5, clippingNorm: 0.1 },
});
const LOCAL_STEPS = merged(NETWORK, {
	training: { algorithm: "fedavg", expectedBatch: undefined, localBatch: 100 },
	privacy: own,
});
const TREES = job("federated_learning", {
	model: { kind: "boosted_trees" },
	training: { rounds: 4 },
	privacy: shared,
});
const wide = { aggregation: { sumBits: 64 } };
const alone = { technique: "differential_privacy" };
/** Streamed records are sampled by position, so these cases sample all of them. */
const everyRecord = { training: { expectedBatch: 400 }, privacy: { samplingRate: 1 } };

const network = (name: string, changes: JobFile, options?: CaseOptions) =>
	jobCase(`training/${name}`, classes, merged(NETWORK, changes), options);
const localSteps = (name: string, changes: JobFile, options?: CaseOptions) =>
	jobCase(`training/local steps, ${name}`, classes, merged(LOCAL_STEPS, changes), options);

const training = [
	// The fewest rounds with which the automatic optimizer is still the default.
	jobCase(
		"training/default settings",
		classes,
		job("federated_learning", {
			model: { kind: "logistic_regression" },
			training: { rounds: 36 },
			privacy: shared,
		}),
		{ mustMove: true, only: /training record with extreme/ },
	),
	network("flat clipping", {}),
	network(
		"split shares",
		{ training: { rounds: 3 } },
		{ members: 5, corrupt: 1, mustMove: true, only: /training record with extreme/ },
	),
	network("two members", {}, { ...TWO, mustMove: true, only: /training record with extreme/ }),
	network("per-layer clipping", { privacy: { clipping: "per_layer" } }),
	network("automatic clipping", { privacy: { clipping: "automatic" } }),
	network("tree-correlated noise", {
		training: { rounds: 4 },
		privacy: { samplingRate: undefined, correlation: "tree", minimumSeparation: 2 },
	}),
	network("norm bound", { robustness: { mode: "norm_bound", clientMomentum: 0 } }, { movesShares: false }),
	// A round invites at least three participants, so each has one more input than it sums.
	network(
		"spare participant",
		{ training: { rounds: 6 }, selection: { strategy: "availability", size: 2 } },
		{ movesShares: false },
	),
	network("fine-tuning", { personalization: { method: "fine_tuning" } }),
	network("single site", alone, ALONE),
	network(
		"single site, correlated noise",
		{ ...alone, privacy: { samplingRate: undefined, correlation: "tree", minimumSeparation: 2 } },
		{ ...ALONE, isSlow: true },
	),
	jobCase(
		"training/automatic optimizer",
		numbers,
		merged(NETWORK, { training: { optimizer: "automatic", rounds: 36, expectedBatch: undefined } }),
		{ isSlow: true },
	),
	...[classes, numbers].map((tables) =>
		jobCase(
			`training/additive model of ${tables === classes ? "classes" : "a number"}`,
			tables,
			job("differential_privacy", {
				model: { kind: "additive", ...(tables === numbers && { cells: 512 }) },
				training: { rounds: 50 },
				privacy: shared,
			}),
			{ ...ALONE, mustMove: true, isSlow: tables === numbers, only: /training record with extreme/ },
		),
	),
	...Object.entries({ "in memory": classes, streamed }).map(([name, tables]) =>
		jobCase(
			`training/survival model, ${name}`,
			tables,
			job("differential_privacy", {
				data: { time: "months", event: "outcome", horizons: [12, 36] },
				model: { kind: "additive" },
				training: { rounds: 50 },
				privacy: { ...shared, samplingRate: 1 },
			}),
			{ ...ALONE, mustMove: true, isSlow: tables === streamed, only: /first record|duplicate/ },
		),
	),
	jobCase(
		"training/times and codes",
		withTimesAndCodes(classes),
		job("differential_privacy", {
			model: { kind: "additive", cells: 512 },
			training: { rounds: 50 },
			privacy: shared,
		}),
		{ ...ALONE, mustMove: true, isSlow: true, only: /training record with extreme|first record/ },
	),
	jobCase(
		"training/text",
		withNotes(classes),
		job("differential_privacy", { model: { kind: "additive" }, training: { rounds: 50 }, privacy: shared }),
		{ ...ALONE, mustMove: true, only: /record with|first record|duplicate/ },
	),
	jobCase("training/text in a federation", withNotes(classes), NETWORK, { isSlow: true }),
	jobCase("training/regression", numbers, NETWORK),
	jobCase("training/streamed", streamed, merged(NETWORK, everyRecord)),
	localSteps("FedAvg", {}),
	localSteps("FedProx", { training: { algorithm: "fedprox" } }),
	localSteps("SCAFFOLD", { training: { algorithm: "scaffold" } }),
	localSteps("own layers", { personalization: { method: "fedper", ownLayers: 1 } }),
	localSteps("Ditto", { personalization: { method: "ditto" } }),
	localSteps("compressed", { compression: { rotation: "hadamard", coordinates: "random", share: 0.5 } }),
	localSteps(
		"plaintext aggregation",
		{
			robustness: { mode: "clear", rule: "coordinate_median", attackers: 1 },
		},
		{ members: 4 },
	),
];

const trees = [
	jobCase("trees/sampled", classes, merged(TREES, { privacy: { samplingRate: 0.5 } })),
	jobCase("trees/own noise", classes, merged(TREES, { privacy: own })),
	jobCase("trees/organizations", classes, merged(TREES, { privacy: { unit: "client" } }), { steps: 2 }),
	jobCase("trees/regression", numbers, TREES),
	// The fewest rounds of which one moves the model to the label's mean.
	jobCase("trees/recentring", numbers, merged(TREES, { training: { rounds: 20 } })),
	jobCase("trees/streamed", streamed, TREES),
	jobCase("trees/64 bits", classes, merged(TREES, wide)),
	jobCase("trees/single site", classes, merged(TREES, alone), ALONE),
];

const age = { column: "age", bounds: [0, 110] };
const months = { column: "months", bounds: [0, 60] };
const ward = { column: "ward", categories: ["cardiology", "oncology"] };
const outcome = { column: "outcome", categories: ["alive", "died"] };
const where = [{ column: "months", between: [0, 50] }];
const QUERIES = [
	{ kind: "count", where },
	{ kind: "sum", ...age },
	{ kind: "mean", ...months },
	{ kind: "variance", ...age, where },
	{ kind: "histogram", by: { column: "age", edges: [0, 40, 80, 110] } },
	{ kind: "quantiles", ...age, levels: 3 },
	{ kind: "topK", by: ward, k: 1 },
	{ kind: "contingencyTable", by: [ward, outcome] },
	{
		kind: "columns",
		columns: [
			{ column: "age", grid: "magnitudes" },
			{ column: "ward", grid: "buckets" },
		],
	},
];
const answers = { least: 0, largest: 20_000, step: 50 };
const RELEASE = [
	{ kind: "count", answers },
	{ kind: "sum", ...age, answers },
	{ kind: "mode", by: ward },
	{ kind: "quantile", ...age, fraction: 0.5 },
];

function localQueries(name: string, keys: JobFile): Case {
	const act: Case["act"] = async (run) => {
		for (const query of QUERIES)
			await run.ask("query.ask", { dataset: "clinic", query: { ...query, ...keys } }, 0, query.kind);
	};
	return caseOf(`queries/local, ${name}`, classes, act, ALONE);
}

const queries = [
	localQueries("Laplace", { privacy: { epsilon: 1 } }),
	localQueries("Gaussian", { privacy: budget }),
	caseOf(
		"queries/exponential mechanism",
		classes,
		async (run) =>
			void (await run.ask("query.release", { dataset: "clinic", release: { epsilon: 1, queries: RELEASE } })),
		ALONE,
	),
	...QUERIES.map((query) =>
		jobCase(`queries/${query.kind}`, classes, job("query", { query: { ...query, privacy: budget } })),
	),
	jobCase(
		"queries/capped",
		classes,
		job("query", { query: { ...QUERIES[3], privacy: budget, maximumRecordsPerSite: RECORD_CAP } }),
		{ only: /cap/ },
	),
	jobCase("queries/64 bits", classes, job("query", { query: { ...QUERIES[3], privacy: budget }, ...wide })),
	caseOf("evaluation", classes, async (run) => {
		const trained = await run.job(
			merged(NETWORK, { training: { rounds: 1 }, aggregation: { phaseTimeoutMs: 60_000 } }),
		);
		await run.evaluation({ job: `${trained}`, by: "ward", ...budget, sites: true });
	}),
	caseOf(
		"tuning",
		classes,
		async (run) => {
			const tuning = { candidates: [{ clippingNorm: 0.1 }, { clippingNorm: 1 }], ...budget, meanTrials: 2 };
			const started = await run.ask("tuning.start", { spec: NETWORK, tuning });
			const id = { tuning: `${started?.id}` };
			// The outcome is withheld for as long as the most trials would take, by a timer and by the calendar.
			await until("the tuning", async () => {
				const { rows } = await run.nodes[0]!.admin.call("budget.report", {});
				return rows.some(({ metrics }) => metrics?.score !== undefined);
			});
			advanceCalendar(86_400_000);
			await run.ask("tuning.show", id);
		},
		{ ...ALONE, isSlow: true },
	),
];

const survival = {
	name: "survival",
	time: "months",
	until: 36,
	step: 6,
	event: { column: "outcome", equals: "died" },
};
const SUMS = [
	{ name: "sum", ...age },
	{ name: "variance", ...age },
	{ name: "histogram", by: [ward, { column: "age", edges: Array.from({ length: 23 }, (_, i) => 5 * i) }] },
	{ name: "group_by", by: [ward], ...months },
];
const CAPPED = [
	survival,
	{ name: "correlation", columns: [age, months] },
	{ name: "linear_regression", target: months, features: [age] },
	{ name: "quantiles", ...age },
];
const mpc = (program: object) => job("secure_mpc", { protocol: "secret_sharing", program, privacy: shared });

const computations = [
	...[...SUMS, ...CAPPED].map((program) => jobCase(`mpc/${program.name}`, classes, mpc(program))),
	...[...SUMS, ...CAPPED].map((program) =>
		jobCase(`mpc/${program.name}, capped`, classes, mpc({ ...program, maximumRecordsPerSite: RECORD_CAP }), {
			only: /cap/,
		}),
	),
	...SUMS.map((program) =>
		jobCase(
			`homomorphic/${program.name}`,
			classes,
			job("homomorphic_encryption", { program, privacy: shared }),
			TWO,
		),
	),
];

const keyed = (technique: string, keys: JobFile) => job(technique, keys, "patients");
const psi = (results: object) => keyed("psi", { data: { maximumRecords: 500 }, results, privacy: own });
const sumOf = (peer: string | undefined) =>
	psi({ kind: "sum", value: { of: peer, column: "cost", largest: 128, steps: 4 } });
const vertical = (model: object, keys: JobFile) =>
	keyed("vertical_learning", {
		data: { records: COMMON_ROWS, classes: ["benign", "malignant"] },
		model,
		...keys,
	});
const splitNetwork = vertical(
	{ kind: "split_network", bottom: [4], cut: 2, top: [4] },
	{ training: { epochs: 1, batch: 16 }, privacy: shared },
);
const verticalTrees = vertical({ kind: "boosted_trees", trees: 2, depth: 2 }, { privacy: own });

const matching = [
	jobCase("psi/count", patients, psi({ kind: "count" }), TWO),
	jobCase("psi/sum", patients, ([peer]) => sumOf(peer), TWO),
	jobCase("psi/sum, other party", patients, ([peer]) => sumOf(peer), { ...TWO, changed: 1 }),
	jobCase("vertical/split network, label holder", patients, splitNetwork, { isJoined: true }),
	jobCase("vertical/split network, other party", patients, splitNetwork, {
		isJoined: true,
		changed: 1,
	}),
	jobCase("vertical/trees, other party", patients, verticalTrees, { isJoined: true, changed: 1 }),
];

export const modeCases: readonly Case[] = [...training, ...trees, ...queries, ...computations, ...matching];
