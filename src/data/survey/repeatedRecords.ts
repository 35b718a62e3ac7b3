/**
 * Finds records that occur in two parts of a dataset, as when an export is repeated. Epsilon covers only one copy of such
 * a record. Rows can also be equal by chance, but then they are so within a part too.
 */

import { sumOf } from "../../statistics/sumOf.ts";
import type { ColumnChunk } from "../columns.ts";
import { scramble } from "../hashing/scramble.ts";

/** The number of rows with each hash, in a sample of one part. */
export type RowCounts = ReadonlyMap<number, number>;

export interface Repetition {
	/** The index of the later part. */
	readonly part: number;
	/** The index of the earlier part that has most of them. */
	readonly earlier: number;
	/** The number of sampled rows that earlier parts have too. */
	readonly rows: number;
}

export const COUNTED_TWICE =
	"If they are the same records, they count twice, and epsilon covers only one copy.";

/** About this many rows of a folder are compared. */
const SAMPLED_ROWS = 2 ** 18;

/** On the square root of a count, whose standard deviation is 1/2. */
const COPY_MARGIN = 1.75;

const pairsAmong = (rows: number) => (rows * (rows - 1)) / 2;

/**
 * Returns the parts that have more rows in common with earlier ones than chance explains.
 * @param parts sampled by the same hash at the same rate
 * @param rate the fraction of distinct rows that is sampled
 * @param hasIds whether a column identifies records. One equal row then counts, unless a part repeats rows itself
 */
export function repetitionsAmong(parts: readonly RowCounts[], rate: number, hasIds: boolean): Repetition[] {
	const pairsWithin = parts.map((counts) => sumOf([...counts.values()].map(pairsAmong)));
	const isCertain = hasIds && sumOf(pairsWithin) === 0;
	const seen = new Map<number, { count: number; readonly part: number }>();
	let pairsBefore = 0;
	let multiplesBefore = 0;

	return parts.flatMap((counts, part) => {
		let pairsAcross = 0;
		const byPart = new Map<number, number>();
		const shared = { rows: 0, unequal: 0 };
		const multipleShare = Math.min(
			multiplesBefore / Math.max(1, seen.size),
			multiplesIn(counts) / Math.max(1, counts.size),
		);
		for (const [hash, count] of counts) {
			const known = seen.get(hash);
			if (known === undefined) {
				seen.set(hash, { count, part });
				continue;
			}
			pairsAcross += count * known.count;
			byPart.set(known.part, (byPart.get(known.part) ?? 0) + Math.min(count, known.count));
			shared.rows++;
			if (count !== known.count) shared.unequal++;
			known.count += count;
		}

		const byChance = isCertain ? 0 : maxPairsByChance(pairsWithin[part]!, pairsBefore);
		pairsBefore += pairsAcross + pairsWithin[part]!;
		multiplesBefore += multiplesIn(counts);
		if (pairsAcross <= byChance && !areCopied(shared, multipleShare)) return [];
		const [earlier] = [...byPart].reduce((most, one) => (one[1] > most[1] ? one : most));
		return { part, earlier, rows: Math.round(sumOf([...byPart.values()]) / rate) };
	});
}

function multiplesIn(counts: RowCounts): number {
	return sumOf([...counts.values()].map((count) => Number(count > 1)));
}

/**
 * For tables that repeat rows themselves, such as group bookings: whether the distinct rows that two of them share are as
 * frequent in both too often for chance. Independent counts differ at least when one is 1 and the other is not.
 * @param multipleShare the fraction of a table's distinct rows that occur several times
 */
function areCopied(
	{ rows, unequal }: { readonly rows: number; readonly unequal: number },
	multipleShare: number,
): boolean {
	const chance = 2 * multipleShare * (1 - multipleShare);
	return unequal < Math.min(rows * chance - 3 * Math.sqrt(rows * chance * (1 - chance)), (rows * chance) / 4);
}

/**
 * Bounds the pairs of equal rows across two independent tables, from those within each. By the Cauchy-Schwarz inequality
 * at most 2 sqrt(one other) are expected, even if the tables have different distributions. The margins are on square roots
 * of counts, whose standard deviation is 1/2.
 */
function maxPairsByChance(one: number, other: number): number {
	return (Math.sqrt(2 * (Math.sqrt(one) + 1) * (Math.sqrt(other) + 1)) + 2) ** 2;
}

/**
 * Returns how many sampled rows are copies within one table, as when an export is appended twice, or 0 if chance explains
 * them. The counts of independent rows follow a mixture of Poisson laws, so by the Cauchy-Schwarz inequality the numbers
 * f(k) of rows that occur k times satisfy k f(k)^2 <= (k + 1) f(k - 1) f(k + 1).
 * @param counts how often each sampled distinct row occurs
 */
export function copiesAmong(counts: Float64Array): number {
	const occurring = (times: number) => counts.filter((count) => count === times).length;
	const upper = (times: number) => Math.sqrt(occurring(times)) + COPY_MARGIN;
	const copies = [2, 3].map((times) => {
		const least = Math.max(0, Math.sqrt(occurring(times)) - COPY_MARGIN) ** 2;
		const byChance = Math.sqrt((times + 1) / times) * upper(times - 1) * upper(times + 1);
		return least > byChance ? (times - 1) * occurring(times) : 0;
	});
	return sumOf(copies);
}

/** Samples the rows of each file of a folder by a hash of their canonical cells. */
export class FileSamples {
	/** One entry for each file that has been read. */
	readonly files: Map<number, number>[] = [];
	readonly rate: number;
	readonly #isCompared: readonly boolean[] | undefined;
	#high = new Int32Array(0);
	#low = new Int32Array(0);

	/**
	 * @param rows of the whole folder
	 * @param isCompared for each column of cells. One that some files lack would make their rows differ from all others.
	 */
	constructor(rows: number, isCompared?: readonly boolean[]) {
		this.#isCompared = isCompared;
		this.rate = Math.min(1, SAMPLED_ROWS / rows);
	}

	add({ cells = [], rows, file = 0 }: ColumnChunk): void {
		if (this.#high.length < rows) [this.#high, this.#low] = [new Int32Array(rows), new Int32Array(rows)];
		const [high, low] = [this.#high.fill(0x811c9dc5), this.#low.fill(0x9e3779b1)];
		for (const [i, column] of cells.entries())
			if (this.#isCompared?.[i] !== false) mixColumn(column, rows, high, low);

		this.files[file] ??= new Map();
		const counts = this.files[file];
		for (let row = 0; row < rows; row++) {
			if (high[row]! >>> 0 >= this.rate * 2 ** 32) continue;
			const hash = (high[row]! >>> 0) * 2 ** 21 + (low[row]! >>> 11);
			counts.set(hash, (counts.get(hash) ?? 0) + 1);
		}
	}
}

/** Mixes a column into two 32-bit hashes of each row. They hide nothing, and only need to spread evenly. */
function mixColumn(column: Float64Array, rows: number, high: Int32Array, low: Int32Array): void {
	const words = new Int32Array(column.buffer, column.byteOffset, 2 * rows);
	for (let row = 0; row < rows; row++) {
		// NaN and zero have several bit patterns.
		const isPlain = column[row]! > 0 || column[row]! < 0;
		const first = isPlain ? words[2 * row]! : Number(column[row] === 0);
		const second = isPlain ? words[2 * row + 1]! : 0;
		const mixed = scramble(scramble(high[row]! ^ first) ^ second);
		low[row] = scramble(low[row]! + mixed) ^ first;
		high[row] = mixed ^ low[row]!;
	}
}
