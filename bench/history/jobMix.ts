/** The jobs of a benchmark's history: mostly small private queries, with some studies and training. */
import type { JsonObject } from "../../node/api/common.ts";

export const DATASET = "simulated-trial";
export const MIX =
	"of 50 jobs, 46 are private queries, 2 exact studies and 2 train for 10 rounds, one of them alone";

const data = { set: DATASET };
const DELTA = 1e-7;

/** Returns the job with this number, counted from 0. */
export function jobOfMix(number: number): JsonObject {
	const place = number % 50;
	if (place === 10) return training(number, "federated_learning");
	if (place === 35) return training(number, "differential_privacy");
	return place === 20 || place === 45 ? study(number) : query(number);
}

export function query(number: number): JsonObject {
	return {
		name: `query-${number}`,
		technique: "query",
		data,
		query: {
			kind: "contingencyTable",
			by: [
				{ column: "arm", categories: ["control", "treatment"] },
				{ column: "outcome", categories: ["alive", "died"] },
			],
			where: [{ column: "age", between: [20 + (number % 30), 90] }],
			privacy: { epsilon: 0.1, delta: DELTA },
			maximumRecordsPerSite: 100_000,
		},
	};
}

function study(number: number): JsonObject {
	return {
		name: `study-${number}`,
		technique: "study",
		data,
		privacy: { mechanism: "none" },
		analyses: [{ kind: "table_one", by: "arm", columns: ["outcome"] }],
	};
}

function training(number: number, technique: string): JsonObject {
	return {
		name: `model-${number}`,
		technique,
		data,
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedsgd", rounds: 10, expectedBatch: 200 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 0.5, delta: DELTA, samplingRate: 0.5 },
	};
}
