/**
 * Follows the groups of one file, each with its subtotal below or above it. A match of small numbers proves little, so
 * several guesses at the start of the current group are followed at once, and the evidence of consecutive groups adds
 * up.
 */
import { addRows, addSums, type ColumnSums, noSums, type Sums } from "./columnSums.ts";
import { digitBits, ENOUGH_BITS, GAP_BITS, MAX_ROUNDING, rowBits, sumBits } from "./evidence.ts";

/** What each group of a series must prove, so that chance matches do not add up. */
const GROUP_BITS = 3;
/** A guess with less evidence is given up. */
const MIN_BITS = -12;
const MAX_GUESSES = 6;
/** An unproven guess is given up after this many rows. The subtotal of a larger group proves itself. */
const GUESSED_ROWS = 1000;
/** The levels of subtotals, as in a ROLLUP of this many columns. */
const LEVELS = 4;
/** The search ends after this many subtotals, of which a warning names only the first. */
export const MAX_FOUND = 1000;
/** The relative error of a difference of two running sums. */
const SUM_ERROR = 1e-9;
/** The rows that are summed at once. In most blocks, the extremes rule out any match. */
const BLOCK_ROWS = 1024;

/** A guess at where the current group starts. */
interface Guess {
	/** The number of the last record before the group's terms. */
	readonly after: number;
	/** The file's sums up to that record, followed by those up to the start of each enclosing group. */
	readonly starts: readonly Sums[];
	/** The level of the subtotal in record `after`, from 1, or 0 if there is none. */
	readonly level: number;
	/** The numbers of record `after`, if it is taken for the subtotal of the rows below it. */
	readonly head?: Head;
	/** The evidence of the groups so far, and their subtotals that are not reported yet. */
	readonly bits: number;
	readonly unproven: readonly number[];
}

interface Head {
	readonly values: Float64Array;
	readonly hasGap: boolean;
	/** The column of the largest number. No other one is scanned. */
	readonly place: number;
}

type Series = Pick<Guess, "bits" | "unproven">;
const NO_SERIES: Series = { bits: 0, unproven: [] };

export class Subtotals {
	/** The sums of all rows so far. */
	readonly all: ColumnSums;
	/** The numbers of the records that were found, from 1 in the file. */
	readonly found = new Set<number>();
	/** The numbers of the latest row in `all`. */
	#latest: Float64Array;
	#below: Guess[];
	#above: Guess[] = [];
	/** The next records may head groups, one for each level, and would continue this series. */
	#heads = { until: LEVELS - 1, series: NO_SERIES };

	constructor(width: number) {
		this.all = noSums(width);
		this.#latest = new Float64Array(width);
		this.#below = [{ after: 0, starts: Array(LEVELS).fill(noSums(width)), level: 0, ...NO_SERIES }];
	}

	/**
	 * @param before the number of the file's records before these
	 * @param hasGap whether a row lacks a value that most others have
	 */
	add(
		columns: readonly Float64Array[],
		rows: number,
		before: number,
		hasGap: (row: number) => boolean,
	): void {
		for (let start = 0; start < rows; start += BLOCK_ROWS) {
			const end = Math.min(rows, start + BLOCK_ROWS);
			const block = noSums(columns.length);
			addRows(block, columns, start, end, before);

			for (let from = start; from < end;) {
				const row = this.found.size < MAX_FOUND ? this.#nextToWeigh(columns, from, end, before, block) : end;
				if (row - from === end - start) addSums(this.all, block, 0);
				else addRows(this.all, columns, from, row, before);
				if (row > from) this.#latest = Float64Array.from(columns, (column) => column[row - 1]!);
				if (row < end) this.#weigh(columns, row, before, hasGap(row));
				from = row + 1;
			}
		}
	}

