/** The `selection` section of a job: the strategies for client selection. */
import { z } from "zod";

/** The name or value of a characteristic: a short word that the organization chooses. */
const characteristicName = z
	.string()
	.regex(
		/^[a-z][a-z0-9_-]{0,31}$/,
		"must be 1 to 32 lowercase letters, digits, _ and -, and start with a letter",
	);

/**
 * The characteristics that an organization declares for selection. They are public, coarse and unverified.
 */
export const characteristicsSchema = z
	.record(characteristicName, characteristicName)
	.refine((declared) => Object.keys(declared).length <= 16, "declare at most 16 characteristics");

export type Characteristics = z.infer<typeof characteristicsSchema>;

const MAX_VALUES = 32;
const size = z
	.int()
	.min(2)
	.max(1024)
	.describe(
		"The number of participants that contribute to each round. A round proceeds when it has this many, or when the phase times out. At least max(f + 2, 2f), where f is the number of members that the charter assumes corrupt.",
	);
const overselection = z
	.number()
	.min(0)
	.max(4)
	.default(0)
	.describe(
		"The fraction of additional participants to select, so that slow or absent ones do not delay the round.",
	);
const characteristic = characteristicName.describe(
	"A characteristic that organizations declare under `organization.characteristics` in node.yaml. Its value is public to the federation and fixed for the job, so do not derive it from records.",
);
const perValue = <T extends z.ZodType>(of: T) =>
	z
		.record(characteristicName, of)
		.refine((values) => Object.keys(values).length >= 1 && Object.keys(values).length <= MAX_VALUES, {
			message: `must have 1 to ${MAX_VALUES} entries`,
		});

export const selectionSchema = z.discriminatedUnion("strategy", [
	z.strictObject({
		strategy: z.literal("uniform").describe("Selects a uniformly random subset."),
		size,
		overselection,
	}),
	z.strictObject({
		strategy: z
			.literal("weighted")
			.describe(
				"Samples without replacement, in proportion to the weight of each participant's value of `characteristic`.",
			),
		size,
		overselection,
		characteristic,
		weights: perValue(z.int().min(1).max(1000)).describe(
			"The selection weight for each value of `characteristic`. It sets how often a participant is selected, not how much its update counts. Participants with none of these values get the smallest weight.",
		),
	}),
	z.strictObject({
		strategy: z
			.literal("poisson")
			.describe(
				"Selects each participant independently with the same probability, but never fewer than secure aggregation requires.",
			),
		probability: z
			.number()
			.gt(0)
			.max(1)
			.describe("The probability that each participant is selected in a round."),
	}),
	z.strictObject({
		strategy: z
			.literal("stratified")
			.describe(
				"Selects a fixed number of participants for each value of `characteristic`, uniformly at random within each group.",
			),
		overselection,
		characteristic,
		strata: perValue(z.int().min(1).max(1024)).describe(
			"The number of contributions per round for each value of `characteristic`. If too few participants have a value, others are selected instead.",
		),
	}),
	z.strictObject({
		strategy: z
			.literal("availability")
			.describe(
				"Prefers participants that completed the recent rounds for which they were selected. An unreliable participant is selected at least 1/16 as often as a reliable one.",
			),
		size,
		overselection,
	}),
	z.strictObject({
		strategy: z
			.literal("fair")
			.describe(
				"Selects the participants that were selected least often, so that their selection counts differ by at most one.",
			),
		size,
		overselection,
	}),
	z.strictObject({
		strategy: z
			.literal("power_of_choice")
			.describe(
				"Draws candidates uniformly at random, and selects those that report the highest losses. Supports at most 128 participants, each with a few hundred test records. The noisy loss reports share the test set's budget, which makes metrics 1.41 times noisier.",
			),
		size,
		overselection,
		candidates: z
			.int()
			.min(3)
			.max(1024)
			.describe("The number of candidates that are drawn uniformly. At least `size`."),
	}),
	z.strictObject({
		strategy: z
			.literal("utility")
			.describe(
				"Oort: selects participants with high reported losses or no recent report, and some uniformly. It has the limits and privacy cost of `power_of_choice`.",
			),
		size,
		overselection,
		exploration: z
			.number()
			.min(0.1)
			.max(1)
			.default(0.3)
			.describe(
				"The fraction of the selected participants that are drawn uniformly at random, regardless of their reported losses.",
			),
	}),
]);

export type SelectionChoice = z.infer<typeof selectionSchema>;

/** Returns the characteristic that a strategy uses, if any. */
export function characteristicOf(choice: SelectionChoice): string | undefined {
	return "characteristic" in choice ? choice.characteristic : undefined;
}

/** Whether participants publicly report their losses, each with all the noise added locally. */
export function reportsLosses(choice: SelectionChoice | undefined): boolean {
	return choice?.strategy === "power_of_choice" || choice?.strategy === "utility";
}

interface PrivacyKeys {
	readonly mechanism: string;
	readonly unit?: string | undefined;
	readonly correlation?: string | undefined;
	readonly noiseSchedule?: string | undefined;
}

/** Returns the first conflict between `selection` and other keys, and how to resolve it. */
export function selectionContradiction(
	choice: SelectionChoice,
	privacy: PrivacyKeys,
	other: {
		readonly robustness?: { readonly mode: string } | undefined;
		readonly personalization?: unknown;
	} = {},
): string | undefined {
	if ((privacy.correlation ?? "none") !== "none")
		return "selection cannot be combined with privacy.correlation, which needs every participant's noise in every round. Remove one of them.";
	if (choice.strategy === "power_of_choice" && choice.candidates < choice.size)
		return "selection.candidates must not be below selection.size";
	if (reportsLosses(choice)) {
		if (privacy.mechanism !== "distributed_gaussian" || privacy.unit === "client")
			return `selection.strategy ${choice.strategy} needs privacy.mechanism distributed_gaussian with unit record or person, because loss reports are charged to the test set's budget.`;
		if (privacy.noiseSchedule === "adaptive")
			return `selection.strategy ${choice.strategy} cannot be combined with privacy.noiseSchedule adaptive, because both spend the test set's budget.`;
		if ((other.robustness?.mode ?? "none") !== "none" || other.personalization !== undefined)
			return `selection.strategy ${choice.strategy} cannot be combined with robustness or personalization, because losses are reported for one global model.`;
	}
	if ("strata" in choice && Object.values(choice.strata).reduce((sum, size) => sum + size, 0) < 2)
		return "selection.strata asks for a single contribution, but a round needs at least 2.";
	return undefined;
}
