/**
 * Fixed-point encoding of real vectors in the ring Z_2^m for secure aggregation, with proven bounds on
 * sensitivity and wraparound.
 */

import { AlthingError } from "../../crypto/error.ts";
import {
	isModulusBits,
	MAX_MODULUS_BITS,
	MIN_MODULUS_BITS,
	type ModulusBits,
} from "../../crypto/masking/ringPacking.ts";
import { MAX_SIGMA } from "./integerNoise.ts";
import { roundedReach } from "./stochasticRounding.ts";
import type { Values } from "./values.ts";

export interface EncodingRequest {
	/** Number of coordinates d, an integer >= 1. */
	readonly length: number;
	/**
	 * The L2 bound C on one record's contribution to a participant's vector, in real units, > 0. It must
	 * include floating-point error: if a record can shift the computed sum of the others by r in L2, pass
	 * C + r.
	 */
	readonly clippingNorm: number;
	/** Rounding to nearest, or stochastic rounding with `roundStochastically` before encoding. */
	readonly rounding?: "nearest" | "random" | undefined;
	/**
	 * The number of separately rounded vectors that one record affects (default 1). `clippingNorm` bounds its
	 * joint effect on all of them.
	 */
	readonly roundings?: number | undefined;
	/** The maximum number n of participants in one sum, an integer >= 1. */
	readonly maximumContributors: number;
	/**
	 * The maximum |coordinate| of one participant's vector, in clipping norms, > 0. Larger values are clamped.
	 */
	readonly perSiteBound: number;
	/**
	 * The standard deviation of the total noise if all n participants add a share, in units of `sensitivity`.
	 * Absent or 0 without noise. It exceeds the noise multiplier, because shares are sized for the minimum
	 * number of survivors (see planNoiseShares).
	 */
	readonly largestNoiseMultiplier?: number | undefined;
	/** A fixed modulus. By default, the plan uses the smallest one that fits. */
	readonly modulusBits?: ModulusBits | undefined;
	/**
	 * Whether to use the finest scale that fits the largest allowed modulus. Otherwise the scale also keeps each
	 * participant's noise share within the sampler's range.
	 */
	readonly finest?: boolean | undefined;
	/** Whether to spend up to 4 more bits, so that rounding to nearest adds at most 1/256 to the sensitivity. */
	readonly isFine?: boolean | undefined;
}

/**
 * The encoding parameters. They are a pure function of the request, so all participants derive the same plan
 * from the signed job.
 */
export interface EncodingPlan {
	readonly length: number;
	/** Integer units per real unit; a power of two, so that scaling is exact in floating point. */
	readonly scale: number;
	readonly modulusBits: ModulusBits;
	/** The maximum |coordinate| of an encoded vector, in integer units. */
	readonly coordinateBound: number;
	/** L2 sensitivity of an encoded vector to one record, in integer units, rounding included. */
	readonly sensitivity: number;
	/** Upper bound on the probability that any coordinate of the sum wraps around; 0 without noise. */
	readonly wrapProbability: number;
}

/**
 * The target ratio of s C to sqrt(d). Rounding to nearest then adds at most 1/16 to the sensitivity.
 * Stochastic rounding adds about 1/32, because its errors largely cancel.
 */
const WANTED_ROUNDING_RATIO = { nearest: 16, random: 2 };
const FINE_ROUNDING_RATIO = { ...WANTED_ROUNDING_RATIO, nearest: 256 };
/**
 * The minimum ratio of s C to sqrt(d). Below it, rounding to nearest would more than double the sensitivity.
 */
const MIN_ROUNDING_RATIO = 1;
/** The base-2 logarithm of the maximum probability that any coordinate of a sum wraps around. */
const WRAP_EXPONENT = -40;
/** Relative margin over all floating-point rounding in the computation of the sensitivity. */
const MARGIN = 1 + 2 ** -40;

