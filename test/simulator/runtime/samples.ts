/** Tiny tables and short jobs, and how to wait for a job. */
import { addDataset } from "#node/rpc/addDataset.ts";
import type { ResultOf } from "#node/rpc/methods/index.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import type { Simulation } from "./simulation.ts";
import type { Site } from "./site.ts";

export const DATASET = "patients";
const ENDED = ["completed", "failed", "aborted", "rejected"];

export const SCHEMA = {
	name: "patients-v1",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: {
		scale: "symmetric",
		columns: {
			age: { kind: "number", bounds: [0, 100] },
			weight: { kind: "number", bounds: [30, 150] },
			score: { kind: "number", bounds: [-5, 5] },
		},
	},
};

/** Returns a CSV file of {@link SCHEMA}. */
export function generateTable(seed: number, rows = 300): string {
	const uniform = seededRandomForTests(seed);
	const lines = Array.from({ length: rows }, () => {
		const [age, weight, score] = [20 + 60 * uniform(), 50 + 50 * uniform(), 4 * uniform() - 2];
		const isIll = (age - 50) / 15 + score + 4 * uniform() - 2 > 0;
		return `${age.toFixed(1)},${weight.toFixed(2)},${score.toFixed(3)},${isIll ? "yes" : "no"}\n`;
	});
	return `age,weight,score,ill\n${lines.join("")}`;
}

/** Registers a file of {@link SCHEMA}, and resolves once the node has read it. */
export async function register(site: Site, path: string, name = DATASET): Promise<void> {
	await addDataset(site.rpc, { name, path, description: SCHEMA });
}

/** Gives each site a table of its own, as `patients.csv` in its home, and registers it as {@link DATASET}. */
export async function addTables(sites: readonly Site[], rows?: number): Promise<void> {
	await Promise.all(
		sites.map((site, index) =>
			register(site, site.writeFile(`${DATASET}.csv`, generateTable(index + 1, rows))),
		),
	);
}

/** Returns a private training of a logistic regression. */
export function buildTraining({ rounds = 3, epsilon = 1 } = {}): Record<string, unknown> {
	return {
		name: "training",
		technique: "federated_learning",
		data: { set: DATASET },
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedsgd", rounds, serverLearningRate: 0.1, expectedBatch: 90 },
		privacy: { mechanism: "distributed_gaussian", epsilon, delta: 1e-7, samplingRate: 0.1, clippingNorm: 1 },
	};
}

/** Returns a private count, which takes one round. */
export function buildCount({ epsilon = 0.5 } = {}): Record<string, unknown> {
	const query = { kind: "count", privacy: { epsilon, delta: 1e-7 } };
	return { name: "count", technique: "query", data: { set: DATASET }, query };
}

/** Resolves with a site's view of a job once it has ended there, or with undefined once the time is up. */
export function awaitEnd(
	simulation: Simulation,
	site: Site,
	job: string,
	withinMs = 3_600_000,
): Promise<ResultOf<"job.show"> | undefined> {
	return simulation.until(async () => {
		// The node may be down, or may not know the job yet.
		const view = await site.call("job.show", { job }).catch(() => undefined);
		return view !== undefined && ENDED.includes(view.state) && view;
	}, withinMs);
}
