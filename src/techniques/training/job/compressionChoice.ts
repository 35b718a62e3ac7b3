/** The `compression` section of a job: how updates are shrunk before they are masked. */
import { z } from "zod";
import { MAX_COORDINATES } from "#src/learning/compression/sharedCoordinates.ts";
import type { Personalization } from "./personalizationChoice.ts";
import type { PrivacyChoice } from "./privacyChoice.ts";
import type { TrainingChoice } from "./trainingChoice.ts";

/** Only stored jobs have a sketch (removedOptions.ts). */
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
			"Bits per value, with unbiased stochastic rounding. Not allowed with `distributed_gaussian`, where the noise determines the width. Aggregation uses at least 8 bits per value, so values below 5 save nothing with five participants.",
		),
	rotation: z
		.enum(["hadamard", "none"])
		.default("hadamard")
		.describe(
			"`hadamard` applies a random Hadamard rotation before quantization. This spreads the update evenly over its coordinates, so that each needs few bits.",
		),
	coordinates: z
		.enum(["all", "random", "informed"])
		.default("all")
		.describe(
			"Which coordinates are sent. `random` draws the same subset for all participants in each round, and requires `share` or `count`. `informed` is an alias of `random`.",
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
		.describe(
			"Whether each participant keeps what it did not send and adds it to its next update. Requires `coordinates: random`. The remainder is held in memory and lost on restart.",
		),
	largestWeight: z
		.int()
		.min(1)
		.max(100_000)
		.optional()
		.describe(
			"Updates are weighted by the participant's record count, capped at this value. Use about the largest participant's count, or 1 for equal weights. Required with `bits` if the job has neither privacy nor robustness, and not allowed otherwise.",
		),
	sketch: sketchSchema.optional().meta({ deprecated: true }),
});

export type CompressionChoice = z.infer<typeof compressionSchema>;

/**
 * Returns the first conflict between `compression` and other keys, and how to resolve it.
 * @param alike whether all participants have the same weight
 */
export function compressionContradiction(
	choice: CompressionChoice,
	privacy: PrivacyChoice,
	training: TrainingChoice,
	personalization: Personalization,
	alike: boolean,
): string | undefined {
	if (training.algorithm === "scaffold")
		return "compression cannot be combined with training.algorithm scaffold, whose control variates must be sent whole. Use fedavg or fedprox.";
	if (personalization?.method === "clustered")
		return "compression cannot be combined with personalization.method clustered, which needs all coordinates to distinguish its models.";
	return coordinatesContradiction(choice) ?? privacyContradiction(choice, privacy, alike);
}

function coordinatesContradiction(choice: CompressionChoice): string | undefined {
	const { coordinates, share, count, errorFeedback } = choice;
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
	const { bits, largestWeight, errorFeedback } = choice;
	if (privacy.mechanism !== "none" && largestWeight !== undefined)
		return "compression.largestWeight requires privacy.mechanism none, because differentially private updates have equal weights.";
	if (privacy.mechanism === "none" && alike && largestWeight !== undefined)
		return "compression.largestWeight weights participants by records, but robustness gives them equal weights. Remove it, or set robustness: {mode: none}, which uses a plain mean that a single participant can corrupt.";
	if (privacy.mechanism === "none" && !alike) {
		if (bits !== undefined && largestWeight === undefined)
			return "compression.bits without privacy requires compression.largestWeight. Weights are relative to it, so too large a value wastes most of the bits.";
		if (bits === undefined && largestWeight !== undefined)
			return "compression.largestWeight requires compression.bits.";
	}
	if (privacy.mechanism !== "distributed_gaussian") return undefined;
	if (bits !== undefined)
		return "compression.bits cannot be set with distributed_gaussian, where the number of bits is determined by the noise, the cohort and the clipping norm.";
	if (privacy.correlation !== "none")
		return "compression cannot be combined with privacy.correlation, because many rounds are decoded together and each is compressed differently.";
	if (privacy.unit === "client") return undefined;
	if (errorFeedback)
		return "compression.errorFeedback breaks record-level privacy, because it resends a record's gradient in rounds that did not sample the record. Remove it, or use privacy.unit client or site_gaussian.";
	return undefined;
}