	/**
	 * Returns the first row that may end or head a group, or `to`.
	 * @param block includes these rows
	 */
	#nextToWeigh(
		columns: readonly Float64Array[],
		from: number,
		to: number,
		before: number,
		block: ColumnSums,
	): number {
		const record = before + from + 1;
		this.#giveUpBefore(record);
		if (
			record <= this.#heads.until ||
			this.#below.some(({ after, level }) => level > 0 && after === record - 1)
		)
			return from;

		const sumAt = ({ starts }: Guess, place: number) => this.all.sums[place]! - starts[0]!.sums[place]!;
		let next = to;
		for (const guess of this.#below)
			for (let place = 0; place < columns.length; place++) {
				const sum = sumAt(guess, place);
				if (mayReach(sum, block, place, block.least[place]!, block.largest[place]!))
					next = firstNearSum(columns[place]!, from, next, sum);
			}
		for (const guess of this.#above) {
			const { values, place } = guess.head!;
			const [sum, target] = [sumAt(guess, place), values[place]!];
			if (mayReach(sum, block, place, target, target))
				next = firstReaching(columns[place]!, from, next, sum, target);
		}
		return next;
	}

	#giveUpBefore(record: number): void {
		const isLive = ({ after, unproven }: Guess) => unproven.length === 0 || record - after <= GUESSED_ROWS;
		this.#below = this.#below.filter(isLive);
		this.#above = this.#above.filter(isLive);
	}

	/** Adds one row, and continues each guess that it bears out. */
	#weigh(columns: readonly Float64Array[], row: number, before: number, hasGap: boolean): void {
		const record = before + row + 1;
		const values = Float64Array.from(columns, (column) => column[row]!);
		this.#giveUpBefore(record);

		const matches = this.#below.flatMap((guess) => {
			const level = guess.after === record - 1 ? guess.level + 1 : 1;
			if (level > LEVELS) return [];
			const bits = this.#bitsBelow(values, guess.starts[level - 1]!, level) + (hasGap ? GAP_BITS : 0);
			return [{ guess, level, bits }];
		});
		// A total also roughly fits a guess that starts a few rows later, and must not prove that one.
		const most = Math.max(...matches.map(({ bits }) => bits));
		const ended = matches.flatMap(({ guess, level, bits }) => {
			const series = most >= ENOUGH_BITS && bits < most ? undefined : this.#continued(guess, record, bits);
			return series === undefined ? [] : [{ ...guess, ...series, level, after: record }];
		});

		addRows(this.all, columns, row, row + 1, before);
		this.#latest = values;
		const now = { sums: this.all.sums.slice(), terms: this.all.terms.slice() };

		const next = ended.map((guess) => ({
			...guess,
			starts: guess.starts.map((old, i) => (i < guess.level ? now : old)),
		}));
		const proven = next.find(({ unproven }) => unproven.length === 0);
		this.#below = proven ? [proven] : best([...this.#below, ...next]);

		if (record <= this.#heads.until) this.#addHead(record, values, hasGap, now);
		this.#endGroupsAbove(record);
	}

	/** @param level a group's rows and the subtotals of each lower level all add up to its total */
	#bitsBelow(values: Float64Array, start: Sums, level: number): number {
		const { sums, terms, least, largest } = this.all;
		return rowBits(values, (value, place) => {
			const sum = (sums[place]! - start.sums[place]!) / level;
			const count = (terms[place]! - start.terms[place]!) / level;
			const unit = this.#findUnit(place, sum, count);
			return sumBits(value / unit, sum / unit, count, least[place]! < 0 && largest[place]! > 0);
		});
	}

	/**
	 * Returns the value that a group repeats, or 1. A multiple of it, such as the next dose of a dilution series, shares
	 * all digits with the sum, so only their number counts as evidence.
	 */
	#findUnit(place: number, sum: number, count: number): number {
		const latest = this.#latest[place]!;
		return Math.abs(sum - count * latest) < SUM_ERROR * Math.abs(sum) ? latest : 1;
	}

	#addHead(record: number, values: Float64Array, hasGap: boolean, now: Sums): void {
		const sizes = values.map((value) => (Number.isFinite(value) ? Math.abs(value) : 0));
		const size = sizes.reduce((most, one) => Math.max(most, one), 0);
		if (size === 0) return;

		const head = { values, hasGap, place: sizes.indexOf(size) };
		const guess = { after: record, starts: [now], level: 0, head, ...this.#heads.series };
		this.#above = [...this.#above, guess].slice(-MAX_GUESSES);
	}

	#endGroupsAbove(record: number): void {
		const { sums, terms } = this.all;
		for (const guess of this.#above) {
			const { values, hasGap, place: scanned } = guess.head!;
			const start = guess.starts[0]!;
			const sumAt = (place: number) => sums[place]! - start.sums[place]!;
			if (!isNear(values[scanned]!, sumAt(scanned))) continue;

			// A growing sum passes any value. It meets it by a chance that depends on the size of one term.
			const bits = rowBits(values, (value, place) => {
				const count = terms[place]! - start.terms[place]!;
				const unit = this.#findUnit(place, sumAt(place), count);
				const found = digitBits(value / unit, sumAt(place) / unit, count);
				return found && found - Math.log2(count);
			});
			const series = this.#continued(guess, guess.after, bits - GROUP_BITS + (hasGap ? GAP_BITS : 0));
			if (series === undefined) continue;

			this.#above = series.unproven.length === 0 ? [] : this.#above.filter((other) => other !== guess);
			this.#heads = { until: record + LEVELS - 1, series };
			return;
		}
	}

	/** Adds a subtotal to a series, and reports the series once it is proven. Returns undefined if it is given up. */
	#continued(series: Series, record: number, bits: number): Series | undefined {
		const total = series.bits + bits;
		if (total < MIN_BITS || series.unproven.length >= MAX_FOUND) return undefined;

		const unproven = [...series.unproven, record];
		if (Math.max(total, bits) < ENOUGH_BITS) return { bits: total - GROUP_BITS, unproven };

		for (const one of unproven) this.found.add(one);
		return { bits: ENOUGH_BITS - GROUP_BITS, unproven: [] };
	}
}

