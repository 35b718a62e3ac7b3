/**
 * Privacy events: descriptions of the mechanisms that ran, and the only input that accountants accept. The
 * vocabulary follows the DpEvent tree of dp_accounting (google/differential-privacy, dp_event.py).
 *
 * Parameters are relative to the sensitivity under add/remove adjacency.
 */
import { AlthingError } from "#crypto/error.ts";

/**
 * Gaussian noise with standard deviation noiseMultiplier x L2 sensitivity. Discrete Gaussian noise on vectors
 * is also charged as this event, with the multiplier from `integerNoise.ts`.
 */
export interface GaussianEvent {
	readonly kind: "gaussian";
	readonly noiseMultiplier: number;
}

/** Laplace noise of scale b = scale x L1 sensitivity: (1 / scale)-DP. */
interface LaplaceEvent {
	readonly kind: "laplace";
	readonly scale: number;
}

/** One integer query of integer sensitivity with noise N_Z(0, sigma^2). */
interface DiscreteGaussianEvent {
	readonly kind: "discreteGaussian";
	/** Parameter of the discrete Gaussian (not its standard deviation), in integer units. */
	readonly sigma: number;
	/** Integer >= 1. */
	readonly sensitivity: number;
}

/** One integer query of integer sensitivity with noise P(k) proportional to exp(-|k| / scale): (sensitivity / scale)-DP. */
export interface DiscreteLaplaceEvent {
	readonly kind: "discreteLaplace";
	/** In integer units. */
	readonly scale: number;
	/** Integer >= 1. */
	readonly sensitivity: number;
}

/** An integer vector with Skellam noise of `variance` per coordinate. */
export interface SkellamEvent {
	readonly kind: "skellam";
	/** The variance of the honest survivors' noise, in integer units squared. */
	readonly variance: number;
	readonly l1Sensitivity: number;
	readonly l2Sensitivity: number;
}

/**
 * Randomized response: with `noiseProbability`, the answer is replaced by a uniform choice among
 * `categories`. The adjacency is always that of local DP, where an answer may change to any other.
 */
interface RandomizedResponseEvent {
	readonly kind: "randomizedResponse";
	/** Integer >= 2. */
	readonly categories: number;
	/** In (0, 1]. */
	readonly noiseProbability: number;
}

/** A mechanism that is known only to be (epsilon, 0)-DP. */
interface PureDpEvent {
	readonly kind: "pureDp";
	readonly epsilon: number;
}

/**
 * An epsilon-bounded-range mechanism, such as the exponential mechanism or report-noisy-max with Gumbel noise
 * (Durfee, Rogers 2019).
 */
interface BoundedRangeEvent {
	readonly kind: "boundedRange";
	readonly epsilon: number;
}

/** Permute-and-flip (McKenna, Sheldon 2020) at epsilon: dominated by Laplace noise of scale 1 / epsilon. */
interface PermuteAndFlipEvent {
	readonly kind: "permuteAndFlip";
	readonly epsilon: number;
}

/** A mechanism that is known only to be rho-zCDP. */
interface ZeroConcentratedEvent {
	readonly kind: "zeroConcentrated";
	readonly rho: number;
}

/** A single mechanism. Only these events can be subsampled. */
export type MechanismEvent =
	| GaussianEvent
	| LaplaceEvent
	| DiscreteGaussianEvent
	| DiscreteLaplaceEvent
	| SkellamEvent
	| RandomizedResponseEvent
	| PureDpEvent
	| BoundedRangeEvent
	| PermuteAndFlipEvent
	| ZeroConcentratedEvent;

/** `event` run on a secret batch that includes each record independently with `samplingProbability`. */
export interface PoissonSampledEvent {
	readonly kind: "poissonSampled";
	/** In (0, 1]. */
	readonly samplingProbability: number;
	readonly event: MechanismEvent;
}

/** The maximum `sites` of an event. The accountants' work is proportional to it. */
export const MAX_SITES = 16;

/**
 * Gaussian noise on a sum to which one person contributes at up to `sites` participants. Each of them samples
 * the person secretly and independently, so the sensitivity is Binomial(sites, samplingProbability).
 */