/**
 * Chooses a scale and a modulus such that the sum can wrap only in the far tail of the noise.
 *
 * Proof of headroom. Each encoded coordinate is clamped to [-b, b], where b is `coordinateBound`, so the sum
 * over n participants is at most n b in absolute value for any data. The noise is a sum of independent
 * discrete Gaussians with total variance at most sigma^2. Each is sub-Gaussian (Canonne, Kamath, Steinke
 * 2020, Cor. 17), so P[|noise| >= t sigma] <= 2 exp(-t^2 / 2). With t = (2^(m-1) - 1 - n b) / sigma, a union
 * bound over d coordinates gives `wrapProbability` = 2 d exp(-t^2 / 2). The plan uses the smallest m for
 * which this is at most 2^-40, so t^2 >= 2 ln 2 (41 + log2 d). Wraparound is post-processing of the noisy
 * sum, so it costs utility but not privacy. The same holds for an arbitrary vector from a dishonest
 * participant.
 *
 * Proof of sensitivity. Let u and v be a participant's real vectors with and without one record, so
 * |u - v|_2 <= C. Rounding moves each coordinate by at most 1/2, so |round(s u) - round(s v)|_2 <= s
 * C + sqrt(d). Clamping is 1-Lipschitz, and scaling by a power of two is exact. With k `roundings`, stacking
 * the k vectors gives s C + sqrt(k d). For stochastic rounding the bound is `roundedReach`, whose failure
 * probability is charged to delta.
 * @throws AlthingError `privacy.bad_encoding` for a request out of range, or `privacy.no_headroom` if no
 *   allowed scale fits
 */
export function planEncoding(request: EncodingRequest): EncodingPlan {
	requireValid(request);
	const { length, clippingNorm, perSiteBound, modulusBits, roundings = 1, rounding = "nearest" } = request;
	const root = Math.sqrt(length * roundings);
	const ratios = request.isFine ? FINE_ROUNDING_RATIO : WANTED_ROUNDING_RATIO;
	const wanted = Math.ceil(Math.log2((ratios[rounding] * root) / clippingNorm));
	// With `finest`, rounding must be small relative to a participant's vector rather than to one record.
	const bounded = request.finest === true ? clippingNorm * perSiteBound : clippingNorm;
	const least = Math.ceil(Math.log2((MIN_ROUNDING_RATIO * root) / bounded));
	const largest = modulusBits ?? MAX_MODULUS_BITS;
	if (request.finest !== true) {
		for (let bits = modulusBits ?? MIN_MODULUS_BITS; bits <= largest; bits++) {
			const plan = planAt(request, wanted, bits);
			if (plan !== undefined) return plan;
		}
	}
	// No finer scale can fit the largest modulus.
	const finest = largest - Math.floor(Math.log2(clippingNorm * perSiteBound));
	for (let exponent = request.finest === true ? finest : wanted - 1; exponent >= least; exponent--) {
		const plan = planAt(request, exponent, largest);
		if (plan !== undefined) return plan;
	}
	throw new AlthingError(
		"privacy.no_headroom",
		`A sum of ${request.maximumContributors} vectors of ${length} coordinates, each bounded by ${request.perSiteBound} clipping norms, with noise of ${request.largestNoiseMultiplier ?? 0} times the sensitivity, does not fit modulus 2^${largest}. If the job samples records, lower privacy.samplingRate, and lower training.expectedBatch in proportion if the job states it. Otherwise use a smaller model, fewer participants, or a larger epsilon, which needs less noise.`,
		{ ...request, modulusBits: largest },
	);
}

/** Returns a lower bound on the sensitivity of any plan for vectors of this length, in integer units. */
export function minSensitivity(length: number): number {
	return MIN_ROUNDING_RATIO * Math.sqrt(length);
}

function planAt(
	request: EncodingRequest,
	scaleExponent: number,
	modulusBits: ModulusBits,
): EncodingPlan | undefined {
	const { length, clippingNorm, maximumContributors, perSiteBound, roundings = 1 } = request;
	const { rounding = "nearest" } = request;
	const scale = 2 ** scaleExponent;
	const coordinateBound = Math.floor(scale * clippingNorm * perSiteBound);
	// A bound below one unit would encode every vector as zero.
	if (coordinateBound < 1) return undefined;
	const reach = scale * clippingNorm;
	const values = length * roundings;
	const sensitivity =
		(rounding === "random" ? roundedReach(reach, values) : reach + Math.sqrt(values)) * MARGIN;
	const sigma = sensitivity * (request.largestNoiseMultiplier ?? 0) * MARGIN;
	if (request.finest !== true && sigma / Math.sqrt(maximumContributors) > MAX_SIGMA) return undefined;
	const room = 2 ** (modulusBits - 1) - 1 - maximumContributors * coordinateBound;
	if (room < deviationsKeptFree(length) * sigma) return undefined;
	const deviations = room / sigma;
	const wrapProbability =
		sigma === 0
			? 0
			: // Avoid underflow to zero, which would be correct only without noise.
				Math.max(Number.MIN_VALUE, Math.min(1, 2 * length * Math.exp(-(deviations * deviations) / 2)));
	return { length, scale, modulusBits, coordinateBound, sensitivity, wrapProbability };
}