/** Keeps the proven guess, which is the first, and those of the others that have most evidence. */
function best([proven, ...others]: readonly Guess[]): Guess[] {
	return [proven!, ...others.sort((a, b) => b.bits - a.bits || b.after - a.after)].slice(0, MAX_GUESSES);
}

/** Whether a sum can come near the range from `low` to `high` while a block's column is added to it. */
function mayReach(
	sum: number,
	{ terms, least, largest }: ColumnSums,
	place: number,
	low: number,
	high: number,
): boolean {
	const margin = MAX_ROUNDING * Math.max(Math.abs(low), Math.abs(high));
	const fall = terms[place]! * Math.min(0, least[place]!);
	const rise = terms[place]! * Math.max(0, largest[place]!);
	return sum + fall < high + margin && sum + rise > low - margin;
}

function isNear(value: number, sum: number): boolean {
	return Math.abs(value - sum) < MAX_ROUNDING * Math.abs(value);
}

/** Returns the first row whose value is near the sum of `start` and the rows before it, or `to`. */
function firstNearSum(column: Float64Array, from: number, to: number, start: number): number {
	let sum = start;
	for (let row = from; row < to; row++) {
		const value = column[row]!;
		if (isNear(value, sum)) return row;
		if (Number.isFinite(value)) sum += value;
	}
	return to;
}

/** Returns the first row that leaves the sum near `target`, or `to`. */
function firstReaching(
	column: Float64Array,
	from: number,
	to: number,
	start: number,
	target: number,
): number {
	let sum = start;
	for (let row = from; row < to; row++) {
		const value = column[row]!;
		if (Number.isFinite(value)) sum += value;
		if (isNear(target, sum)) return row;
	}
	return to;
}
