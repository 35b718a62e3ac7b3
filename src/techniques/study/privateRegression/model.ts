/** What the private Newton method needs from a model. A row x has the coordinates z = basis × x. */
import type { Frame } from "../formula/types.ts";
import type { Meter, Noised } from "./meter.ts";
import type { UnitWriter } from "./units.ts";

/** A value for a unit's score vector, and one for its information matrix. */
export interface Sizes {
	readonly score: number;
	readonly information: number;
}

/** A model in fixed coordinates, on one participant's rows. */
export interface Derivatives {
	/** Writes the two {@link Sizes} that the unit's rows would have without bounds, the score's in units of `reach`. */
	sizes(beta: Float64Array): UnitWriter;
	/** Writes the unit's weighted score, whose L2 norm is at most `bounds.score`. */
	score(beta: Float64Array, bounds: Sizes): UnitWriter;
	/**
	 * Writes the packed upper triangle of its information, whose Frobenius norm is at most `bounds.information`.
	 * @param isVariance squares the weights, which are at most 1. This gives the score's variance under the model.
	 */
	information(beta: Float64Array, bounds: Sizes, isVariance: boolean): UnitWriter;
	/** Writes the change of its score under the tilt of a life table. It is present if the model has a `tiltShare`. */
	tilt?(beta: Float64Array, bounds: Sizes): UnitWriter;
}

export interface Model {
	/** The scale of the largest residual. */
	readonly reach: number;
	/** The relative size of the noise in its life table, if it has one. */
	readonly tiltShare?: number;
	/** Returns the model with its cut adapted to an estimate. Absent if it cuts no residuals. */
	adapted?(meter: Meter, beta: Float64Array, units: number): Noised<Model>;
	derivatives(frame: Frame, basis: Float64Array): Derivatives;
}

/** A model with its starting values. */
export interface Start {
	readonly model: Model;
	readonly beta: Float64Array;
	readonly basis: Float64Array;
	/** A guess of what {@link Derivatives.sizes} writes for a typical row. */
	readonly sizes: Sizes;
	/** About the ratio of a residual's variance to the square of its bound. */
	readonly signal: number;
	/** The events per row, at most 1, or the share of the rarer outcome. A gaussian model does not use it. */
	readonly eventShare: number;
	/** Whether the model gives the scale of the score's variance, and not only its shape. */
	readonly hasUnitDispersion: boolean;
	/** The least bound of a unit's information, as a multiple of the typical size. */
	readonly informationSlack: number;
	/**
	 * If present, that bound follows the events instead of the typical size, which understates a small group of high risk.
	 * It is then events × mu, divided by this many times parameters^1.5.
	 */
	readonly informationCost?: number;
	/** The limit of a step, as the root mean square of the change in the linear predictor. */
	readonly maxStep: number;
}

/** Returns the dot product of `beta`, from index `skip` on, with a row of the frame. */
export function predictor({ x }: Frame, row: number, beta: Float64Array, skip: number): number {
	let sum = 0;
	for (let j = skip, at = row * (beta.length - skip); j < beta.length; j++) sum += x[at++]! * beta[j]!;
	return sum;
}

/** Returns basis × (0, …, 0, x) for each row x of the frame, with `skip` zeros. The shape is [rows, size]. */
export function coordinatesOf(frame: Frame, basis: Float64Array, size: number, skip: number): Float64Array {
	const coordinates = new Float64Array(frame.rows * size);
	for (let i = 0; i < size; i++) {
		const axis = basis.subarray(i * size, (i + 1) * size);
		for (let row = 0; row < frame.rows; row++)
			coordinates[row * size + i] = predictor(frame, row, axis, skip);
	}
	return coordinates;
}
