/**
 * The `robustness` section of a job: its defense against Byzantine participants. Updates are validated under secure
 * aggregation (`norm_bound`, `reputation`), aggregated under MPC (`secret_sharing`), or revealed (`plaintext`).
 */
import { z } from "zod";

const attackers = z
	.int()
	.min(1)
	.max(31)
	.describe(
		"f, the number of Byzantine participants to tolerate. With `reputation`, it is the maximum number excluded per round, and must be less than half of the participants. Allow for honest outliers, and make sure that the charter's `minimumSurvivorFraction` allows it.",
	);
const clientMomentum = z
	.number()
	.min(0)
	.lt(1)
	.default(0.9)
	.describe(
		"The momentum that each participant applies to its updates before sending them, which makes honest updates more alike. It costs a few points of accuracy in jobs of up to 30 rounds. Without it, ALIE and min-max attacks cost 10 to 25 points.",
	);

const noneSchema = z.strictObject({
	mode: z
		.literal("none")
		.describe(
			"The plain mean, weighted by record count in jobs without privacy. One participant can ruin it.",
		),
});

const normBoundSchema = z.strictObject({
	mode: z
		.literal("norm_bound")
		.describe(
			"Secure aggregation of updates that are validated against a public L2 bound. With `distributed_gaussian`, it sends 50% more bytes and uses 1e-13 of delta per round.",
		),
	largestWeight: z
		.int()
		.min(2)
		.max(100_000)
		.optional()
		.describe(
			"Without differential privacy, weights each update by the participant's record count, capped at this value. Steps shrink if it exceeds eight times the mean record count. Weights are equal by default.",
		),
	clientMomentum,
});

/** Only stored jobs have this mode and `strict` (job/removedOptions.ts). */
const bucketedSchema = z
	.strictObject({
		mode: z.literal("bucketed"),
		attackers,
		bucketSize: z.int().min(2).max(64),
		rule: z.enum(["coordinate_median", "trimmed_mean", "geometric_median"]),
		clientMomentum,
	})
	.meta({ deprecated: true });

const strictSchema = z
	.strictObject({ mode: z.literal("strict"), attackers, clientMomentum })
	.meta({ deprecated: true });

const reputationSchema = z.strictObject({
	mode: z
		.literal("reputation")
		.describe(
			"Like `norm_bound`, and also excludes participants whose updates persistently oppose or overshoot the aggregate.",
		),
	attackers,
	clientMomentum,
});

/** The rules that are available under MPC. */
const SHARED_RULE_NAMES = ["coordinate_median", "trimmed_mean", "multi_krum"] as const;
export type SharedRuleName = (typeof SHARED_RULE_NAMES)[number];

const secretSharingSchema = z.strictObject({
	mode: z
		.literal("secret_sharing")
		.describe("Computes a robust rule under MPC. The result is revealed, but no update, distance or score."),
	rule: z
		.enum(SHARED_RULE_NAMES)
		.describe(
			"`multi_krum` supports 5 to 101 participants with n > 2f + 2, and at most five attackers above nine participants. `coordinate_median` supports 3 to 29 (8-bit values) and `trimmed_mean` 3 to 16 (10-bit values), both with n > 2f. A job is refused if a participant would send more than 50 MB per round, plus 1 MB per participant for `multi_krum`.",
		),
	attackers,
	clientMomentum,
});

/** The rules that are available under plaintext aggregation. */
export const CLEAR_RULES = [
	"coordinate_median",
	"trimmed_mean",
	"krum",
	"multi_krum",
	"bulyan",
	"geometric_median",
	"centered_clipping",
	"norm_clipping",
	"spectral",
	"trust_score",
] as const;

const clearSchema = z.strictObject({
	mode: z
		.enum(["plaintext", "clear"])
		// Signed jobs and their hashes have the value `clear`.
		.transform(() => "clear" as const)
		.describe(
			"Robust aggregation without secure aggregation: every participant sees every update. Requires `privacy.mechanism` `none` or `site_gaussian`. `clear` is an alias, and is the value that signed jobs show.",
		),
	rule: z
		.enum(CLEAR_RULES)
		.describe(
			"`coordinate_median`, `trimmed_mean`, `geometric_median`, `centered_clipping` and `norm_clipping` need 2f + 1 survivors. `krum` and `multi_krum` need 2f + 3, `bulyan` 4f + 3, and `spectral`, which drops outliers along the top principal direction, 3f + 2. `trust_score` weights updates by their cosine similarity to an update computed on `rootRecords`.",
		),
	attackers,
	mixing: z
		.enum(["none", "nearest_neighbours", "bucketing"])
		.default("none")
		.describe(
			"Preprocessing that helps on non-IID data. `nearest_neighbours` averages each update with its n - f nearest, and `bucketing` averages random buckets of `bucketSize`.",
		),
	bucketSize: z
		.int()
		.min(2)
		.max(16)
		.optional()
		.describe("With `mixing: bucketing`, the number of updates per bucket; 2 by default."),
	radius: z
		.number()
		.positive()
		.max(1e6)
		.optional()
		.describe(
			"The L2 radius of `centered_clipping` and `norm_clipping`. Defaults to the median of the updates' distances or norms.",
		),
	rootRecords: z
		.array(
			z.strictObject({
				features: z
					.array(z.number())
					.min(1)
					.max(4096)
					.describe("The record's feature values, in the schema's order."),
				label: z.union([z.string().max(100), z.number()]).describe("The record's label."),
			}),
		)
		.min(1)
		.max(256)
		.optional()
		.describe(
			"The root dataset of `trust_score`: a few public records, with values as in the organizations' files.",
		),
	clientMomentum,
});

