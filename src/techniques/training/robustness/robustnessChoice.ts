/**
 * The `robustness` section of a job: its defense against Byzantine participants. Updates are validated under secure
 * aggregation (`norm_bound`, `reputation`), aggregated under MPC (`secret_sharing`), or revealed (`plaintext`).
 */
import { z } from "zod";

const attackers = z
	.int()
	.min(1)
	.max(31)
	.describe("f: how many participants may send wrong updates; every rule states how many it stands");
const clientMomentum = z
	.number()
	.min(0)
	.lt(1)
	.default(0.9)
	.describe(
		"momentum that each site keeps of its own updates before it sends them: honest sites then differ less",
	);

const noneSchema = z.strictObject({
	mode: z
		.literal("none")
		.describe("the plain mean, by numbers of records where nothing is private: one participant can ruin it"),
});

const normBoundSchema = z.strictObject({
	mode: z
		.literal("norm_bound")
		.describe("secure aggregation; every update is held to a public L2 bound, then the mean"),
	largestWeight: z
		.int()
		.min(2)
		.max(100_000)
		.optional()
		.describe(
			"without privacy: records up to which a site weighs more the more it has, no more than a few times the mean; without the key all weigh alike",
		),
	clientMomentum,
});

/** Retired, like `strict` below: see job/retiredOptions.ts. */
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
			"norm_bound, and who has pulled against the common model, or ahead of it, for rounds is left out of the mean",
		),
	attackers,
	clientMomentum,
});

/** Rules that are computed on shares. */
const SHARED_RULE_NAMES = ["coordinate_median", "trimmed_mean", "multi_krum"] as const;
export type SharedRuleName = (typeof SHARED_RULE_NAMES)[number];

const secretSharingSchema = z.strictObject({
	mode: z
		.literal("secret_sharing")
		.describe(
			"updates are shared among all participants, who apply a robust rule on shares: seen is what comes of it, and no update, distance or score",
		),
	rule: z.enum(SHARED_RULE_NAMES),
	attackers,
	clientMomentum,
});

/** Rules over the vectors themselves. */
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
			"no secure aggregation: every participant sees every vector; for privacy.mechanism none or site_gaussian",
		),
	rule: z.enum(CLEAR_RULES),
	attackers,
	mixing: z
		.enum(["none", "nearest_neighbours", "bucketing"])
		.default("none")
		.describe("before the rule: average each vector with its n - f nearest, or random buckets of bucketSize"),
	bucketSize: z
		.int()
		.min(2)
		.max(16)
		.optional()
		.describe("mixing bucketing: vectors in a bucket; 2 by default"),
	radius: z
		.number()
		.positive()
		.max(1e6)
		.optional()
		.describe(
			"centered_clipping and norm_clipping: L2 radius; by default the median of the vectors' distances or norms",
		),
	rootRecords: z
		.array(
			z.strictObject({
				features: z.array(z.number()).min(1).max(4096),
				label: z.union([z.string().max(100), z.number()]),
			}),
		)
		.min(1)
		.max(256)
		.optional()
		.describe("trust_score: the root data, a few public records as they are in the organizations' files"),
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
export type BucketedChoice = z.infer<typeof bucketedSchema>;
export type StrictChoice = z.infer<typeof strictSchema>;
export type SharedChoice = z.infer<typeof secretSharingSchema>;

/** Modes with input validation under secure aggregation. Stored `strict` jobs are planned and audited as such. */
export const SCREENED_MODES: readonly RobustnessChoice["mode"][] = ["norm_bound", "reputation", "strict"];

/** What a mode shows of the sites' vectors. */
const SHOWN: Readonly<Record<string, string>> = {
	reputation: "17 numbers of",
	strict: "distances between",
};

/** The first reason why a job cannot have this robustness, with the way out; undefined where there is none. */
export function robustnessContradiction(
	choice: RobustnessChoice,
	{ mechanism }: { readonly mechanism: "none" | "site_gaussian" | "distributed_gaussian" },
): string | undefined {
	if (choice.mode === "clear") {
		if (mechanism === "distributed_gaussian")
			return "robustness.mode clear shows each site's vector, which distributed_gaussian leaves nearly without noise; use privacy.mechanism site_gaussian";
		const misplaced = misplacedKey(choice);
		if (misplaced !== undefined) return misplaced;
	}
	if (choice.mode === "secret_sharing" && mechanism === "distributed_gaussian")
		return "robustness.mode secret_sharing opens a median, or the mean of a choice, which one record can move by far more than its clipped gradient: no noise in shares covers that; use privacy.mechanism site_gaussian, where each update is private already";
	if (choice.mode === "norm_bound" && choice.largestWeight !== undefined && mechanism !== "none")
		return "robustness.largestWeight needs privacy.mechanism none: private updates weigh alike";
	if (mechanism !== "distributed_gaussian") return undefined;
	if (choice.mode === "norm_bound" && choice.clientMomentum > 0)
		return "robustness.clientMomentum must be 0 with distributed_gaussian: it would send a record's gradient again in rounds that do not charge for it";
	const shown = SHOWN[choice.mode];
	if (shown !== undefined)
		return `robustness.mode ${choice.mode} shows ${shown} the sites' vectors, which distributed_gaussian leaves nearly without noise; use norm_bound, which shows nothing, or privacy.mechanism site_gaussian`;
	return undefined;
}

function misplacedKey({ rule, mixing, bucketSize, radius, rootRecords }: ClearChoice) {
	if (mixing !== "bucketing" && bucketSize !== undefined)
		return "robustness.bucketSize belongs to robustness.mixing bucketing";
	if (rule !== "centered_clipping" && rule !== "norm_clipping" && radius !== undefined)
		return "robustness.radius belongs to robustness.rule centered_clipping or norm_clipping";
	if (rule === "trust_score") {
		if (rootRecords === undefined)
			return "robustness.rule trust_score needs rootRecords: public records that say which way is right";
		if (mixing !== "none") return "robustness.mixing would mix vectors before trust_score has judged them";
	} else if (rootRecords !== undefined) {
		return "robustness.rootRecords belong to robustness.rule trust_score";
	}
	return undefined;
}

/** The part of a job that the functions below read. */
interface WithRobustness {
	readonly robustness?: RobustnessChoice | undefined;
}

/** Whether every site's vector is screened under secure aggregation. */
export function isScreened({ robustness }: WithRobustness): boolean {
	return robustness !== undefined && SCREENED_MODES.includes(robustness.mode);
}

/** Whether no site counts for more than another: a claimed number of records would be a lever. */
export function weighsAlike({ robustness }: WithRobustness): boolean {
	return robustness !== undefined && robustness.mode !== "none";
}

/** A site's momentum of its own updates; 0 where the job keeps none. */
export function clientMomentumOf({ robustness }: WithRobustness): number {
	return robustness === undefined || robustness.mode === "none" ? 0 : robustness.clientMomentum;
}

export function clearChoiceOf({ robustness }: WithRobustness): ClearChoice | undefined {
	return robustness?.mode === "clear" ? robustness : undefined;
}

export function sharedChoiceOf({ robustness }: WithRobustness): SharedChoice | undefined {
	return robustness?.mode === "secret_sharing" ? robustness : undefined;
}
