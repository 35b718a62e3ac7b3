/**
 * Splits each row's follow-up into periods, in each of which some terms have a coefficient of their own. The periods are
 * strata, which gives the risk sets of R's `survSplit` without start times.
 */
import { refuseJob } from "../contract/addedKeys.ts";
import type { RowWeights } from "../contract/analysis.ts";
import type { CoxFit } from "../contract/fits.ts";
import type { TermTest } from "../contract/modelTerms.ts";
import type { StudyTable } from "../contract/table.ts";
import { refuseUnknown } from "../formula/columns.ts";
import { MAX_STRATA } from "../formula/model.ts";
import { MAX_PARAMETERS } from "../formula/terms.ts";
import type { Design, DesignTerm, Frame } from "../formula/types.ts";
import { unitsByPart } from "../regression/smallCounts.ts";
import { contrastTest, type Estimates, jointTests } from "../terms/jointTests.ts";
import { isBeyond } from "./timeGrid.ts";

export interface Split {
	/** The ends of all periods but the last. A period includes its end. */
	readonly times: readonly number[];
	/** The labels of the terms that change. */
	readonly terms: readonly string[];
}

/** One column of the split design. Without a period, it is the formula's column in all of them. */
interface Column {
	readonly source: number;
	readonly period?: number;
}

/**
 * @param stated the labels in `splitTerms`. By default, all terms change.
 * @throws AlthingError `job.invalid`
 */
export function readSplit(design: Design, times: readonly number[], stated?: readonly string[]): Split {
	const labels = [...new Set(design.terms.map(({ label }) => label))];
	const compact = (text: string) => text.replace(/\s/g, "");
	const named = stated?.map((text) => {
		const label = labels.find((one) => compact(one) === compact(text));
		if (label !== undefined) return label;
		throw refuseUnknown(`\`splitTerms\` lists "${text}", which is not a term of the formula.`, text, labels);
	});
	const split = { times, terms: labels.filter((label) => named?.includes(label) ?? true) };

	if (listColumns(design, split).length > MAX_PARAMETERS)
		throw refuseJob(
			`The periods give the model more than ${MAX_PARAMETERS} coefficients. List fewer terms in \`splitTerms\`, or fewer times in \`splitAt\`.`,
		);
	if (design.strata.length * (times.length + 1) > MAX_STRATA)
		throw refuseJob(
			`Splitting each stratum by period gives more than ${MAX_STRATA} strata. Stratify by fewer columns, or list fewer times in \`splitAt\`.`,
		);
	return split;
}

/** Such as `(0,90]` and `(90,Inf)`. */
export function namePeriods({ times }: Pick<Split, "times">): string[] {
	return [...times.map((end, at) => `(${times[at - 1] ?? 0},${end}]`), `(${times.at(-1)},Inf)`];
}

function listColumns({ terms }: Design, split: Split): Column[] {
	return terms.flatMap(({ label }, source): Column[] =>
		split.terms.includes(label) ? namePeriods(split).map((_, period) => ({ source, period })) : [{ source }],
	);
}

/** Returns a design whose frames have one row for each record and period that it is at risk in. */
export function splitDesign(design: Design, split: Split): Design {
	const [periods, columns] = [namePeriods(split), listColumns(design, split)];
	const buildTerm = ({ source, period }: Column): DesignTerm => {
		const term = design.terms[source]!;
		if (period === undefined) return term;
		const bounds = [Math.min(0, term.bounds[0]), Math.max(0, term.bounds[1])] as const;
		return { ...term, name: `${term.name}:${periods[period]}`, bounds };
	};
	const frames = new WeakMap<Frame, Frame>();
	return {
		...design,
		terms: columns.map(buildTerm),
		strata: (design.strata.length > 0 ? design.strata : [undefined]).flatMap((stratum) =>
			periods.map((period) => `${stratum === undefined ? "" : `${stratum}, `}period=${period}`),
		),
		frame(table: StudyTable, weights?: RowWeights) {
			const whole = design.frame(table, weights);
			return frames.getOrInsertComputed(whole, () => splitFrame(whole, split, columns, design.terms.length));
		},
		withoutEmptyLevels(counts) {
			const reduced = design.withoutEmptyLevels(counts);
			return reduced === design ? this : splitDesign(reduced, split);
		},
	};
}

