/** Finds a row's cells in several groups. Its time does not depend on the row. */
import { BUCKETS } from "#src/data/features/buckets.ts";
import type { Row } from "#src/jobs/kernel/statistic.ts";
import { clamp } from "#src/statistics/clamp.ts";
import type { Terms } from "../terms.ts";
import { type Axis, levelCount, readBucket } from "./axes.ts";
import { cellCount, type Group } from "./groups.ts";

/** The entries of the last row that was located: one for each group, and twice as many for each axis of knots in a table. */
export interface Locator {
	/** The group of each entry. */
	readonly groups: Int32Array;
	/** The cells are numbered through all groups in order. */
	readonly cells: Int32Array;
	/** A group's parts add up to 1. A cell may repeat with the part 0. */
	readonly parts: Float64Array;
	locate(row: Row): void;
}

/** An axis, in one shape for all kinds. */
interface Reader {
	readonly kind: Axis["kind"];
	readonly last: number;
	/** The input of a curve, or the first bit of a bucket. */
	readonly input: number;
	readonly hasFlag: boolean;
	/** Each level's input, or each bucket's level. */
	readonly lookup: Int32Array;
	readonly knots: Float64Array;
}

/** A group as a table. With one axis, it has one column. */
interface Grid {
	/** The places of its axes among the readers. */
	readonly down: number;
	readonly across: number;
	readonly height: number;
	readonly width: number;
	/** The levels that a row can touch on each axis: 1 or 2. */
	readonly rows: number;
	readonly columns: number;
	readonly firstCell: number;
}

export function createLocator(terms: Terms, groups: readonly Pick<Group, "axes">[]): Locator {
	// Candidate tables share most of their axes.
	const readers: Reader[] = [];
	const known = new Map<string, number>();
	const placeOf = (axis: Axis): number => {
		const key = JSON.stringify(axis);
		return known.getOrInsertComputed(key, () => readers.push(createReader(terms, axis)));
	};

	let firstCell = 0;
	const grids = groups.map(({ axes }): Grid => {
		const [first, second] = axes as [Axis, Axis?];
		const grid = {
			down: placeOf(first),
			across: second ? placeOf(second) : 0,
			height: levelCount(first),
			width: second ? levelCount(second) : 1,
			rows: second && first.kind === "knots" ? 2 : 1,
			columns: second?.kind === "knots" ? 2 : 1,
			firstCell,
		};
		firstCell += cellCount(axes);
		return grid;
	});

	const owners = Int32Array.from(
		grids.flatMap(({ rows, columns }, group) => Array(rows * columns).fill(group)),
	);
	const [cells, parts] = [new Int32Array(owners.length), new Float64Array(owners.length).fill(1)];
	// The first position stays 0, for groups without a second axis.
	const positions = new Float64Array(1 + readers.length);
	const locate = ({ features }: Row): void => {
		for (let i = 0; i < readers.length; i++) writePosition(readers[i]!, features, positions, 1 + i);
		writeCorners(grids, positions, cells, parts);
	};
	return { groups: owners, cells, parts, locate };
}

function createReader({ curves }: Terms, axis: Axis): Reader {
	const last = levelCount(axis) - 1;
	const curve = axis.kind === "knots" ? curves[axis.curve] : undefined;
	let lookup = Int32Array.from(axis.kind === "inputs" ? axis.inputs : []);
	if (axis.kind === "buckets") {
		lookup = new Int32Array(BUCKETS + 1).fill(last);
		for (const [level, bucket] of axis.buckets.entries()) lookup[bucket] = level;
	}
	return {
		kind: axis.kind,
		last,
		input: axis.kind === "buckets" ? axis.firstBit : (curve?.input ?? 0),
		hasFlag: curve?.hasFlag ?? false,
		lookup,
		knots: Float64Array.from(axis.kind === "knots" ? axis.knots : []),
	};
}

/**
 * Writes a row's position on an axis, in levels from the first. Comparisons are added up instead of branched on, because
 * the processor cannot predict them.
 */
function writePosition(
	{ kind, last, input, hasFlag, lookup, knots }: Reader,
	features: Float32Array,
	positions: Float64Array,
	at: number,
): void {
	if (kind === "inputs") {
		let level = last;
		for (let i = 0; i < last; i++) level += (i - level) & -+(features[lookup[i]!]! > 0);
		positions[at] = level;
	} else if (kind === "buckets") positions[at] = lookup[readBucket(features, input)]!;
	else {
		const value = features[input]!;
		let k = 0;
		for (let next = 1; next < last; next++) k += +(value >= knots[next]!);
		const position = k + clamp((value - knots[k]!) / (knots[k + 1]! - knots[k]!), 0, 1);
		positions[at] = hasFlag && features[input + 1] !== 0 ? 0 : position;
	}
}

function writeCorners(
	grids: readonly Grid[],
	positions: Float64Array,
	cells: Int32Array,
	parts: Float64Array,
): void {
	let entry = 0;
	for (let group = 0; group < grids.length; group++) {
		const { down, across, height, width, rows, columns, firstCell } = grids[group]!;
		const i = positions[down]! | 0;
		const j = positions[across]! | 0;
		if (rows * columns === 1) {
			cells[entry++] = firstCell + i * width + j;
			continue;
		}

		const lower = positions[down]! - i;
		const further = positions[across]! - j;
		for (let below = 0; below < rows; below++)
			for (let right = 0; right < columns; right++, entry++) {
				cells[entry] = firstCell + Math.min(i + below, height - 1) * width + Math.min(j + right, width - 1);
				parts[entry] = product(below ? lower : 1 - lower, right ? further : 1 - further);
			}
	}
}

/**
 * Stands in for the product of two numbers from 0 to 1, because ReLUs compute it. It is the mean of the Fréchet bounds
 * min(a, b) and max(0, a + b - 1), so it is exact if either number is 0 or 1, and the parts of four corners add up to 1.
 */
function product(a: number, b: number): number {
	const excess = a + b - 1;
	return (a + b - Math.abs(a - b) + excess + Math.abs(excess)) / 4;
}
