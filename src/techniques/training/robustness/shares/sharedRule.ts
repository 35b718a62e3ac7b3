/**
 * The interface of robust rules under MPC. Participants secret-share their vectors, and only the aggregate is
 * opened. A round runs one or more computations in sequence, and later inputs may depend on earlier outputs.
 */
import type { Circuit } from "#src/techniques/mpc/circuit.ts";

/** The parameters that determine a round's circuits. */
export interface SharedShape {
	/** The number of participants that share a vector. */
	readonly sites: number;
	/** The number of participants that compute; they come first. */
	readonly parties: number;
	/** f, the number of vectors that may be Byzantine. */
	readonly attackers: number;
	/** The number of coordinates in a vector. */
	readonly length: number;
	/** The number of metrics that are summed with the aggregate. */
	readonly figures: number;
}

/** A computation's outputs, by name. */
export type Opened = Readonly<Record<string, readonly bigint[]>>;
/** A participant's integer inputs, by name. */
export type LocalVectors = Readonly<Record<string, Float64Array>>;

/**
 * A robust aggregation rule under MPC. Its functions are pure, so every party derives the same circuits and
 * the same aggregate.
 */
export interface SharedRule {
	/** Returns a round's circuits in order. */
	circuits(shape: SharedShape): readonly Circuit[];
	/**
	 * Returns a participant's inputs to the round's next computation.
	 * @param vector scaled to [-1, 1]; other values are clamped
	 * @param opened the outputs of the round's earlier computations
	 */
	inputs(shape: SharedShape, vector: Float64Array, opened: readonly Opened[]): LocalVectors;
	/**
	 * Returns the aggregate, in the same unit.
	 * @param opened the outputs of all computations in the round
	 */
	aggregate(shape: SharedShape, opened: readonly Opened[]): Float64Array;
}
