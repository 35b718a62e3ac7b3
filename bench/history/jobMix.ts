/** The jobs of a benchmark's history: small private queries with some studies and training, and then small models. */
import type { JsonObject } from "../../node/api/common.ts";

export const DATASET = "simulated-trial";
/** A federation's job takes several times more CPU to run, so later jobs are the first partner's own. */
const MIXED_JOBS = 750;
export const MIX = `about the first ${MIXED_JOBS} jobs are 92% private queries, 4% exact studies and 4% training of 10 rounds, nearly all in the federation; later ones train a model for one round at one organization`;

const data = { set: DATASET };
const DELTA = 1e-7;

/** Returns the job with this number, counted from 0. */
export function jobOfMix(number: number): JsonObject {
	if (number >= MIXED_JOBS) return training(number, "differential_privacy", 1);

	const place = number % 50;
	if (place === 10) return training(number, "federated_learning", 10);
	if (place === 35) return training(number, "differential_privacy", 10);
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

function training(number: number, technique: string, rounds: number): JsonObject {
	return {
		name: `model-${number}`,
		technique,
		data,
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedsgd", rounds, expectedBatch: 200 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 0.25, delta: DELTA, samplingRate: 0.5 },
	};
}
