/** The `training.gossip` section of a job, and the keys that conflict with gossip. */
import { z } from "zod";

export const gossipSchema = z.strictObject({
	degree: z
		.int()
		.min(2)
		.max(64)
		.refine((degree) => degree % 2 === 0, "must be even")
		.default(4)
		.describe(
			"The number of neighbors of each participant. Must be even; use at least 4 with 16 or more participants. With up to `degree` + 1 participants, all are neighbors. Each round sends 4 bytes per parameter to each neighbor.",
		),
	radius: z
		.number()
		.positive()
		.max(1e9)
		.optional()
		.describe(
			"The L2 bound on the step toward one neighbor's model, before weighting. Defaults to 4 x `serverLearningRate` x `aggregation.updateNormBound`.",
		),
});

type GossipChoice = z.infer<typeof gossipSchema>;

/** The keys that the function below reads. */
interface JobKeys {
	readonly training: {
		readonly schedule: string;
		readonly algorithm: string;
		readonly gossip?: GossipChoice | undefined;
		readonly optimizer: string;
		readonly momentum: number;
	};
	readonly privacy: { readonly mechanism: string };
	readonly aggregation: {
		readonly minimumSurvivors?: number | undefined;
	};
}

/** Sections that require an aggregate of all participants. */
const ABOUT_SUMS = ["personalization", "selection", "compression", "robustness"] as const;
/** Algorithms that correct updates with an aggregate of all participants. */
const CORRECTED = ["scaffold", "fednova"];

/** Returns the first conflict between gossip and other keys, and how to resolve it. */
export function gossipContradiction(
	spec: JobKeys & Partial<Record<(typeof ABOUT_SUMS)[number], unknown>>,
): string | undefined {
	const { training, privacy, aggregation } = spec;
	if (training.schedule !== "gossip")
		return training.gossip === undefined ? undefined : "training.gossip requires training.schedule gossip.";
	if (privacy.mechanism === "distributed_gaussian")
		return "training.schedule gossip does not support distributed_gaussian, which requires secure aggregation. Use privacy.mechanism site_gaussian.";
	if (CORRECTED.includes(training.algorithm))
		return `training.algorithm ${training.algorithm} needs a sum of all participants, which training.schedule gossip does not compute. Use fedavg or fedprox.`;
	if (training.optimizer !== "sgd" || training.momentum !== 0)
		return "training.schedule gossip has no server optimizer. Remove training.optimizer and training.momentum.";
	if (aggregation.minimumSurvivors !== undefined)
		return "aggregation.minimumSurvivors does not apply to training.schedule gossip, which computes no sum. Remove it.";
	const other = ABOUT_SUMS.find((key) => spec[key] !== undefined);
	return other === undefined
		? undefined
		: `${other} needs a sum of all participants, which training.schedule gossip does not compute. Remove it.`;
}
