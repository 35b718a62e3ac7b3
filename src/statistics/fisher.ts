/**
 * Fisher's exact test of an r × c table (Freeman and Halton, 1951). The columns are divided into two halves. For each
 * way to divide the row totals between them, it lists both halves' tables, and pairs them by a binary search.
 */
import { countWhile } from "./countWhile.ts";
import { exp } from "./elementary.ts";
import { logGamma } from "./gamma.ts";
import { sumOf } from "./sumOf.ts";

/** The most columns of counts that one test fills in. */
const MAX_STEPS = 3_000_000;
/** The most ways to divide the row totals. Each costs far more than a step. */
const MAX_DIVISIONS = 200_000;
/** A table whose probability exceeds the observed one by less than this share is equally likely. */
const TOLERANCE = 1e-7;
const MAX_CACHED_FACTORIALS = 100_000;

export interface FisherTest {
	/** Of the observed table, given its margins. */
	readonly probability: number;
	/** Two-sided: the probability of all tables that are no more likely. */
	readonly pValue: number;
}

/**
 * Returns undefined if the test would take more than `maxSteps`, or too many divisions. It counts them first.
 * @param counts by row and column, with at least two of each. No row or column is empty.
 */
export function computeFisherTest(
	counts: readonly (readonly number[])[],
	maxSteps = MAX_STEPS,
): FisherTest | undefined {
	const margins = [counts.map(sumOf), counts[0]!.map((_, j) => sumOf(counts.map((row) => row[j]!)))];
	const [rows, columns] = margins.sort((a, b) => a.length - b.length) as [number[], number[]];
	const [left, right] = divideColumns(columns);
	if (!isWithinLimits(rows, left, right, maxSteps)) return undefined;

	const length = Math.min(Math.max(...rows), MAX_CACHED_FACTORIALS) + 1;
	const cached = Float64Array.from({ length }, (_, count) => logGamma(count + 1));
	const logFactorial = (count: number) => (count < length ? cached[count]! : logGamma(count + 1));
	const constant = sumOf([...rows, ...columns].map(logFactorial)) - logFactorial(sumOf(rows));
	const observed = -sumOf(counts.flat().map(logFactorial));

	let pValue = 0;
	fillColumn(rows, sumOf(left), (rest) => {
		const lefts = listWeights(subtract(rows, rest), left, logFactorial);
		pValue += sumPairs(lefts, listWeights(rest, right, logFactorial), observed + TOLERANCE, constant);
		return true;
	});
	return { probability: exp(constant + observed), pValue: Math.min(1, pValue) };
}

function isWithinLimits(rows: number[], left: number[], right: number[], maxSteps: number): boolean {
	let [steps, divisions] = [0, 0];
	const countFrom = (column: number, columns: readonly number[], rest: readonly number[]): boolean =>
		column === columns.length - 1 ||
		fillColumn(rest, columns[column]!, (next) => ++steps <= maxSteps && countFrom(column + 1, columns, next));
	return fillColumn(rows, sumOf(left), (rest) => {
		if (++steps > maxSteps || ++divisions > MAX_DIVISIONS) return false;
		return countFrom(0, left, subtract(rows, rest)) && countFrom(0, right, rest);
	});
}

function subtract(totals: readonly number[], parts: readonly number[]): number[] {
	return totals.map((total, i) => total - parts[i]!);
}

/** Gives both halves about as many tables. Each ends with its largest column, which the others determine. */
function divideColumns(columns: readonly number[]): [number[], number[]] {
	const halves: [number[], number[]] = [[], []];
	for (const [rank, total] of columns.toSorted((a, b) => b - a).entries())
		halves[rank % 4 === 0 || rank % 4 === 3 ? 0 : 1].unshift(total);
	return halves;
}

/** Adds up exp(constant + a + b) over the pairs in which a + b is at most `limit`. */
function sumPairs(one: readonly number[], other: readonly number[], limit: number, constant: number): number {
	const [many, few] = one.length > other.length ? [one, other] : [other, one];
	const sorted = Float64Array.from(few).sort();
	const largest = sorted.at(-1)!;
	const cumulative = new Float64Array(sorted.length + 1);
	for (let i = 0; i < sorted.length; i++) cumulative[i + 1] = cumulative[i]! + exp(sorted[i]! - largest);

	let sum = 0;
	for (const weight of many) {
		const pairs = countWhile(sorted.length, (at) => weight + sorted[at]! <= limit);
		if (pairs > 0) sum += cumulative[pairs]! * exp(constant + weight + largest);
	}
	return sum;
}

/** Returns the weight of each table that has these margins: minus the sum of its cells' log factorials. */
function listWeights(
	rows: readonly number[],
	columns: readonly number[],
	logFactorial: (count: number) => number,
): number[] {
	const weights: number[] = [];
	const fillFrom = (column: number, rest: readonly number[], weight: number): boolean => {
		if (column === columns.length - 1) {
			weights.push(rest.reduce((sum, count) => sum - logFactorial(count), weight));
			return true;
		}
		return fillColumn(rest, columns[column]!, (next) => {
			const filled = rest.reduce((sum, total, i) => sum - logFactorial(total - next[i]!), weight);
			return fillFrom(column + 1, next, filled);
		});
	};
	fillFrom(0, rows, 0);
	return weights;
}

/**
 * Visits each way to take `total` from the rows, with what they have left. Returns false as soon as a visit does.
 * @param visit must not keep its argument, which is overwritten
 */
function fillColumn(
	rows: readonly number[],
	total: number,
	visit: (rest: readonly number[]) => boolean,
): boolean {
	const rest = [...rows];
	const fillCell = (row: number, needed: number, available: number): boolean => {
		if (row === rows.length) return visit(rest);
		const below = available - rows[row]!;
		const most = Math.min(needed, rows[row]!);
		for (let count = Math.max(0, needed - below); count <= most; count++) {
			rest[row] = rows[row]! - count;
			if (!fillCell(row + 1, needed - count, below)) return false;
		}
		return true;
	};
	return fillCell(0, total, sumOf(rows));
}
