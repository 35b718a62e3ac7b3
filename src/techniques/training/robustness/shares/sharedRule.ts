/**
 * Robust rules over vectors that nobody sees: participants share theirs, compute on shares, and open the aggregate alone.
 * A round takes one computation or several, one after another; what a site shares in a later one may depend on what the
 * earlier ones opened.
 */
import type { Circuit } from "../../../mpc/circuit.ts";

/** What the circuits of a round follow from. */
export interface SharedShape {
	/** Those that share a vector. */
	readonly sites: number;
	/** Of them, the first, that compute. */
	readonly parties: number;
	/** f: how many vectors may be wrong. */
	readonly attackers: number;
	/** Coordinates of a vector. */
	readonly length: number;
	/** Numbers of each site whose sum is opened beside the aggregate. */
	readonly figures: number;
}

/** What a computation opened, by name. */
export type Opened = Readonly<Record<string, readonly bigint[]>>;
/** What a site shares, by name: whole numbers. */
export type LocalVectors = Readonly<Record<string, Float64Array>>;

/** Plain functions of their arguments: every party works out the same circuits and the same aggregate. */
export interface SharedRule {
	/** Of a round, in their order. */
	circuits(shape: SharedShape): readonly Circuit[];
	/**
	 * What a site shares in the next computation of a round.
	 * @param vector its numbers over the largest that there may be, so from -1 to 1; others are cut
	 * @param opened by the earlier ones of the round
	 */
	inputs(shape: SharedShape, vector: Float64Array, opened: readonly Opened[]): LocalVectors;
	/** The aggregate, in the same unit. @param opened by all of the round */
	aggregate(shape: SharedShape, opened: readonly Opened[]): Float64Array;
}
