/**
 * Chooses units that are summed beside a sample and then discarded, so that the work has one size for all samples.
 * Amplification by sampling assumes that a sample's size is secret, and every participant sees how long a round takes.
 */
import { blankRows } from "../../data/blankRecords.ts";
import type { Batch } from "../../learning/batch.ts";
import type { StreamedRound } from "../passes.ts";

/** About one sample in 30,000 is more standard deviations above the mean, and then gets no filler. */
const DEVIATIONS = 4;

type Units = Pick<Batch, "rows" | "personStarts">;

/**
 * Returns the ascending indices of units that bring a Poisson sample to a number of rows that is the same for all
 * samples of these records.
 * @param rowsPerUnit the most rows that are read of each unit
 */
export function chooseFiller(all: Units, sampled: Int32Array, rate: number, rowsPerUnit: number): Int32Array {
	const { personStarts: starts, rows } = all;
	if (starts === undefined) return spreadEvenly(countMissing(sampled.length, rate, rows), rows);

	const sizes = starts.subarray(1).map((end, person) => Math.min(rowsPerUnit, end - starts[person]!));
	let missing = countMissing(
		sampled.reduce((sum, person) => sum + sizes[person]!, 0),
		rate,
		sizes.reduce((sum, size) => sum + size, 0),
		sizes.reduce((sum, size) => sum + size * size, 0),
	);
	const persons: number[] = [];
	// Ending early would make the time depend on the sample again.
	for (let person = 0; person < sizes.length; person++) {
		if (sizes[person]! > missing) continue;
		missing -= sizes[person]!;
		persons.push(person);
	}
	return Int32Array.from(persons);
}

/** A pass keeps no other records, and knows only a bound on the rows that it would read of the other persons. */
export function makeBlankFiller(
	round: StreamedRound,
	sampled: Units,
	rate: number,
	rowsPerUnit: number,
): Batch {
	const { rows: all, width } = round.drawnFrom!;
	const total = Math.min(all, round.trainingRows * rowsPerUnit);
	const rows = countMissing(sampled.rows, rate, total, total * rowsPerUnit);
	if (sampled.personStarts === undefined) return blankRows(width, { rows });

	const missing = countMissing(sampled.personStarts.length - 1, rate, round.trainingRows);
	return blankRows(width, {
		rows,
		persons: Math.min(rows, Math.max(missing, Math.ceil(rows / rowsPerUnit))),
	});
}

/**
 * Returns how far a sample's size is below the fixed one.
 * @param squares the sum of the units' squared sizes
 */
function countMissing(sampled: number, rate: number, total: number, squares = total): number {
	const usualLimit = rate * total + DEVIATIONS * Math.sqrt(rate * (1 - rate) * squares);
	return Math.max(0, Math.min(total, Math.ceil(usualLimit)) - sampled);
}

/** Neighboring rows would be read faster than a sample's. */
function spreadEvenly(count: number, rows: number): Int32Array {
	return Int32Array.from({ length: count }, (_, i) => Math.floor((i * rows) / count));
}
