/**
 * Private quantiles by the exponential mechanism over a public grid (Smith 2011). All cells between two
 * adjacent record values have the same score. The mechanism therefore selects a run of cells, weighted by its
 * length, and then a uniform cell in that run.
 *
 * A cell's score is minus the distance from p n to its rank interval [records below, records not above], in
 * units of 1/10000 rank. Unlike a score on the gaps between records, this can select a value that many
 * records share. Adding a record moves p n by p and each rank by 0 or 1. The sensitivity is thus max(p,
 * 1 - p), and the scores are not monotone. The mechanism has epsilon-bounded range under add/remove
 * adjacency.
 *
 * The running time depends on the number of records and distinct values, so run it off the request path.
 */
import { AlthingError } from "#crypto/error.ts";
import type { PrivacyEvent } from "../accounting/events.ts";
import { RandomWords } from "../samplers/randomWords.ts";
import { exponentialMechanism } from "./exponential.ts";
import { runMechanism } from "./recording.ts";

export interface QuantileRequest {
	readonly epsilon: number;
	/** The quantile p in (0, 1), rounded to a multiple of 1/10000. */
	readonly fraction: number;
	/** Public bounds, to which values are clamped. */
	readonly bounds: readonly [least: number, largest: number];
	/** The number of grid cells between the bounds; 2^20 by default. */
	readonly gridCells?: number;
	/** The maximum number of values in which neighbors differ; 1 by default. It multiplies the sensitivity. */
	readonly valuesPerUnit?: number;
}

export interface PrivateQuantile {
	/** The cost of one selection. Charge it before selecting. */
	readonly event: PrivacyEvent;
	/** A 95% bound on the rank error of the released value, in records. */
	readonly rankError95: number;
	/** Returns the center of the selected grid cell. */
	select(values: Float64Array): number;
}

/** The number of score units per rank. */
const RANK_STEPS = 10_000;

/** @throws AlthingError `privacy.bad_epsilon`, `privacy.bad_bounds`, `privacy.bad_fraction` */
export function privateQuantile(
	{ epsilon, fraction, bounds: [least, largest], gridCells = 2 ** 20, valuesPerUnit = 1 }: QuantileRequest,
	words: RandomWords = new RandomWords(),
): PrivateQuantile {
	const width = largest - least;
	if (!(width > 0 && width < Number.POSITIVE_INFINITY)) {
		throw new AlthingError(
			"privacy.bad_bounds",
			`The bounds must be finite and increasing, not [${least}, ${largest}].`,
		);
	}
	if (!(fraction > 0 && fraction < 1)) {
		throw new AlthingError(
			"privacy.bad_fraction",
			`The fraction must be strictly between 0 and 1, not ${fraction}.`,
		);
	}
	const steps = Math.max(1, Math.min(RANK_STEPS - 1, Math.round(fraction * RANK_STEPS)));
	const sensitivity = valuesPerUnit * Math.max(steps, RANK_STEPS - steps);
	const mechanism = exponentialMechanism({ epsilon, sensitivity, monotone: false }, words);
	return {
		event: mechanism.event,
		// McSherry, Talwar 2007, Thm. 6: P[score < best - t] <= cells exp(-eta t), eta = epsilon / (2 sensitivity).
		rankError95: ((2 * sensitivity) / RANK_STEPS / epsilon) * Math.log(gridCells / 0.05),
		select: (values) => {
			const cells = Float64Array.from(values, (value) => cellOf((value - least) / width, gridCells)).sort();
			const runs = runsOf(cells, steps, gridCells);
			// The runs depend on the records; the mechanism chooses among the cells, which are public.
			const cell = runMechanism(
				{ name: "quantile", sensitivity, norm: "max", parameter: epsilon },
				() => scoresOfCells(runs, gridCells),
				() => {
					const run = mechanism.select(runs.scores, runs.lengths);
					return runs.starts[run]! + words.belowNumber(runs.lengths[run]!);
				},
			);
			return least + (width * (cell + 0.5)) / gridCells;
		},
	};
}

function scoresOfCells(
	{ starts, lengths, scores }: ReturnType<typeof runsOf>,
	gridCells: number,
): Float64Array {
	const all = new Float64Array(gridCells);
	for (const [run, start] of starts.entries()) all.fill(scores[run]!, start, start + lengths[run]!);
	return all;
}

function cellOf(share: number, gridCells: number): number {
	// NaN, which the data readers never produce, maps to the lowest cell.
	return share > 0 ? Math.min(gridCells - 1, Math.floor(share * gridCells)) : 0;
}

/** Splits the grid into runs of cells with the same ranks, given the records' sorted cells. */
function runsOf(cells: Float64Array, fractionSteps: number, gridCells: number) {
	const wanted = fractionSteps * cells.length;
	const starts: number[] = [];
	const lengths: number[] = [];
	const scores: number[] = [];
	const push = (start: number, end: number, below: number, notAbove: number): void => {
		if (end <= start) return;
		starts.push(start);
		lengths.push(end - start);
		scores.push(-Math.max(0, below * RANK_STEPS - wanted, wanted - notAbove * RANK_STEPS));
	};
	let next = 0;
	let start = 0;
	while (next < cells.length) {
		const cell = cells[next]!;
		const first = next;
		while (next < cells.length && cells[next] === cell) next++;
		push(start, cell, first, first);
		push(cell, cell + 1, first, next);
		start = cell + 1;
	}
	push(start, gridCells, cells.length, cells.length);
	return { starts, lengths: Float64Array.from(lengths), scores };
}
