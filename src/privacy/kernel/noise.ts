/**
 * Adds noise to integers, and records each draw. The Gaussian is the discrete one (Canonne, Kamath, Steinke 2020). Only
 * the kernel and its plug-ins may import this file. The methods that take a `BoundedSum` derive the draw from it. The others
 * trust a plug-in's sensitivity.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { AlthingError } from "#crypto/error.ts";
import { type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import type { Partition } from "../budget/records.ts";
import { addNoiseOnGrid, encodeToRing } from "../bulkEncoding.ts";
import type { EncodingPlan } from "../fixedPoint.ts";
import { MAX_SIGMA } from "../integerNoise.ts";
import { currentRecorder, type Mechanism, runMechanismInto } from "../mechanisms/recording.ts";
import type { SplitShare } from "../noiseShares.ts";
import { fillDiscreteLaplace } from "../samplers/discreteLaplace.ts";
import { sampleExactGaussian } from "../samplers/exactGaussian.ts";
import { type FillWords, RandomWords } from "../samplers/randomWords.ts";
import { type GaussianSampler, tableGaussian } from "../samplers/tableGaussian.ts";
import { inDoubles, type Values, type Vector, valuesOf, whole } from "../values.ts";
import { misuse, type Origin, takeSum } from "./custody.ts";
import type { Draw, GaussianMechanism } from "./draws.ts";
import type { BoundedSum } from "./opaque.ts";

type Grid = Pick<EncodingPlan, "scale" | "coordinateBound">;

/** Discrete Laplace noise on a sum in which one unit moves `touched` coordinates, each by at most `sensitivity`. */
export interface LaplaceMechanism {
	readonly name: string;
	readonly reads: readonly Partition[];
	readonly scale: number;
	readonly sensitivity: number;
	readonly touched: number;
}

/** What is left to choose about the noise on a bounded sum. */
type SumNoise = Pick<GaussianMechanism, "name" | "sigma" | "isShare" | "isUnmasked">;

const EXACT: Draw = { kind: "exact" };

/** The noise of one release. */
export class Noise {
	readonly #words: FillWords | undefined;
	readonly #draws = new Map<object, Draw>();
	readonly #omitsRecords: boolean;
	#derived: GaussianMechanism | undefined;

	/**
	 * @param words defaults to the system's generator; tests pass a seeded source
	 * @param omitsRecords replaces each sum with zeros before its Gaussian noise. Such a draw reads no partition and costs
	 *   nothing, but it still supplies the noise share that the other participants count on.
	 */
	constructor(
		words?: FillWords,
		{ omitsRecords = false }: { readonly omitsRecords?: boolean | undefined } = {},
	) {
		this.#words = words;
		this.#omitsRecords = omitsRecords;
	}