export interface BinomialGaussianEvent {
	readonly kind: "binomialGaussian";
	/** An integer from 2 to {@link MAX_SITES}. */
	readonly sites: number;
	/** In (0, 1). */
	readonly samplingProbability: number;
	/** Relative to the L2 sensitivity at one participant. */
	readonly noiseMultiplier: number;
}

/** `event` run `count` times. */
export interface SelfComposedEvent {
	readonly kind: "selfComposed";
	readonly event: PrivacyEvent;
	readonly count: number;
}

/** All of `events`, on the same records. An empty list releases nothing. */
export interface ComposedEvent {
	readonly kind: "composed";
	readonly events: readonly PrivacyEvent[];
}

/**
 * `event` run a random, secret number of times and only the best output released
 * (Papernot, Steinke 2022): K truncated negative binomial with `shape`, or Poisson.
 */
export interface RepeatAndSelectEvent {
	readonly kind: "repeatAndSelect";
	readonly event: PrivacyEvent;
	/** E[K], > 1 for the truncated negative binomial, > 0 for Poisson. */
	readonly meanTrials: number;
	/** eta > -1 (0: logarithmic, 1: geometric), or "poisson". */
	readonly shape: number | "poisson";
}

export type PrivacyEvent =
	| MechanismEvent
	| PoissonSampledEvent
	| BinomialGaussianEvent
	| SelfComposedEvent
	| ComposedEvent
	| RepeatAndSelectEvent;

/**
 * Creates a Gaussian event.
 * @param noiseMultiplier the standard deviation of the noise divided by the L2 sensitivity, > 0 and finite
 * @throws AlthingError `privacy.bad_event` otherwise
 */
export function gaussian(noiseMultiplier: number): GaussianEvent {
	if (!(noiseMultiplier > 0 && noiseMultiplier < Number.POSITIVE_INFINITY)) {
		throw new AlthingError(
			"privacy.bad_event",
			`A Gaussian mechanism needs a positive, finite noise multiplier, not ${noiseMultiplier}.`,
			{ noiseMultiplier },
		);
	}
	return { kind: "gaussian", noiseMultiplier };
}

/**
 * @param samplingProbability in (0, 1]
 * @throws AlthingError `privacy.bad_event` for a probability outside the range
 */
export function poissonSampled(samplingProbability: number, event: MechanismEvent): PoissonSampledEvent {
	if (!(samplingProbability > 0 && samplingProbability <= 1)) {
		throw new AlthingError(
			"privacy.bad_event",
			`The sampling probability must be in (0, 1], not ${samplingProbability}.`,
			{ samplingProbability },
		);
	}
	return { kind: "poissonSampled", samplingProbability, event };
}

/**
 * Creates the event of `count` runs.
 * @param count an integer >= 0
 * @throws AlthingError `privacy.bad_event` otherwise
 */
export function selfComposed(event: PrivacyEvent, count: number): SelfComposedEvent {
	requireCompositions(count);
	return { kind: "selfComposed", event, count };
}

/** @throws AlthingError `privacy.bad_event` */
export function requireCompositions(count: number): void {
	if (Number.isSafeInteger(count) && count >= 0) return;
	const message = `The number of compositions must be a nonnegative integer, not ${count}.`;
	throw new AlthingError("privacy.bad_event", message, { count });
}

/** Creates the sequential composition of the events. Each mechanism may depend on earlier outputs. */
export function composed(...events: readonly PrivacyEvent[]): ComposedEvent {
	return { kind: "composed", events };
}

/** An event that is not a composition, with the number of times it runs. */
export interface Leaf extends SelfComposedEvent {
	readonly event: Exclude<PrivacyEvent, SelfComposedEvent | ComposedEvent>;
}

/** Flattens `count` runs of an event into its leaves. */
export function leavesOf(event: PrivacyEvent, count: number): Leaf[] {
	if (event.kind === "composed") return event.events.flatMap((part) => leavesOf(part, count));
	if (event.kind === "selfComposed") return leavesOf(event.event, count * event.count);
	return [{ kind: "selfComposed", event, count }];
}
