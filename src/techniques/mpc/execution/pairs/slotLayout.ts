/**
 * Packs matrix products into ciphertext slots. One party sends encrypted vectors of its factors. The other
 * multiplies each slot by one of its own elements and adds vectors, so that a slot holds all or part of an
 * inner product. Each ciphertext is reused for every result that needs it.
 */
import type { MatrixShape } from "../productCheck.ts";

export type Side = "left" | "right";

/** Consecutive matrix products of one shape. Scalars count as 1 x 1 matrices. */
export interface ProductGroup extends MatrixShape {
	readonly count: number;
	/** The right factors are twice the left ones, so one cross term suffices for a square. */
	readonly isSquare: boolean;
}

/** Maps a vector's slots to indices in the concatenated factors. The index past the end denotes zero. */
export interface SlotIndices {
	readonly side: Side;
	readonly places: () => readonly number[];
}

export interface Reply {
	/** The multiplier of each encrypted vector, by the vector's index. */
	readonly terms: ReadonlyMap<number, SlotIndices>;
	/** The number of slots in use. */
	readonly slots: number;
	/** The number of adjacent slots that add up to one result. */
	readonly neighbours: number;
}

/** Vectors and replies that together give each result, or half of it. */
export interface Pass {
	readonly vectors: readonly SlotIndices[];
	/** Ordered by their last vector. */
	readonly replies: readonly Reply[];
	/** The index of each product element among the results of all replies. */
	readonly order: () => readonly number[];
}

/** Limits the replies in progress at a time, since each takes memory until it is sent. */
const MAX_REPLIES = 32;

/** The relative costs of a vector, a reply, and one multiplication, in time and bytes. */
const [VECTOR_COST, REPLY_COST, TERM_COST] = [3, 5, 1];

/**
 * Returns the cheaper layout for these products.
 * @param slots per vector
 */
export function layoutOf(group: ProductGroup, slots: number): readonly Pass[] {
	const together = [resultsWithBoth(group, slots)];
	if (group.rows * group.columns === 1) return together;
	const apart = (["left", "right"] as const).flatMap((side) => resultsWithOne(group, side, slots) ?? []);
	return apart.length === 2 && costOf(apart) < costOf(together) ? apart : together;
}

/** Returns a layout's relative cost in time and bytes. */
export function costOf(passes: readonly Pass[]): number {
	return passes.reduce(
		(sum, { vectors, replies }) =>
			sum +
			VECTOR_COST * vectors.length +
			replies.reduce((all, { terms }) => all + REPLY_COST + TERM_COST * terms.size, 0),
		0,
	);
}

/**
 * Lays out a pass in which each reply combines vectors of both factors, and those vectors serve only its
 * results.
 */
function resultsWithBoth({ count, rows, inner, columns, isSquare }: ProductGroup, slots: number): Pass {
	const results = count * rows * columns;
	const neighbours = Math.min(inner, Math.max(1, Math.floor(slots / results)));
	const atOnce = Math.min(results, Math.floor(slots / neighbours));
	const steps = Math.ceil(inner / neighbours);
	const sides: readonly Side[] = isSquare ? ["left"] : ["left", "right"];
	const placesAt = (side: Side, first: number, step: number) => () =>
		Array.from({ length: Math.min(atOnce, results - first) * neighbours }, (_, slot) => {
			const result = first + Math.floor(slot / neighbours);
			const k = step * neighbours + (slot % neighbours);
			const [line, column] = [Math.floor(result / columns), result % columns];
			const product = Math.floor(line / rows);
			if (k >= inner) return count * inner * (side === "left" ? rows : columns);
			return side === "left" ? line * inner + k : (product * inner + k) * columns + column;
		});
	const vectors: SlotIndices[] = [];
	const replies: Reply[] = [];
	for (let first = 0; first < results; first += atOnce) {
		const terms = new Map<number, SlotIndices>();
		for (let step = 0; step < steps; step++)
			for (const side of sides) {
				const other = otherThan(side);
				terms.set(vectors.length, { side: other, places: placesAt(other, first, step) });
				vectors.push({ side, places: placesAt(side, first, step) });
			}
		replies.push({ terms, slots: Math.min(atOnce, results - first) * neighbours, neighbours });
	}
	return { vectors, replies, order: () => Array.from({ length: results }, (_, result) => result) };
}

