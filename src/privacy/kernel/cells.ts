/**
 * What a technique gives the kernel for a sparse sum: the cells, the caps on one unit, and a function of one unit's rows.
 * The kernel enforces the caps, so caps that are too low spoil an answer but not its privacy.
 */

/** F, the steps that one row can add to a cell. */
export const VALUE_STEPS = 2 ** 22;

/** A leaky running sum is s_j = count_j + RHO s_(j-1). */
export const RHO = 0.92;
/** The factor of every running sum but the last. It gives the image of each cell a norm of 1. */
export const GAIN = Math.sqrt(1 - RHO * RHO);

interface Grained {
	/** A power of two. Terms are rounded toward 0 to multiples of this many steps, so 2^31 rows per grain add up exactly. */
	readonly grain: number;
}

/** Caps the rows that a unit counts for in each section. A part of a row counts as a whole one. */
export interface RowLayout extends Grained {
	readonly kind: "rows";
	/** They follow each other in the vector. */
	readonly sections: readonly { readonly length: number }[];
	/** The norms of a unit's rows over the cells of one section. */
	readonly l1: number;
	readonly l2Squared: number;
	readonly lInfinity: number;
}

/** Caps the length of a unit's whole vector, as it is released. A unit adds at most one row to a cell. */
export interface NormLayout extends Grained {
	readonly kind: "norm";
	readonly sections: readonly WeightedSection[];
	/** In rows. */
	readonly squaredNorm: number;
	/** The number of cells that a unit adds to. */
	readonly cells: number;
}

export interface WeightedSection {
	readonly length: number;
	/** Multiplies its totals before noise is added. It is above 0 and at most 1, the default. */
	readonly weight?: number;
	/** Noise is added to its leaky running sums. For the caps, the section then counts as one cell. */
	readonly isRunning?: boolean;
}

export type CellLayout = RowLayout | NormLayout;

/** Adds to one total. A term is left out if its cell does not exist, or if it would take the unit past a cap. */
export type AddToCell = (cell: number, steps: number) => void;

/** @typeParam Field names the arrays that a unit's rows are in */
export interface CellRule<Field extends string> {
	readonly layout: CellLayout;
	/** A few public codes that reach the rule's branches, such as bin edges. The kernel puts them in its made-up rows. */
	readonly landmarks?: Readonly<Partial<Record<Field, readonly number[]>>> | undefined;
	/**
	 * Returns the function that adds one unit. It must keep no state between units. If it throws, the unit's earlier
	 * terms stay.
	 * @param unit row-major arrays, which hold the rows of the present unit and then zeros
	 */
	open(unit: Readonly<Record<Field, Float64Array>>, add: AddToCell): (rows: number) => void;
}

export function countCells({ sections }: Pick<CellLayout, "sections">): number {
	return sections.reduce((cells, { length }) => cells + length, 0);
}
