/** The consortium's jobs. All are private, as the default charter requires. */
import { DATASET } from "./member.ts";

const data = { set: DATASET };
const guarantee = { epsilon: 1, delta: 1e-6 };

export const PURPOSE = "Quarterly census";

export const COUNT = {
	name: "count",
	technique: "query",
	data,
	query: { kind: "count", privacy: guarantee },
};

export const CENSUS = { ...COUNT, name: "census", description: PURPOSE };

export const TRAINING = {
	name: "training",
	technique: "federated_learning",
	data,
	model: { kind: "softmax_regression" },
	// A member refuses a batch that its own records outgrow, so this one suits the last year.
	training: { algorithm: "fedsgd", rounds: 3, serverLearningRate: 1, expectedBatch: 1000 },
	privacy: { mechanism: "distributed_gaussian", ...guarantee, samplingRate: 0.3, clippingNorm: 1 },
};

export const STUDY = {
	name: "study",
	technique: "study",
	data,
	privacy: { mechanism: "distributed_gaussian", ...guarantee },
	analyses: [{ kind: "table_one", by: "ill", columns: ["x", "y"] }],
};
