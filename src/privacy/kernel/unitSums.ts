/**
 * The generic release: a function writes one unit's vector, and the kernel clips, adds and encodes it. Whatever the
 * function returns or throws, one unit moves the integers by at most {@link sensitivityOf}. README.md has the proof.
 */
import { AlthingError } from "#crypto/error.ts";
import { emptyLayers, type Layers, roundedSums } from "../../statistics/exactSummation.ts";
import type { UnitSum } from "./clipper.ts";
import { openDenseClipper, type WriteUnit } from "./denseUnits.ts";
import { type AddRow, openSparseClipper } from "./sparseUnits.ts";

export type { UnitSum, WriteUnit };

/** Gives each unit's vector in full, or as the mean of its rows' sparse vectors. */
export type UnitVectors = WriteUnit | { readonly addRow: AddRow };

/** How a total becomes integers. */
export interface UnitGrid {
	/** The length of a vector at the clipping bound, in integer units. */
	readonly scale: number;
	/** The bound on a participant's coordinates before noise, in integer units. */
	readonly coordinateBound: number;
}

/** The steps per clipping bound in which units are added. Equal units round alike, so more units need finer steps. */
const FINE_SCALE = 2 ** 36;
/** A 32-bit plan allows for the coarser steps of builds without `large-studies`. */
const PLANNED_FINE_SCALE = { 32: 2 ** 22, 64: FINE_SCALE } as const;
/** The sum of this many units is exact in a double. */
const UNITS_PER_DOUBLE = 2 ** 16;
/** Up to this size, floating-point error moves a participant's coordinate by at most 1/4. */
export const MAX_COORDINATE = 2 ** 49;
/** Covers floating-point error in a norm of up to {@link MAX_LENGTH} coordinates, and in rescaling a total. */
const MARGIN = 1 + 2 ** -20;
/** A vector then fits in a WebAssembly memory. */
const MAX_LENGTH = 2 ** 26;
/** Within this range, underflow cannot hide a relevant part of a norm. */
const MIN_BOUND = 1e-100;
const MAX_BOUND = 1e100;

/** Whether the kernel can clip vectors of this length to this bound. */
export function canClip({ length, bound }: UnitSum): boolean {
	return (
		Number.isInteger(length) &&
		length >= 0 &&
		length <= MAX_LENGTH &&
		bound >= MIN_BOUND &&
		bound <= MAX_BOUND
	);
}

/** Bounds the L2 distance between the results of {@link integersOf} with and without one unit. */
export function sensitivityOf(scale: number, length: number, bits: 32 | 64): number {
	const rounding = bits === 64 ? 1.5 : 1;
	return (scale + Math.sqrt(length) * (rounding + scale / (2 * PLANNED_FINE_SCALE[bits]))) * MARGIN;
}

/**
 * Adds the clipped vector of each unit to `sums`, exactly. A unit that throws or is not finite counts as zeros.
 * @param unitStarts each unit's first row, followed by the number of rows
 * @throws AlthingError `privacy.misuse` unless {@link canClip}
 */
export function addUnits(sum: UnitSum, unitStarts: Uint32Array, vectors: UnitVectors, sums: Layers): void {
	if (!canClip(sum))
		throw new AlthingError("privacy.misuse", `A sum's bound must be from ${MIN_BOUND} to ${MAX_BOUND}.`);

	const { add, moveTotals, close } =
		typeof vectors === "function"
			? openDenseClipper(sum, FINE_SCALE, vectors)
			: openSparseClipper(sum, FINE_SCALE, vectors.addRow);
	for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
		add(unitStarts[unit]!, unitStarts[unit + 1]!);
		if ((unit + 1) % UNITS_PER_DOUBLE === 0) moveTotals(sums);
	}
	moveTotals(sums);
	close();
}

/**
 * Returns the sum of the units' clipped vectors. One unit moves it by at most
 * bound × (1 + 2⁻²⁰), apart from the rounding of each coordinate to a double.
 * @throws AlthingError as {@link addUnits}
 */
export function clippedSum(sum: UnitSum, unitStarts: Uint32Array, vectors: UnitVectors): Float64Array {
	const layers = emptyLayers(sum.length);
	addUnits(sum, unitStarts, vectors, layers);
	return convertSteps(layers, sum.bound);
}

/** Converts the sums of {@link addUnits} from fine steps to the units of the vectors. */
export function convertSteps(sums: Layers, bound: number): Float64Array {
	return roundedSums(sums).map((total) => (total / FINE_SCALE) * bound);
}

/** Converts the sum of all of this participant's clipped vectors from fine steps to integer units. */
export function integersOf(totals: Float64Array, { scale, coordinateBound }: UnitGrid): Float64Array {
	const bound = Math.min(coordinateBound, MAX_COORDINATE);
	return totals.map((total) => Math.max(-bound, Math.min(bound, Math.round((total / FINE_SCALE) * scale))));
}
