/**
 * Finds another unit in a widely spread column, whose histograms overlap although the unit differs. On a grid of powers of
 * two, a unit moves the whole histogram and keeps its shape, while another population mostly changes the shape.
 */

import { sumOf } from "../../../src/statistics/sumOf.ts";
import { EDGES, FILLED_BUCKET } from "../../../src/techniques/queries/columnGrids.ts";

/** One cell: this organization's exact count, and the others' noisy one, which may be negative. */
export interface CellPair {
	readonly own: number;
	readonly others: number;
}

const ZERO_CELL = EDGES.magnitudes.indexOf(0);
/** Shifts are in octaves, which are cells. Pounds and kilograms are 1.14 apart. */
const MIN_SHIFT = 0.95;
/** Populations often differ by this much, so a shift must clearly exceed it. */
const ORDINARY_SHIFT = Math.log2(1.5);
const DOUBT = 2.5;
const STEPS_PER_OCTAVE = 20;
/** In a narrower column, a small difference across a cell's edge looks like a whole octave. */
const MIN_DEVIATION = 0.33;
/** The part of the shift that may remain as a difference in shape. */
const MAX_MISFIT = 0.15;
/** The shares of the others' values that may be in another unit. The rest would be in this organization's. */
const MOVED_SHARES = [1, 0.75, 0.5];
/** From this share of the values on, a difference more likely lies at another member. */
const MAJORITY = 0.55;

export interface OtherUnit {
	/** Turns this organization's values into the others'. */
	readonly factor: number;
	readonly holdsMost: boolean;
}

/**
 * @param cells on the grid `magnitudes`
 * @param sigma the standard error of the others' counts
 * @returns undefined unless a factor clearly explains the difference
 */
export function otherUnitOf(cells: readonly CellPair[], sigma: number): OtherUnit | undefined {
	const filled = filledOctaves(cells, sigma);
	const [own, others] = [filled.map((one) => one.own), filled.map((one) => one.others)];
	const [ownCount, otherCount] = [sumOf(own), sumOf(others)];
	if (ownCount === 0 || otherCount <= FILLED_BUCKET * sigma) return undefined;

	const [here, there] = [meanOf(own), meanOf(others)];
	const deviation = Math.sqrt(sumOf(own.map((count, at) => count * (at - here) ** 2)) / ownCount);
	const error = Math.hypot(
		deviation * Math.sqrt(1 / ownCount + 1 / otherCount),
		(sigma * Math.hypot(...others.map((_, at) => at - there))) / otherCount,
	);
	const distance = Math.abs(there - here);
	if (deviation < MIN_DEVIATION || distance < Math.max(MIN_SHIFT, ORDINARY_SHIFT + DOUBT * error))
		return undefined;

	const holdsMost = ownCount > MAJORITY * (ownCount + otherCount);
	// Two units among the others can imitate more shapes than one, so a smaller member needs evidence for them.
	const penalty = holdsMost ? 0 : error / 2;
	const fits = MOVED_SHARES.map((moved) => {
		const shift = (there - here) / moved;
		return { moved, shift, misfit: misfitOf(own, others, shift, moved) + (moved < 1 ? penalty : 0) };
	});
	const { moved, shift, misfit } = fits.reduce((best, fit) => (fit.misfit < best.misfit ? fit : best));
	// If others share this organization's unit and it is the more common one, the rest should convert, and are told so.
	const isCommonUnit = moved < 1 && 2 * moved * otherCount < ownCount + otherCount;
	if (isCommonUnit || misfit > MAX_MISFIT * distance + error) return undefined;
	return { factor: 2 ** shift, holdsMost };
}

/**
 * Returns the cells of this organization's more common sign by rising magnitude, without zero, which no unit moves, and
 * without the empty ends, which hold only noise.
 */
function filledOctaves(cells: readonly CellPair[], sigma: number): readonly CellPair[] {
	const [negative, positive] = [cells.slice(0, ZERO_CELL).reverse(), cells.slice(ZERO_CELL + 1)];
	const ownIn = (some: readonly CellPair[]) => sumOf(some.map(({ own }) => own));
	const side = ownIn(negative) > ownIn(positive) ? negative : positive;

	const fewOwn = ownIn(side) / 200;
	const isFilled = ({ own, others }: CellPair) => own > fewOwn || others > FILLED_BUCKET * sigma;
	return side.slice(Math.max(0, side.findIndex(isFilled) - 1), side.findLastIndex(isFilled) + 2);
}

/** Returns how many octaves a value must still move on average, once a share of `own` has moved by `shift`. */
function misfitOf(own: readonly number[], others: readonly number[], shift: number, moved: number): number {
	const [ownBelow, othersBelow] = [shareBelow(own), shareBelow(others)];
	const margin = Math.abs(shift);

	let area = 0;
	for (let place = -margin; place < own.length + margin; place += 1 / STEPS_PER_OCTAVE)
		area += Math.abs(moved * ownBelow(place - shift) + (1 - moved) * ownBelow(place) - othersBelow(place));
	return area / STEPS_PER_OCTAVE;
}

/** Builds a histogram's distribution function, with each cell's values spread evenly. */
function shareBelow(counts: readonly number[]): (place: number) => number {
	const total = sumOf(counts);
	return (place) => sumOf(counts.map((count, at) => count * Math.min(1, Math.max(0, place - at)))) / total;
}

function meanOf(counts: readonly number[]): number {
	return sumOf(counts.map((count, at) => count * at)) / sumOf(counts);
}