/**
 * Lays out a pass for half of each result, using vectors of one factor that each serve several replies. A
 * slot corresponds to a line of that factor (a row of the left one, or a column of the right one), a line of
 * the other factor, and one of the elements that are summed afterwards.
 * @returns undefined if too many replies would be in progress at the same time
 */
function resultsWithOne(group: ProductGroup, side: Side, slots: number): Pass | undefined {
	const { count, rows, inner, columns } = group;
	const other = otherThan(side);
	const [ownLines, otherLines] = side === "left" ? [rows, columns] : [columns, rows];
	const lines = count * ownLines;
	const atOnce = Math.min(lines, slots);
	const blocks = Math.ceil(lines / atOnce);
	const { copies, neighbours } = dividedSlots(Math.floor(slots / atOnce), inner, otherLines);
	const [parts, steps] = [Math.ceil(otherLines / copies), Math.ceil(inner / neighbours)];
	if (parts > MAX_REPLIES) return undefined;
	const linesIn = (block: number) => Math.min(atOnce, lines - block * atOnce);
	/** @param line the line's index within one product. A line or element past the last one denotes zeros. */
	const placeOf = (of: Side, product: number, line: number, k: number) => {
		const many = of === side ? ownLines : otherLines;
		if (line >= many || k >= inner) return count * many * inner;
		return of === "left" ? (product * rows + line) * inner + k : (product * inner + k) * columns + line;
	};
	const vectors: SlotIndices[] = [];
	const replies: Reply[] = [];
	for (let block = 0; block < blocks; block++) {
		const terms = Array.from({ length: parts }, () => new Map<number, SlotIndices>());
		const places = (of: Side, step: number, part: number) => () =>
			Array.from({ length: linesIn(block) * copies * neighbours }, (_, slot) => {
				const pair = Math.floor(slot / neighbours);
				const line = block * atOnce + Math.floor(pair / copies);
				return placeOf(
					of,
					Math.floor(line / ownLines),
					of === side ? line % ownLines : part * copies + (pair % copies),
					step * neighbours + (slot % neighbours),
				);
			});
		for (let step = 0; step < steps; step++) {
			for (const [part, ofPart] of terms.entries())
				ofPart.set(vectors.length, { side: other, places: places(other, step, part) });
			vectors.push({ side, places: places(side, step, 0) });
		}
		const used = linesIn(block) * copies * neighbours;
		replies.push(...terms.map((ofPart) => ({ terms: ofPart, slots: used, neighbours })));
	}
	const order = () =>
		Array.from({ length: count * rows * columns }, (_, result) => {
			const [row, column] = [Math.floor(result / columns), result % columns];
			const [own, opposite] = side === "left" ? [row % rows, column] : [column, row % rows];
			const line = Math.floor(row / rows) * ownLines + own;
			const block = Math.floor(line / atOnce);
			const before =
				block * atOnce * copies * parts + Math.floor(opposite / copies) * linesIn(block) * copies;
			return before + (line % atOnce) * copies + (opposite % copies);
		});
	return { vectors, replies, order };
}

/** Finds the cheapest split of a line's slots between the other factor's lines and the summed elements. */
function dividedSlots(
	slots: number,
	inner: number,
	otherLines: number,
): { readonly copies: number; readonly neighbours: number } {
	let best = { copies: 1, neighbours: Math.min(inner, slots), cost: Number.POSITIVE_INFINITY };
	for (let copies = 1; copies <= Math.min(otherLines, slots); copies++) {
		const neighbours = Math.min(inner, Math.floor(slots / copies));
		const [vectors, replies] = [Math.ceil(inner / neighbours), Math.ceil(otherLines / copies)];
		const cost = VECTOR_COST * vectors + (REPLY_COST + TERM_COST * vectors) * replies;
		if (cost < best.cost) best = { copies, neighbours, cost };
	}
	return best;
}

function otherThan(side: Side): Side {
	return side === "left" ? "right" : "left";
}
