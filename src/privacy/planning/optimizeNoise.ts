/**
 * Chooses the DP-SGD sampling rate, rounds and noise that minimize the noise-to-signal ratio within a privacy
 * target, and checks the result against a utility limit.
 *
 * After T rounds, the model has moved by the sum of the released mean gradients. The signal grows as T g. The
 * independent noise of z C sqrt(d) / (q n) per round grows as sqrt(T), so
 *
 *     noise-to-signal = z C sqrt(d) / (q n g sqrt(T))
 *
 * Here d is the number of parameters, n the number of records, and C the clipping norm. The norm g(C) of the
 * mean clipped gradient is a public guess: 0.1 C to 0.5 C early in training, and less if C far exceeds the
 * gradients. The ratio excludes sampling noise.
 */
import { AlthingError } from "#crypto/error.ts";
import { calibrateNoiseMultiplier } from "../accounting/calibration.ts";
import { gaussianNoiseMultiplier } from "../accounting/gaussian.ts";

export interface TrainingSetting {
	readonly samplingProbability: number;
	readonly steps: number;
	readonly clippingNorm: number;
	readonly noiseMultiplier: number;
	readonly noiseToSignal: number;
}

export interface OptimizationRequest {
	/** The total number of records across participants, or a public estimate, >= 1. */
	readonly records: number;
	/** The number of model parameters, >= 1. */
	readonly parameters: number;
	readonly epsilon: number;
	readonly delta: number;
	/** The maximum number of participants that add the same person to a sum; 1 by default. */
	readonly sitesPerPerson?: number | undefined;
	/** Clipping norms C to choose from, each with its public guess of g(C), 0 < g(C) <= C. */
	readonly clipping: readonly { readonly norm: number; readonly signal: number }[];
	/** The maximum number of per-example gradients that the job may compute. */
	readonly largestWork: number;
	/** Sampling probabilities to choose from, each in (0, 1]. */
	readonly samplingProbabilities: readonly number[];
	/** Numbers of rounds to choose from. */
	readonly steps: readonly number[];
	/** The maximum acceptable noise-to-signal ratio, > 0. */
	readonly utilityLimit: number;
}

export interface Optimization {
	readonly best: TrainingSetting;
	readonly meetsLimit: boolean;
	/** The best setting's noiseToSignal / utilityLimit. A value above 1 misses the limit. */
	readonly excess: number;
	/**
	 * The number of records, or alternatively the epsilon, that would meet the limit. Epsilon is absent if 100
	 * is not enough.
	 */
	readonly wouldMeet: { readonly records: number; readonly epsilon?: number } | undefined;
}

const MAX_EPSILON = 100;

/**
 * Returns the best setting among the candidates.
 * @throws AlthingError `privacy.bad_plan` for a request out of range, or if no setting fits the work limit
 */
export function optimizeNoise(request: OptimizationRequest): Optimization {
	requireSound(request);
	const best = promising(request)
		.map(({ samplingProbability, steps }) => settingAt(request, samplingProbability, steps, request.epsilon))
		.reduce((least, setting) => (setting.noiseToSignal < least.noiseToSignal ? setting : least));
	const excess = best.noiseToSignal / request.utilityLimit;
	if (excess <= 1) return { best, meetsLimit: true, excess, wouldMeet: undefined };
	const epsilon = epsilonMeeting(request, best);
	return {
		best,
		meetsLimit: false,
		excess,
		// At fixed sampling and steps the ratio is inversely proportional to the number of records.
		wouldMeet: {
			records: Math.ceil(request.records * excess),
			...(epsilon === undefined ? {} : { epsilon }),
		},
	};
}

/** Returns the Pareto-optimal settings for epsilon and noise-to-signal, by ascending epsilon. */
export function paretoFrontier(
	request: Omit<OptimizationRequest, "epsilon" | "utilityLimit">,
	epsilons: readonly number[],
): readonly (TrainingSetting & { readonly epsilon: number })[] {
	const frontier: (TrainingSetting & { epsilon: number })[] = [];
	for (const epsilon of [...epsilons].sort((a, b) => a - b)) {
		const { best } = optimizeNoise({ ...request, epsilon, utilityLimit: Number.MAX_VALUE });
		const before = frontier.at(-1);
		if (before === undefined || best.noiseToSignal < before.noiseToSignal)
			frontier.push({ ...best, epsilon });
	}
	return frontier;
}