/**
 * Returns the headroom, in standard deviations of the noise, that any of `length` coordinates exceeds with
 * probability at most 2^-40.
 */
function deviationsKeptFree(length: number): number {
	// Use the bit length instead of a logarithm, which processors may round differently.
	const lengthBits = length.toString(2).length;
	return Math.sqrt(1.3863 * (1 - WRAP_EXPONENT + lengthBits));
}

function requireValid(request: EncodingRequest): void {
	const refuse = (what: string): never => {
		throw new AlthingError("privacy.bad_encoding", `Cannot plan the encoding: ${what}.`, { ...request });
	};
	const finite = (value: number): boolean => value > 0 && value < Number.POSITIVE_INFINITY;
	const { length, clippingNorm, maximumContributors, perSiteBound, largestNoiseMultiplier = 0 } = request;
	const { roundings = 1 } = request;
	if (!Number.isSafeInteger(length) || length < 1) refuse(`length must be a positive integer, not ${length}`);
	if (!Number.isSafeInteger(roundings) || roundings < 1)
		refuse(`roundings must be a positive integer, not ${roundings}`);
	if (!finite(clippingNorm)) refuse(`clippingNorm must be positive and finite, not ${clippingNorm}`);
	if (!Number.isSafeInteger(maximumContributors) || maximumContributors < 1) {
		refuse(`maximumContributors must be a positive integer, not ${maximumContributors}`);
	}
	if (!finite(perSiteBound)) refuse(`perSiteBound must be positive and finite, not ${perSiteBound}`);
	if (!(largestNoiseMultiplier >= 0 && largestNoiseMultiplier < Number.POSITIVE_INFINITY)) {
		refuse(`largestNoiseMultiplier must be finite and not negative, not ${largestNoiseMultiplier}`);
	}
	if (request.modulusBits !== undefined && !isModulusBits(request.modulusBits)) {
		refuse(
			`modulusBits must be an integer from ${MIN_MODULUS_BITS} to ${MAX_MODULUS_BITS}, not ${request.modulusBits}`,
		);
	}
}

/** Converts integers to ring elements, in two's complement modulo 2^modulusBits. */
export function toRing(values: Int32Array, modulusBits: ModulusBits): Uint32Array {
	const mask = ringMask(modulusBits);
	const ring = new Uint32Array(values.length);
	for (let i = 0; i < values.length; i++) ring[i] = values[i]! & mask;
	return ring;
}

/** Converts ring elements to signed integers in [-2^(m-1), 2^(m-1)), ignoring higher bits. */
export function fromRing(ring: Uint32Array, modulusBits: ModulusBits): Int32Array {
	const shift = 32 - modulusBits;
	const values = new Int32Array(ring.length);
	for (let i = 0; i < ring.length; i++) values[i] = (ring[i]! << shift) >> shift;
	return values;
}

function ringMask(modulusBits: ModulusBits): number {
	return modulusBits === 32 ? -1 : (1 << modulusBits) - 1;
}

/**
 * Converts a sum to real units. To average it, divide by a public number such as the expected batch size,
 * never by a private count.
 */
export function decode(sum: Int32Array, plan: Pick<EncodingPlan, "scale">): Float64Array {
	const values = new Float64Array(sum.length);
	for (let i = 0; i < values.length; i++) values[i] = sum[i]! / plan.scale;
	return values;
}

/**
 * Returns a lazy view that applies {@link fromRing} and {@link decode} on each read.
 * @param ring must not be modified while the view is in use
 */
export function decodedValues(
	ring: Uint32Array,
	{ modulusBits, scale }: Pick<EncodingPlan, "modulusBits" | "scale">,
): Values {
	return {
		length: ring.length,
		read: (from, into) => decodeInto(into, ring.subarray(from), 32 - modulusBits, scale),
	};
}

/** Takes four values at a time, for the reason given in values.ts. */
function decodeInto(values: Float64Array, ring: Uint32Array, shift: number, scale: number): void {
	const words = new Int32Array(ring.buffer, ring.byteOffset, ring.length);
	const end = values.length;
	let i = 0;
	for (; i < end % 4; i++) values[i] = ((words[i]! << shift) >> shift) / scale;
	for (; i < end; i += 4) {
		values[i] = ((words[i]! << shift) >> shift) / scale;
		values[i + 1] = ((words[i + 1]! << shift) >> shift) / scale;
		values[i + 2] = ((words[i + 2]! << shift) >> shift) / scale;
		values[i + 3] = ((words[i + 3]! << shift) >> shift) / scale;
	}
}
