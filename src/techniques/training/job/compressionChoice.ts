/** How a job file says that updates are made smaller before they are masked, and which keys go together. */
import { z } from "zod";
import { MAX_COORDINATES } from "../../../learning/compression/sharedCoordinates.ts";
import type { Personalization } from "./personalizationChoice.ts";
import type { PrivacyChoice } from "./privacyChoice.ts";
import type { TrainingChoice } from "./trainingChoice.ts";

/** Retired, like `coordinates: informed`: see retiredOptions.ts. */
const sketchSchema = z.strictObject({
	rows: z.int().min(1).max(9).default(5),
	columns: z
		.int()
		.min(16)
		.max(2 ** 22),
	recovered: z
		.int()
		.min(1)
		.max(2 ** 22),
	momentum: z.number().min(0).lt(1).default(0),
});

export const compressionSchema = z.strictObject({
	bits: z
		.int()
		.min(2)
		.max(16)
		.optional()
		.describe(
			"each value a site sends, rounded at random without bias; not with distributed_gaussian, where the noise decides",
		),
	rotation: z
		.enum(["hadamard", "none"])
		.default("hadamard")
		.describe("spread updates evenly over their coordinates first, so that few bits are enough for each"),
	coordinates: z
		.enum(["all", "random", "informed"])
		.default("all")
		.describe(
			"Which coordinates are sent. `random` draws the same subset for all participants in each round, and requires `share` or `count`. `informed` is retired and means `random`.",
		),
	share: z
		.number()
		.min(0.001)
		.max(0.95)
		.optional()
		.describe("With `coordinates: random`, the fraction of the coordinates that is sent."),
	count: z
		.int()
		.min(1)
		.max(MAX_COORDINATES)
		.optional()
		.describe(
			"With `coordinates: random`, the number of coordinates that is sent. Use it instead of `share`.",
		),
	errorFeedback: z
		.boolean()
		.default(false)
		.describe("each site keeps what it did not send and adds it to its next update"),
	largestWeight: z
		.int()
		.min(1)
		.max(100_000)
		.optional()
		.describe(
			"with bits, without privacy and robustness: records up to which a site weighs more the more it has; about those of the largest site, or 1 for equal weights",
		),
	sketch: sketchSchema.optional().meta({ deprecated: true }),
});

export type CompressionChoice = z.infer<typeof compressionSchema>;

/**
 * The first contradiction between the keys, with the way out; undefined where there is none.
 * @param alike whether all sites weigh the same
 */
export function compressionContradiction(
	choice: CompressionChoice,
	privacy: PrivacyChoice,
	training: TrainingChoice,
	personalization: Personalization,
	alike: boolean,
): string | undefined {
	if (training.algorithm === "scaffold")
		return "compression does not go with training.algorithm scaffold: a control variate that is sent in part is no account of what its site keeps; use fedavg or fedprox";
	if (personalization?.method === "clustered")
		return "compression does not go with personalization.method clustered, whose models are told apart by coordinates that must all arrive";
	return coordinatesContradiction(choice) ?? privacyContradiction(choice, privacy, alike);
}

function coordinatesContradiction(choice: CompressionChoice): string | undefined {
	const { coordinates, share, count, errorFeedback, sketch } = choice;
	if (sketch !== undefined && coordinates !== "all")
		return "compression.sketch is retired and cannot be combined with compression.coordinates. Remove the sketch.";
	if (share !== undefined && count !== undefined)
		return "compression.share and compression.count both set how many coordinates are sent. Remove one of them.";
	if (coordinates !== "all")
		return (share ?? count) === undefined
			? `compression.coordinates ${coordinates} requires compression.share or compression.count.`
			: undefined;
	if ((share ?? count) !== undefined)
		return `compression.${share === undefined ? "count" : "share"} requires compression.coordinates random.`;
	return errorFeedback
		? "compression.errorFeedback requires compression.coordinates random, because otherwise everything is sent."
		: undefined;
}

function privacyContradiction(
	choice: CompressionChoice,
	privacy: PrivacyChoice,
	alike: boolean,
): string | undefined {
	const { bits, largestWeight, errorFeedback, sketch } = choice;
	if (privacy.mechanism !== "none" && largestWeight !== undefined)
		return "compression.largestWeight needs privacy.mechanism none: private updates weigh alike";
	if (privacy.mechanism === "none" && alike && largestWeight !== undefined)
		return "compression.largestWeight weighs sites by records, and robustness all alike: leave it out, or say robustness: {mode: none}, the plain mean, which one participant can ruin";
	if (privacy.mechanism === "none" && !alike) {
		if (bits !== undefined && largestWeight === undefined)
			return "compression.bits without privacy needs compression.largestWeight: weights are relative to it, and too large a one leaves most of the bits unused";
		if (bits === undefined && largestWeight !== undefined)
			return "compression.largestWeight belongs to compression.bits";
	}
	if (privacy.mechanism !== "distributed_gaussian") return undefined;
	if (bits !== undefined)
		return "compression.bits contradicts distributed_gaussian: the bits follow from the noise, the cohort and the clipping norm";
	if (privacy.correlation !== "none")
		return "compression contradicts privacy.correlation: sums of many rounds are decoded together, and each round would have been compressed in another way";
	if (privacy.unit === "client") return undefined;
	if (errorFeedback)
		return "compression.errorFeedback is not private for records: what is kept of a record would be sent again in rounds that it was not sampled for, and no clipping norm bounds that; use privacy.unit client or site_gaussian, or leave it out";
	if (sketch !== undefined)
		return "compression.sketch is retired and never supported record-level distributed_gaussian. Use compression.coordinates random.";
	return undefined;
}
