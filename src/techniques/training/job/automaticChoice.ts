/** The rules of `training.optimizer: automatic`, which measures the columns and derives its steps (../automatic). */
import { isAdditive, MIN_ADDITIVE_ROUNDS } from "./additiveChoice.ts";

/** The rounds that center and scale the numeric columns. */
export const SCALING_ROUNDS = 10;
/** The rounds that are pooled for one estimate of the covariance. */
export const ROUNDS_PER_COVARIANCE = 4;
/** The second covariance is measured in the coordinates that the first one whitens. */
export const MEASURING_ROUNDS = SCALING_ROUNDS + 2 * ROUNDS_PER_COVARIANCE;
const MIN_ROUNDS = 2 * MEASURING_ROUNDS;

export const USUAL_MOMENTUM = 0.85;

const TABLE_KINDS = [
	"additive",
	"linear_regression",
	"logistic_regression",
	"softmax_regression",
	"multilayer_perceptron",
];

/** A section of a job. */
export type Keys = Readonly<Record<string, unknown>>;

/** A job before or after validation, so its keys may lack their defaults. */
export interface JobKeys {
	readonly model: Keys;
	readonly training: Keys;
	readonly privacy: Keys;
	readonly robustness?: Keys | undefined;
	readonly compression?: unknown;
	readonly personalization?: unknown;
}

export function isAutomatic({ training }: { readonly training: { readonly optimizer?: unknown } }): boolean {
	return training.optimizer === "automatic";
}

/** Returns the first thing that the automatic optimizer needs and a job lacks. */
export function automaticNeeds(job: JobKeys): string | undefined {
	const { model, training, privacy, robustness } = job;
	const isUsual = (value: unknown, ...usual: string[]) =>
		value === undefined || usual.includes(value as string);
	const minRounds = isAdditive(job) ? MIN_ADDITIVE_ROUNDS : MIN_ROUNDS;
	const needs = [
		[TABLE_KINDS.includes(model.kind as string), `one of the model kinds ${TABLE_KINDS.join(", ")}`],
		[model.start === undefined, "a job without model.start"],
		[isUsual(training.algorithm, "fedsgd"), "training.algorithm fedsgd"],
		[isUsual(training.schedule, "synchronous"), "training.schedule synchronous"],
		[Number(training.rounds ?? minRounds) >= minRounds, `at least ${minRounds} training.rounds`],
		[privacy.mechanism !== "site_gaussian", "privacy.mechanism distributed_gaussian or none"],
		[isUsual(privacy.unit, "record", "person"), "privacy.unit record or person"],
		[isUsual(privacy.clipping, "flat"), "privacy.clipping flat"],
		[isUsual(privacy.noiseSchedule, "constant"), "privacy.noiseSchedule constant"],
		[isUsual(privacy.correlation, "none"), "privacy.correlation none"],
		[isUsual(robustness?.mode, "none", "norm_bound"), "robustness.mode none or norm_bound"],
		[job.compression === undefined, "a job without compression"],
		[job.personalization === undefined, "a job without personalization"],
	] as const;
	return needs.find(([isMet]) => !isMet)?.[1];
}

/**
 * Returns the first conflict between the automatic optimizer and the other keys, and how to resolve it.
 * @param clientMomentum the job's, including the default
 */
export function automaticContradiction(job: JobKeys, clientMomentum: number): string | undefined {
	if (isAdditive(job)) return additiveContradiction(job);
	if (job.training.calibration === true && !canCalibrate(job))
		return "training.calibration needs training.optimizer automatic and privacy.mechanism distributed_gaussian. Remove it.";
	if (!isAutomatic(job)) return undefined;
	const isDoubled = clientMomentum > 0 && job.training.momentum !== 0;
	const unmet = automaticNeeds(job) ?? (isDoubled && "training.momentum 0 or robustness.clientMomentum 0");
	return unmet
		? `training.optimizer automatic needs ${unmet}. Change that, or choose another optimizer.`
		: undefined;
}

function additiveContradiction(job: JobKeys): string | undefined {
	const { training, privacy, robustness } = job;
	if (privacy.mechanism !== "distributed_gaussian")
		return "model.kind additive needs privacy.mechanism distributed_gaussian. Without noise, leave out model to train the default, boosted_splines.";
	const needs = [
		[isAutomatic(job), "training.optimizer automatic"],
		[
			training.calibration === undefined,
			"a job without training.calibration, because it is always calibrated",
		],
		// A bound that scales a participant's sum would distort its histograms.
		[(robustness?.mode ?? "none") === "none", "robustness.mode none"],
	] as const;
	const unmet = needs.find(([isMet]) => !isMet)?.[1] ?? automaticNeeds(job);
	return unmet && `model.kind additive needs ${unmet}. Change that, or choose another kind of model.`;
}

function canCalibrate(job: JobKeys): boolean {
	return isAutomatic(job) && !isAdditive(job) && job.privacy.mechanism === "distributed_gaussian";
}

/** Returns a new job that calibrates by default, if it may be a classifier. A job that opts out is signed without the key. */
export function withDefaultCalibration<Spec extends JobKeys>(spec: Spec): Spec {
	const isDefault = canCalibrate(spec) && spec.model.kind !== "linear_regression";
	const { calibration = isDefault, ...training } = spec.training;
	return { ...spec, training: calibration ? { ...training, calibration } : training };
}
