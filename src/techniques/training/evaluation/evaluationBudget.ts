/**
 * Divides a training job's test set budget between the learning curve and the final model.
 *
 * Evaluations are Gaussian mechanisms without sampling, which compose exactly: their precisions 1 / z^2 add
 * up (Dong, Roth and Su 2022, Corollary 3.3). Moving precision from one evaluation to another therefore
 * leaves epsilon unchanged.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";

const DEFAULT_SHARE = 0.8;

/**
 * The schema has no default for this key, because stored specifications are parsed again: a job that was signed without it
 * has no final evaluation and keeps its plan. {@link withFinalEvaluation} fills it in for new jobs.
 */
export const finalEvaluationShare = z
	.number()
	.min(0.1)
	.max(1)
	.optional()
	.describe(
		`The fraction of the test set's privacy budget that is spent on evaluating the final model; ${DEFAULT_SHARE} by default. The rest pays for the learning curve, so 1 means no curve.`,
	);

/** Like {@link finalEvaluationShare}, it has no default in the schema. Only `full` is signed. */
export const finalMetrics = z
	.enum(["full", "basic"])
	.optional()
	.describe(
		"`full` measures the final model's AUC, log loss and calibration, or its R², with intervals that include sampling error. `basic` measures only loss and accuracy, or mean error. The default is `full`, except with a trainer, `privacy.unit: client` or `robustness.mode: secret_sharing`.",
	);

/** The value of `training.testRecordsPerSite` that gives the final evaluation 64-bit sums. */
export const MAXIMUM_ROOM = "maximum";

export const testRecordsPerSite = z
	.union([z.int().min(1).max(1e11), z.literal(MAXIMUM_ROOM)])
	.optional()
	.describe(
		"The maximum number of test records per participant in the final evaluation. Larger values round its sums more coarsely to avoid overflow. `maximum` uses 64-bit sums, which allow 34 billion records per participant at full precision, as `finalMetrics: full` always does. Otherwise, the default is 532 million divided by the number of participants, or `maximum` if the submitter's test set is larger than that.",
	);

/** The keys of `training` that decide when a job evaluates. */
export interface EvaluationKeys {
	readonly rounds: number;
	readonly evaluateEveryRounds: number;
	readonly finalEvaluationShare?: number | undefined;
	readonly finalMetrics?: z.infer<typeof finalMetrics>;
	readonly schedule?: string;
	readonly records?: string | undefined;
}

type RoundKeys = Pick<EvaluationKeys, "rounds" | "finalEvaluationShare">;

interface EvaluatedJob {
	readonly training: EvaluationKeys;
	readonly model: { readonly kind: string };
	readonly privacy: { readonly mechanism: string; readonly unit?: string };
	readonly robustness?: { readonly mode: string } | undefined;
}

/** Whether a job releases evaluations. Gossip has no global model to evaluate, and a job on all records has no test set. */
export function releasesEvaluations({ schedule, records }: EvaluationKeys): boolean {
	return schedule !== "gossip" && records !== "all";
}

/**
 * A new job with its share and its final metrics filled in.
 * @throws AlthingError `job.invalid` if the job asks for full metrics and cannot have them
 */
export function withFinalEvaluation<Spec extends EvaluatedJob>(spec: Spec): Spec {
	const { finalMetrics: asked, ...training } = spec.training;
	const obstacle = obstacleToFullMetrics(spec);
	if (asked === "full" && obstacle !== undefined)
		throw new AlthingError(
			"job.invalid",
			`training.finalMetrics cannot be full, because ${obstacle}. Remove it.`,
		);
	if (!releasesEvaluations(training)) return { ...spec, training };

	const { finalEvaluationShare = DEFAULT_SHARE } = training;
	const isFull = asked === undefined ? obstacle === undefined : asked === "full";
	return {
		...spec,
		training: { ...training, finalEvaluationShare, ...(isFull && { finalMetrics: "full" }) },
	};
}

/** Whether a job's final evaluation sums a quality tally. */
export function hasFullMetrics(spec: EvaluatedJob): boolean {
	const { finalMetrics, finalEvaluationShare } = spec.training;
	return (
		finalMetrics === "full" && finalEvaluationShare !== undefined && obstacleToFullMetrics(spec) === undefined
	);
}

function obstacleToFullMetrics({ training, model, privacy, robustness }: EvaluatedJob): string | undefined {
	if (!releasesEvaluations(training)) return "this job evaluates no final model";
	if (model.kind === "trainer") return "a trainer reports only its loss and accuracy";
	if (privacy.unit === "client") return "privacy.unit client counts organizations, not records";
	if (robustness?.mode === "secret_sharing") return "robustness.mode secret_sharing has no 64-bit sums";
	return undefined;
}

/** Whether a round is the one after the training rounds, which only evaluates the final model. Rounds count from 0. */
export function isFinalEvaluation(training: RoundKeys, round: number): boolean {
	return training.finalEvaluationShare !== undefined && round === training.rounds;
}

/** The number of rounds that the protocol runs: the training rounds and the final evaluation. */
export function protocolRounds({ rounds, finalEvaluationShare }: RoundKeys): number {
	return finalEvaluationShare === undefined ? rounds : rounds + 1;
}

export interface EvaluationBudget {
	readonly hasCurve: boolean;
	/** The factor applied to the noise multiplier that a curve evaluation would have with the whole budget. */
	readonly curveFactor: number;
	/** Noise multiplier of the final evaluation: 0 without privacy, undefined for a job that has none. */
	readonly finalMultiplier: number | undefined;
}

/** A factor that rounds up to cover floating-point error. */
const MARGIN = 1 + 2 ** -40;

/**
 * Divides the test set's privacy budget.
 * @param share the final evaluation's share of the precision
 * @param multipliers the multipliers of all curve evaluations if they had the whole budget; zeros without
 *   privacy
 */
export function divideEvaluationBudget(
	share: number | undefined,
	multipliers: readonly number[],
): EvaluationBudget {
	if (share === undefined) return { hasCurve: true, curveFactor: 1, finalMultiplier: undefined };
	const precision = multipliers.reduce((sum, multiplier) => sum + 1 / (multiplier * multiplier), 0);
	return {
		hasCurve: share < 1,
		curveFactor: share < 1 ? MARGIN / Math.sqrt(1 - share) : 1,
		finalMultiplier: MARGIN / Math.sqrt(share * precision),
	};
}