	get draws(): Draw[] {
		return [...this.#draws.values()];
	}

	/** Returns a sum of integers with noise. @throws AlthingError `privacy.misuse`, `privacy.bad_sigma` */
	addTo(sum: BoundedSum, noise: SumNoise): Float64Array {
		const { totals, storage, bound, isWhole, origin } = takeSum(sum);
		if (!isWhole) throw misuse("a sum was not rounded before its noise");

		const values = inDoubles(storage ?? whole(totals));
		this.add(values, this.#derive(noise, origin, bound));
		return values;
	}

	/**
	 * Rounds a sum to a grid and adds noise, into `target` and mod 2^modulusBits.
	 * @returns the mechanism, for {@link topUp}
	 * @throws AlthingError as {@link addTo} and {@link encodeToRing}
	 */
	encodeSum(
		sum: BoundedSum,
		encoding: Grid & Pick<EncodingPlan, "modulusBits">,
		noise: SumNoise,
		target: Uint32Array,
	): GaussianMechanism {
		const { totals, bound, origin } = takeSum(sum);
		const mechanism = this.#derive(noise, origin, sensitivityOnGrid(bound, totals.length, encoding));
		this.encode(totals, encoding, mechanism, target);
		return mechanism;
	}

	/** Adds noise to integers in place. @throws AlthingError `privacy.bad_sigma` */
	add(values: Int32Array | Float64Array, mechanism: GaussianMechanism): void {
		if (this.#omitsRecords) values.fill(0);
		const sampler = this.#samplerFor(mechanism, values.length);
		const draw = () => {
			const samples = new Int32Array(values.length);
			sampler.fill(samples, this.#words);
			for (let i = 0; i < values.length; i++) values[i]! += samples[i]!;
			samples.fill(0);
		};
		runMechanismInto(values, declared(mechanism), () => values, draw);
	}

	/**
	 * Encodes a real vector into `target` and adds noise, mod 2^modulusBits.
	 * @param mechanism "none" makes the release an exact one
	 * @throws AlthingError as {@link encodeToRing}
	 */
	encode(
		given: Vector | Values,
		encoding: Grid & Pick<EncodingPlan, "modulusBits">,
		mechanism: GaussianMechanism | "none",
		target: Uint32Array,
	): void {
		if (mechanism === "none") {
			this.noteExact();
			encodeToRing(given, encoding, mechanism, target);
			return;
		}

		const sampler = this.#samplerFor(mechanism, given.length);
		const sum = this.#omitsRecords ? new Float64Array(given.length) : given;
		// Lazy values can be read only once, but a recorder needs a second pass.
		const values = "read" in sum && currentRecorder() !== undefined ? valuesOf(whole(sum)) : sum;
		runMechanismInto(
			target,
			{ ...declared(mechanism), modulusBits: encoding.modulusBits },
			() => integersOf(values, encoding),
			() => encodeToRing(values, encoding, sampler, target, this.#words),
		);
	}

	/**
	 * Returns a copy of a vector with the second part of a split share, mod 2^modulusBits.
	 * @param mechanism of the one {@link encode} that wrote the leading coordinates of `fast`
	 * @throws AlthingError `privacy.misuse`
	 */
	topUp(
		fast: Uint32Array,
		modulusBits: number,
		mechanism: GaussianMechanism,
		{ set, sigmaTopUp: sigma }: SplitShare,
	): Uint32Array {
		const first = this.#draws.get(mechanism);
		if (first?.kind !== "gaussian" || first.runs !== 1 || first.topUp !== undefined)
			throw new AlthingError("privacy.misuse", "Only a noise share that was drawn once can be topped up.");
		const sampler = samplerOf(sigma);
		const samplerDistance = Math.max(first.samplerDistance, sampler.totalVariationDistance);
		this.#draws.set(mechanism, { ...first, samplerDistance, topUp: { sigma, set } });

		const full = new Uint32Array(fast.length);
		const samples = new Int32Array(full.buffer, 0, first.samples);
		const second = declared({ ...mechanism, name: `${mechanism.name} top-up`, sigma, sampleId: undefined });
		runMechanismInto(
			samples,
			second,
			() => new Int32Array(samples.length),
			() => sampler.fill(samples, this.#words),
		);
		addModulo(full, fast, (2 ** modulusBits - 1) | 0);
		return full;
	}

	/** Rounds a sum to a grid, adds all of its noise and scales back. @throws AlthingError as {@link encodeSum} */
	addToOnGrid(sum: BoundedSum, grid: Grid, { name, sigma }: Pick<SumNoise, "name" | "sigma">): Float64Array {
		const { totals, storage, bound, origin } = takeSum(sum);
		const mechanism = this.#derive({ name, sigma }, origin, sensitivityOnGrid(bound, totals.length, grid));
		const values = inDoubles(storage ?? whole(totals));
		this.addOnGrid(values, grid, mechanism);
		return values;
	}

	/** Rounds a real vector to the grid, adds noise and scales back, in place. @throws AlthingError `privacy.not_finite` */
	addOnGrid(values: Float64Array, grid: Grid, mechanism: GaussianMechanism): void {
		if (this.#omitsRecords) values.fill(0);
		const sampler = this.#samplerFor(mechanism, values.length);
		runMechanismInto(
			values,
			declared(mechanism),
			() => integersOf(values, grid),
			() => addNoiseOnGrid(values, grid, sampler, this.#words),
		);
	}

	/** Like {@link add}, with the slower sampler whose distribution is exact. */
	addExactly(values: Float64Array, mechanism: GaussianMechanism, words = new RandomWords(this.#words)): void {
		this.#count(mechanism, values.length, 0);
		const draw = () => {
			for (let i = 0; i < values.length; i++) values[i]! += sampleExactGaussian(mechanism.sigma, words);
		};
		runMechanismInto(values, declared(mechanism), () => values, draw);
	}

	/** Adds exactly sampled noise to integers in place. */
	addLaplace(values: Float64Array, mechanism: LaplaceMechanism, words = new RandomWords(this.#words)): void {
		const { name, reads, scale, sensitivity, touched } = mechanism;
		this.note(reads, laplaceEvent(mechanism));
		const draw = () => {
			const samples = new Float64Array(values.length);
			fillDiscreteLaplace(samples, scale, words);
			for (let i = 0; i < values.length; i++) values[i]! += samples[i]!;
		};
		const recorded = { name, sensitivity: sensitivity * touched, norm: "l1", parameter: scale } as const;
		runMechanismInto(values, recorded, () => values, draw);
	}

	/** Marks the release as one that no job with differential privacy may make. */
	noteExact(): void {
		this.#draws.set(EXACT, EXACT);
	}

	/** Records one run of a mechanism of ../mechanisms, which states its own event. */
	note(reads: readonly Partition[], event: PrivacyEvent): void {
		const draw = { kind: "event", reads, event } as const;
		this.#draws.set(draw, draw);
	}

	/** Returns the last mechanism again if it is equal, so that local steps share a draw. */
	#derive(
		{ name, sigma, isShare = false, isUnmasked = false }: SumNoise,
		origin: Origin,
		sensitivity: number,
	): GaussianMechanism {
		const { reads, samplingRate, sampleId, tail = 0 } = origin;
		const mechanism = { name, sigma, isShare, isUnmasked, sensitivity, reads, samplingRate, sampleId, tail };
		const last = this.#derived;
		const keys = Object.keys(mechanism) as (keyof typeof mechanism)[];
		this.#derived = last && keys.every((key) => last[key] === mechanism[key]) ? last : mechanism;
		return this.#derived;
	}

	/** Every caller must have replaced its sum with zeros if the records are omitted. */
	#samplerFor(mechanism: GaussianMechanism, samples: number): GaussianSampler {
		const sampler = samplerOf(mechanism.sigma);
		this.#count(mechanism, samples, sampler.totalVariationDistance, this.#omitsRecords);
		return sampler;
	}

	/** Runs of the same mechanism object share a draw, because a round can have 100,000 local steps. */
	#count(mechanism: GaussianMechanism, samples: number, samplerDistance: number, isOfZeros = false): void {
		const known = this.#draws.get(mechanism);
		const before = known?.kind === "gaussian" ? known : { runs: 0, samples: 0 };
		const totals = { runs: before.runs + 1, samples: before.samples + samples };
		const drawn = isOfZeros ? { ...mechanism, reads: [] } : mechanism;
		this.#draws.set(mechanism, { kind: "gaussian", mechanism: drawn, ...totals, samplerDistance });
	}
}

/** Rounding moves each coordinate of either neighbor by at most 1/2, and clamping increases no distance. */
function sensitivityOnGrid(bound: number, length: number, { scale }: Grid): number {
	return Math.abs(scale) * bound + Math.sqrt(length);
}

function addModulo(total: Uint32Array, terms: Uint32Array, mask: number): void {
	for (let i = 0; i < total.length; i++) total[i] = (total[i]! + terms[i]!) & mask;
}

export function laplaceEvent({ scale, sensitivity, touched }: LaplaceMechanism): PrivacyEvent {
	const single = { kind: "discreteLaplace", scale, sensitivity } as const;
	return touched === 1 ? single : selfComposed(single, touched);
}

/** Returns samples for a protocol that adds them to a sum that no party holds. */
export function sampleGaussian(sigma: number, length: number): Float64Array {
	if (sigma > MAX_SIGMA) return sampleGaussianExactly(sigma, length);
	const samples = new Int32Array(length);
	samplerOf(sigma).fill(samples);
	return Float64Array.from(samples);
}

/** Like {@link sampleGaussian}, from the exact distribution. */
export function sampleGaussianExactly(sigma: number, length: number): Float64Array {
	const words = new RandomWords();
	return Float64Array.from({ length }, () => sampleExactGaussian(sigma, words));
}

/** Returns the total variation distance of one sample of {@link Noise.add} from the exact distribution. */
export function samplerDistanceAt(sigma: number): number {
	return samplerOf(sigma).totalVariationDistance;
}

/** Enough for the noise levels of several jobs. */
const KEPT_SAMPLERS = 32;
const samplers = new BoundedMap<number, GaussianSampler>(KEPT_SAMPLERS);

/** Building a table takes milliseconds, so the latest ones are kept. */
function samplerOf(sigma: number): GaussianSampler {
	const sampler = samplers.get(sigma) ?? tableGaussian(sigma);
	samplers.delete(sigma);
	samplers.set(sigma, sampler);
	return sampler;
}

function declared(drawn: GaussianMechanism): Mechanism {
	const {
		name,
		sigma,
		sensitivity,
		isShare,
		participations,
		pool,
		sampleId,
		reads,
		samplingRate = 1,
	} = drawn;
	const sample = sampleId === undefined ? undefined : { reads, samplingRate };
	const mechanism = { name, norm: "l2", parameter: sigma, sensitivity, isShare, pool, sample } as const;
	if (participations === undefined) return mechanism;
	return { ...mechanism, pool: "job", sensitivity: sensitivity * Math.sqrt(participations) };
}

function integersOf(values: Vector | Values, { scale, coordinateBound }: Grid): Int32Array {
	const residues = new Uint32Array(values.length);
	encodeToRing(values, { scale, coordinateBound, modulusBits: 32 }, "none", residues);
	return new Int32Array(residues.buffer);
}