export const robustnessSchema = z.discriminatedUnion("mode", [
	normBoundSchema,
	bucketedSchema,
	strictSchema,
	reputationSchema,
	secretSharingSchema,
	clearSchema,
	noneSchema,
]);

export type RobustnessChoice = z.infer<typeof robustnessSchema>;
export type ClearChoice = z.infer<typeof clearSchema>;
export type SharedChoice = z.infer<typeof secretSharingSchema>;

/** Modes with input validation under secure aggregation. Stored `strict` jobs are planned and audited as such. */
const VALIDATED_MODES: readonly RobustnessChoice["mode"][] = ["norm_bound", "reputation", "strict"];

/** Returns the first conflict within `robustness` or with the privacy mechanism, and how to resolve it. */
export function robustnessContradiction(
	choice: RobustnessChoice,
	{ mechanism }: { readonly mechanism: "none" | "site_gaussian" | "distributed_gaussian" },
): string | undefined {
	if (choice.mode === "clear") {
		if (mechanism === "distributed_gaussian")
			return "robustness.mode plaintext (clear) reveals each update, which has almost no noise under distributed_gaussian. Use privacy.mechanism site_gaussian.";
		const misplaced = misplacedKey(choice);
		if (misplaced !== undefined) return misplaced;
	}
	if (choice.mode === "secret_sharing" && mechanism === "distributed_gaussian")
		return "robustness.mode secret_sharing reveals a median or selective mean, which one record can move by far more than distributed noise covers. Use privacy.mechanism site_gaussian, where each update is already private.";
	if (choice.mode === "norm_bound" && choice.largestWeight !== undefined && mechanism !== "none")
		return "robustness.largestWeight needs privacy.mechanism none, because differentially private updates have equal weights.";
	if (mechanism !== "distributed_gaussian") return undefined;
	if (choice.mode === "norm_bound" && choice.clientMomentum > 0)
		return "robustness.clientMomentum must be 0 with distributed_gaussian, because it would resend a record's gradient in rounds that do not charge for it.";
	if (choice.mode === "reputation")
		return "robustness.mode reputation reveals 17 projections of the updates, which have almost no noise under distributed_gaussian. Use norm_bound, which reveals nothing, with robustness.clientMomentum 0, or use privacy.mechanism site_gaussian.";
	return undefined;
}

function misplacedKey({ rule, mixing, bucketSize, radius, rootRecords }: ClearChoice) {
	if (mixing !== "bucketing" && bucketSize !== undefined)
		return "robustness.bucketSize requires robustness.mixing bucketing.";
	if (rule !== "centered_clipping" && rule !== "norm_clipping" && radius !== undefined)
		return "robustness.radius requires robustness.rule centered_clipping or norm_clipping.";
	if (rule === "trust_score") {
		if (rootRecords === undefined)
			return "robustness.rule trust_score needs rootRecords, a few public records that define the trusted direction.";
		if (mixing !== "none")
			return "robustness.mixing cannot be combined with trust_score, which must score the original updates.";
	} else if (rootRecords !== undefined) {
		return "robustness.rootRecords requires robustness.rule trust_score.";
	}
	return undefined;
}

/** The part of a job that the functions below read. */
interface WithRobustness {
	readonly robustness?: RobustnessChoice | undefined;
}

/** Whether the job validates inputs under secure aggregation. */
export function validatesInputs({ robustness }: WithRobustness): boolean {
	return robustness !== undefined && VALIDATED_MODES.includes(robustness.mode);
}

/** Whether claimed record counts are ignored, because an attacker could inflate them. */
export function weighsAlike({ robustness }: WithRobustness): boolean {
	return robustness !== undefined && robustness.mode !== "none";
}

/** Returns the job's client momentum; 0 if it has none. */
export function clientMomentumOf({ robustness }: WithRobustness): number {
	return robustness === undefined || robustness.mode === "none" ? 0 : robustness.clientMomentum;
}

export function clearChoiceOf({ robustness }: WithRobustness): ClearChoice | undefined {
	return robustness?.mode === "clear" ? robustness : undefined;
}

export function sharedChoiceOf({ robustness }: WithRobustness): SharedChoice | undefined {
	return robustness?.mode === "secret_sharing" ? robustness : undefined;
}