function candidates(request: OptimizationRequest): { samplingProbability: number; steps: number }[] {
	const { samplingProbabilities, steps, largestWork, records } = request;
	const within = samplingProbabilities.flatMap((samplingProbability) =>
		steps
			.filter((count) => samplingProbability * records * count <= largestWork)
			.map((count) => ({ samplingProbability, steps: count })),
	);
	if (within.length > 0) return within;
	throw new AlthingError(
		"privacy.bad_plan",
		`No combination of sampling and rounds stays within ${largestWork} gradients. Allow more work, or fewer rounds and smaller samples.`,
	);
}

/** Exact calibration is slow, so only this many top candidates are calibrated. */
const CALIBRATED = 4;

/**
 * Returns the candidates with the lowest noise-to-signal under the central limit approximation mu^2 = q^2 T
 * (e^(1/z^2) - 1) (Dong, Roth, Su 2022, sec. 5).
 */
function promising(request: OptimizationRequest): { samplingProbability: number; steps: number }[] {
	const mu = 1 / gaussianNoiseMultiplier(request.epsilon, request.delta);
	const estimate = ({ samplingProbability, steps }: { samplingProbability: number; steps: number }) => {
		const share = mu / ((request.sitesPerPerson ?? 1) * samplingProbability);
		const noiseMultiplier = 1 / Math.sqrt(Math.log1p((share * share) / steps));
		return noiseMultiplier / (samplingProbability * Math.sqrt(steps));
	};
	return candidates(request)
		.toSorted((a, b) => estimate(a) - estimate(b))
		.slice(0, CALIBRATED);
}

function settingAt(
	request: OptimizationRequest,
	samplingProbability: number,
	steps: number,
	epsilon: number,
): TrainingSetting {
	const { delta, parameters, records, sitesPerPerson: sites } = request;
	// Noise scales with C and signal with g(C), so only their ratio matters.
	const { norm, signal } = request.clipping.reduce((best, one) =>
		one.signal / one.norm > best.signal / best.norm ? one : best,
	);
	const noiseMultiplier = calibrateNoiseMultiplier({ epsilon, delta, samplingProbability, steps, sites });
	const noiseToSignal =
		(noiseMultiplier * norm * Math.sqrt(parameters)) /
		(samplingProbability * records * signal * Math.sqrt(steps));
	return { samplingProbability, steps, clippingNorm: norm, noiseMultiplier, noiseToSignal };
}

/**
 * Returns the smallest epsilon, to within 1%, at which the setting's sampling rate and rounds meet the limit.
 */
function epsilonMeeting(request: OptimizationRequest, best: TrainingSetting): number | undefined {
	const meets = (epsilon: number) =>
		settingAt(request, best.samplingProbability, best.steps, epsilon).noiseToSignal <= request.utilityLimit;
	if (!meets(MAX_EPSILON)) return undefined;
	let low = request.epsilon;
	let high = MAX_EPSILON;
	while (high > low * 1.01) {
		const middle = Math.sqrt(low * high);
		if (meets(middle)) high = middle;
		else low = middle;
	}
	return high;
}

function requireSound(request: OptimizationRequest): void {
	const { epsilon, delta, records, parameters, clipping, samplingProbabilities, steps, utilityLimit } =
		request;
	const refuse = (why: string): never => {
		throw new AlthingError("privacy.bad_plan", `The noise cannot be optimized: ${why}.`);
	};
	if (!(epsilon > 0 && epsilon < Number.POSITIVE_INFINITY)) refuse("epsilon must be positive and finite");
	if (!(delta > 0 && delta < 1)) refuse("delta must be strictly between 0 and 1");
	if (!(records >= 1 && parameters >= 1)) refuse("records and parameters must be at least 1");
	const sound = ({ norm, signal }: { norm: number; signal: number }) => signal > 0 && signal <= norm;
	if (clipping.length === 0 || !clipping.every(sound)) {
		refuse("each clipping norm needs a signal above 0 and at most the norm");
	}
	if (!(utilityLimit > 0)) refuse("the utility limit must be positive");
	if (!samplingProbabilities.every((value) => value > 0 && value <= 1)) {
		refuse("sampling probabilities must be in (0, 1]");
	}
	if (!steps.every((count) => Number.isSafeInteger(count) && count >= 1))
		refuse("rounds must be positive integers");
}