function splitFrame(frame: Frame, { times }: Split, columns: readonly Column[], width: number): Frame {
	const [rows, periods]: [number[], number[]] = [[], []];
	const firstPieces = new Uint32Array(frame.rows + 1);
	for (let row = 0; row < frame.rows; row++) {
		const last = times.filter((end) => isBeyond(frame.time[row]!, end)).length;
		const first = times.filter((end) => end <= (frame.start?.[row] ?? 0)).length;
		for (let period = Math.min(first, last); period <= last; period++) {
			rows.push(row);
			periods.push(period);
		}
		firstPieces[row + 1] = rows.length;
	}

	const x = new Float64Array(rows.length * columns.length);
	for (const [piece, row] of rows.entries())
		for (const [j, { source, period = periods[piece] }] of columns.entries())
			if (period === periods[piece]) x[piece * columns.length + j] = frame.x[row * width + source]!;

	const isLast = (piece: number) => rows[piece] !== rows[piece + 1];
	const repeat = (values: ArrayLike<number>) => Float64Array.from(rows, (row) => values[row]!);
	return {
		rows: rows.length,
		dropped: frame.dropped,
		x,
		y: repeat(frame.y).map((event, piece) => (isLast(piece) ? event : 0)),
		// A time at the end of its period may have been rounded up to a float32, and is tied with those that continue.
		time: repeat(frame.time).map((time, piece) => {
			const end = times[periods[piece]!];
			return end === undefined || isBeyond(end, time) ? time : end;
		}),
		...(frame.start && { start: repeat(frame.start) }),
		offset: repeat(frame.offset),
		weight: repeat(frame.weight),
		stratum: Uint32Array.from(
			rows,
			(row, piece) => frame.stratum[row]! * (times.length + 1) + periods[piece]!,
		),
		...(frame.grouping && { grouping: repeat(frame.grouping) }),
		...(frame.errorClusters && { errorClusters: repeat(frame.errorClusters) }),
		levels: frame.levels.map((levels) => new Uint8Array(repeat(levels))),
		sourceRows: new Uint32Array(repeat(frame.sourceRows)),
		unitStarts: frame.unitStarts.map((row) => firstPieces[row]!),
		tableUnitStarts: frame.tableUnitStarts.map((row) => firstPieces[row]!),
	};
}

/** Returns the records of a split frame, and then the units that have an event in each period. */
export function countByPeriod(frame: Frame, { times }: Split): number[] {
	const parts = times.length + 1;
	const partOf = (_: Frame, row: number) => (frame.y[row] === 1 ? frame.stratum[row]! % parts : -1);
	return [new Set(frame.sourceRows).size, ...unitsByPart(frame, { parts, partOf })];
}

/**
 * Returns the tests of terms, which the formula alone cannot give, because it lacks the periods.
 * @param design the split one that was fitted
 * @param hasTests false if a penalty changes the distribution of the statistics
 */
export function describePeriods(
	design: Design,
	split: Split,
	fit: Estimates,
	hasTests: boolean,
): Pick<CoxFit, "terms" | "split"> {
	const keep = (tests: readonly TermTest[]) => (hasTests ? tests : tests.map(({ term }) => ({ term })));
	return {
		terms: keep(jointTests(design, fit)),
		split: { times: split.times, terms: keep(testChanges(design, split, fit)) },
	};
}

/** Tests for each term that changes whether its coefficients are the same in all periods. */
function testChanges(design: Design, split: Split, fit: Estimates): TermTest[] {
	const periods = split.times.length + 1;
	return split.terms.map((term) => {
		const places = design.terms.flatMap(({ label }, j) => (label === term ? j : []));
		const changes = [...places.keys()]
			.filter((at) => at % periods > 0)
			.flatMap((at) => places.map((_, j) => Number(j === at) - Number(j === at - 1)));
		const test = contrastTest(fit, places, Float64Array.from(changes));
		return { term, ...(test && { test }) };
	});
}
