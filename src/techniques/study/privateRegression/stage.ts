/** The sums of one stage of a private fit, in which the coordinates and the bounds are fixed. */
import { exp, log } from "#src/statistics/elementary.ts";
import {
	addOuterProduct,
	dot,
	packedLength,
	packUpper,
	sizeOf,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { Frame } from "../formula/types.ts";
import { clamp, type Measured, type Meter, type Noised } from "./meter.ts";
import type { Derivatives, Model, Sizes } from "./model.ts";
import { overUnits, type Sample } from "./units.ts";

/** A unit's size counts as at most e^MAX_LOG_RATIO times larger or smaller than the previous typical size. */
const MAX_LOG_RATIO = 2;

/** A symmetric matrix with noise: `noise` on the diagonal, and `noise` / √2 elsewhere. */
export interface NoisyMatrix {
	readonly matrix: Float64Array;
	readonly noise: number;
}

export interface Scatter extends NoisyMatrix {
	/** The trace, measured separately with the same noise as one diagonal entry. */
	readonly trace: number;
}

export class Stage {
	readonly basis: Float64Array;
	readonly #meter: Meter;
	readonly #sample: Sample;
	readonly #model: Model;
	readonly #derivatives = new WeakMap<Frame, Derivatives>();
	/** Multiplying a packed upper triangle by these makes its L2 norm the matrix's Frobenius norm. */
	readonly #scales: Float64Array;

	constructor(meter: Meter, sample: Sample, model: Model, basis: Float64Array) {
		this.basis = basis;
		this.#meter = meter;
		this.#sample = sample;
		this.#model = model;
		this.#scales = packUpper(basis.map((_, at) => (at % (sizeOf(basis) + 1) === 0 ? 1 : Math.SQRT2)));
	}

	/** Returns the geometric means of the units' sizes. */
	*typicalSizes(beta: Float64Array, previous: Sizes, units: number): Noised<Sizes> {
		const limited = (logRatio: number) => clamp(logRatio, -MAX_LOG_RATIO, MAX_LOG_RATIO);
		const local = overUnits(this.#sample, (frame) => {
			const write = this.#on(frame).sizes(beta);
			return (from, to, vector) => {
				write(from, to, vector);
				vector[0] = limited(log(vector[0]! / previous.score));
				vector[1] = limited(log(vector[1]! / previous.information));
			};
		});
		const { total } = yield* this.#meter.measure("sizes", {
			length: 2,
			bound: MAX_LOG_RATIO * Math.SQRT2,
			local,
		});
		const [score, information] = total.map((sum) => exp(limited(sum / units)));
		return { score: previous.score * score!, information: previous.information * information! };
	}

	score(beta: Float64Array, bounds: Sizes): Noised<Measured> {
		const local = overUnits(this.#sample, (frame) => this.#on(frame).score(beta, bounds));
		return this.#meter.measure("score", { length: beta.length, bound: bounds.score, local });
	}

	/** Returns the information, or the variance of the total score under the model. */
	*matrix(name: "information" | "variance", beta: Float64Array, bounds: Sizes): Noised<NoisyMatrix> {
		const local = overUnits(this.#sample, (frame) => {
			const write = this.#on(frame).information(beta, bounds, name === "variance");
			return (from, to, vector) => {
				write(from, to, vector);
				this.#scale(vector);
			};
		});
		const sum = { length: this.#scales.length, bound: bounds.information, local };
		const { total, noise } = yield* this.#meter.measure(name, sum);
		return { matrix: this.#unpack(total), noise };
	}

	/** Returns the sum of score × scoreᵀ over the units. */
	*scatter(beta: Float64Array, bounds: Sizes): Noised<Scatter> {
		const entries = packedLength(beta.length);
		const local = overUnits(this.#sample, (frame) => {
			const write = this.#on(frame).score(beta, bounds);
			const score = new Float64Array(beta.length);
			return (from, to, vector) => {
				write(from, to, score.fill(0));
				addOuterProduct(vector, score, 1);
				this.#scale(vector);
				vector[entries] = dot(score, score);
			};
		});
		const sum = { length: entries + 1, bound: Math.SQRT2 * bounds.score ** 2, local };
		const { total, noise } = yield* this.#meter.measure("scatter", sum);
		return { matrix: this.#unpack(total), noise, trace: total[entries]! };
	}

	/** Returns the change of the total score under the tilt of a life table. A unit's part is clipped to `bound`. */
	*tilt(beta: Float64Array, bounds: Sizes, bound: number): Noised<Float64Array> {
		const local = overUnits(this.#sample, (frame) => {
			const write = this.#on(frame).tilt!(beta, bounds);
			return (from, to, vector) => {
				write(from, to, vector);
				const factor = Math.min(1, bound / Math.sqrt(dot(vector, vector)));
				for (let i = 0; i < vector.length; i++) vector[i]! *= factor;
			};
		});
		const { total } = yield* this.#meter.measure("tilt", { length: beta.length, bound, local });
		return total;
	}

	#on(frame: Frame): Derivatives {
		return this.#derivatives.getOrInsertComputed(frame, () => this.#model.derivatives(frame, this.basis));
	}

	#scale(packed: Float64Array): void {
		const scales = this.#scales;
		for (let at = 0; at < scales.length; at++) packed[at]! *= scales[at]!;
	}

	#unpack(total: Float64Array): Float64Array {
		return unpackUpper(this.#scales.map((scale, at) => total[at]! / scale));
	}
}
