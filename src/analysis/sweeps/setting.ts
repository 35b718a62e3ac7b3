/** The parameters that a sweep varies, and their mapping to job file keys. */
import { AlthingError } from "#crypto/error.ts";
import { checkAnyJob } from "../../catalog/specification.ts";
import { epsilonBounds } from "../../privacy/accounting/accountant.ts";
import { roundEvent } from "../../privacy/accounting/calibration.ts";
import { selfComposed } from "../../privacy/accounting/events.ts";
import { accountedDelta } from "../../privacy/slack.ts";
import { privateLocalSteps } from "../../techniques/training/plan/noise/localNoisePlan.ts";
import { type SimulatedJob, trainsTrees } from "../simulation/simulatedJob.ts";

/** The parameters that can be chosen freely at a given epsilon. */
export const HYPERPARAMETERS = ["clippingNorm", "samplingRate", "rounds", "learningRate"] as const;
export const PARAMETERS = ["epsilon", "noiseMultiplier", ...HYPERPARAMETERS] as const;
export type Parameter = (typeof PARAMETERS)[number];

/**
 * A setting has an epsilon, or a noise multiplier from which epsilon is derived. With neither, training is
 * not differentially private.
 */
export type Setting = { readonly [P in Parameter]?: number | undefined };

/** @throws AlthingError `analysis.unsupported` for a job without privacy */
export function privacyOf({
	privacy,
}: SimulatedJob): Exclude<SimulatedJob["privacy"], { mechanism: "none" }> {
	if (privacy.mechanism !== "none") return privacy;
	throw new AlthingError(
		"analysis.unsupported",
		"The job has privacy.mechanism none. Set the mechanism that you want to study. A baseline without privacy is trained automatically.",
	);
}

/**
 * Returns the hyperparameters in the job file. The sampling rate is absent if the job does not sample
 * records.
 */
export function writtenSetting(job: SimulatedJob): Setting {
	const { clippingNorm, samplingRate } = privacyOf(job);
	const learningRate = trainsTrees(job)
		? job.training.learningRate
		: job.training[learningRateKey(job.training)];
	return { clippingNorm, samplingRate, rounds: job.training.rounds, learningRate };
}

function learningRateKey({ algorithm }: { readonly algorithm: string }) {
	return algorithm === "fedsgd" ? "serverLearningRate" : "localLearningRate";
}

/**
 * Returns the job with a setting applied, validated like a submitted job. Keys that the setting omits keep
 * their values.
 * @throws AlthingError `job.invalid`, `analysis.unsupported`
 */
export function jobAt(job: SimulatedJob, setting: Setting): SimulatedJob {
	const { clippingNorm, samplingRate, rounds, learningRate } = { ...writtenSetting(job), ...setting };
	const epsilon = epsilonOf(job, setting);
	const key = trainsTrees(job) ? "learningRate" : learningRateKey(job.training);
	const training = { ...job.training, rounds, [key]: learningRate };
	if (epsilon === undefined) return checkAnyJob({ ...withoutPrivacy(job), training }) as SimulatedJob;
	const privacy = {
		...job.privacy,
		epsilon,
		clippingNorm,
		...(samplingRate === undefined ? {} : { samplingRate }),
	};
	return checkAnyJob({ ...job, training, privacy }) as SimulatedJob;
}

/** Also removes everything else that costs accuracy: sampling, compression and robust aggregation. */
function withoutPrivacy(job: SimulatedJob): object {
	const { name, data, model, aggregation } = job;
	const plain = {
		name,
		technique: "federated_learning",
		data,
		model,
		aggregation,
		privacy: { mechanism: "none" },
	};
	return trainsTrees(job) ? plain : { ...plain, robustness: { mode: "none" } };
}

/**
 * Returns the epsilon of a setting. A job file states epsilon, and nodes derive the noise from it. For a
 * setting that states the noise, this is the epsilon that yields that noise, to four digits.
 * @returns undefined without differential privacy
 * @throws AlthingError `analysis.unsupported` if a single multiplier does not describe the job's noise
 */
export function epsilonOf(job: SimulatedJob, setting: Setting): number | undefined {
	const { epsilon, noiseMultiplier, samplingRate, rounds } = { ...writtenSetting(job), ...setting };
	if (noiseMultiplier === undefined) return epsilon;
	const privacy = privacyOf(job);
	const isScheduled = "noiseSchedule" in privacy && privacy.noiseSchedule !== "constant";
	if (samplingRate === undefined || privacy.unit === "client" || isScheduled)
		throw new AlthingError(
			"analysis.unsupported",
			"Noise can be swept only for jobs with privacy.unit record and constant, uncorrelated noise. Sweep epsilon instead.",
		);
	const hasLocalSteps = !trainsTrees(job) && privacy.mechanism === "site_gaussian";
	const steps = rounds! * (hasLocalSteps ? privateLocalSteps(job.training.localEpochs, samplingRate) : 1);
	const event = selfComposed(roundEvent(samplingRate, noiseMultiplier), steps);
	return Number(epsilonBounds(event, accountedDelta(privacy.delta)).upper.toPrecision(4));
}
