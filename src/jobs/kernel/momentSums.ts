/** Sums the first and second moments of the rows' clipped vectors. The products' norm is at most the squared norm of u. */

import { personCount } from "../../data/persons/drawRows.ts";
import { makeSum, misuse, type OpenSample } from "../../privacy/kernel/custody.ts";
import type { BoundedSum } from "../../privacy/kernel/opaque.ts";
import { valuesOf } from "../../privacy/values.ts";
import { maxSampleSize } from "./recordReach.ts";
import { openRows, type RowFunction, sumRows } from "./rowSums.ts";
import type { SampledUnits } from "./samples.ts";
import type { MomentStatistic, WriteRow } from "./statistic.ts";

/** Covers the rounding of one row's norm and products. */
const ROW_ERROR = 2 ** -20;

/** @throws AlthingError `privacy.misuse` */
export function sumMoments(
	sample: OpenSample<SampledUnits>,
	asked: MomentStatistic & Omit<RowFunction, "length">,
): BoundedSum {
	const { write, width, canaries } = asked;
	const shape = structuredClone({ blockSizes: asked.blockSizes, weights: asked.weights });
	if (!shape.blockSizes.every((size) => Number.isInteger(size) && size > 0))
		throw misuse("a block of moments has no whole size");

	const u = new Float64Array(shape.blockSizes.reduce((sum, size) => sum + size, 0));
	const length = shape.blockSizes.reduce((sum, size) => sum + (size * (size + 1)) / 2, 1 + u.length);
	if (canaries !== undefined) {
		// A canary replaces a whole vector.
		const expand: WriteRow = (row, into) => {
			write(row, u.fill(0));
			addMoments(u, shape, 1, into);
		};
		return sumRows(sample, { width, length, write: expand, canaries });
	}

	const { batch, expectedBatch, rowsPerPerson = 1 } = sample.units;
	const totals = new Float64Array(length);
	const writeAt = openRows(batch, { width, length: u.length, write });
	for (let unit = 0; unit < personCount(batch); unit++) {
		const [start, end] = [batch.personStarts?.[unit] ?? unit, batch.personStarts?.[unit + 1] ?? unit + 1];
		for (let row = start; row < end; row++) {
			writeAt(row, u.fill(0));
			addMoments(u, shape, 1 / (end - start), totals);
		}
	}

	// With and without a unit, each row rounds a total of at most this many units.
	const units = maxSampleSize(expectedBatch);
	const error = ROW_ERROR + 2 * rowsPerPerson * units * units * Number.EPSILON;
	return makeSum({
		totals: valuesOf(totals),
		bound: Math.hypot(...shape.weights) * (1 + error),
		origin: sample.origin,
	});
}

/** Clips `u` in place, and adds `share` of its moments. It counts as zeros if it is not finite. */
function addMoments(
	u: Float64Array,
	{ blockSizes, weights: [count, mean, product] }: Pick<MomentStatistic, "blockSizes" | "weights">,
	share: number,
	into: Float64Array,
): void {
	let squares = 0;
	for (let i = 0; i < u.length; i++) squares += u[i]! * u[i]!;
	const divisor = Math.max(1, Math.sqrt(squares));
	for (let i = 0; i < u.length; i++) u[i] = Number.isFinite(divisor) ? u[i]! / divisor : 0;

	into[0]! += share * count;
	let at = 1 + u.length;
	let end = 0;
	for (const size of blockSizes) {
		end += size;
		for (let i = end - size; i < end; i++) {
			into[1 + i]! += share * mean * u[i]!;
			const factor = share * product * u[i]!;
			into[at++]! += factor * u[i]!;
			const offDiagonal = Math.SQRT2 * factor;
			for (let j = i + 1; j < end; j++) into[at++]! += offDiagonal * u[j]!;
		}
	}
}
