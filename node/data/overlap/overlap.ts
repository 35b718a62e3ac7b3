/**
 * Decides whether two tables hold largely the same records, by the containment of the smaller one in the larger
 * (Broder, "On the resemblance and containment of documents", 1997).
 */

import type { WordsHash } from "../../../src/data/hashing/wordsHash.ts";
import { columnPairings, informative, type Pair } from "./columnPairs.ts";
import { containment, countsAgree, MIN_MATCHES } from "./evidence.ts";
import { growthTest } from "./growth.ts";
import { countMatches, type Lookup, sievesFor } from "./lookup.ts";
import { maxSharedRows, pairsWithoutIds, type WithoutIds } from "./lostIds.ts";
import { Projection } from "./projection.ts";
import { overlapByFiles } from "./sharedFiles.ts";
import { DIGEST_RANGE, estimatedRows, rowHash, type Sketch } from "./sketch.ts";

/** Two tables share a budget if they overlap in at least this fraction of the smaller table's records. */
export const MIN_OVERLAP = 0.2;
/** Two samples are conclusive only if this many of their rows would match at {@link MIN_OVERLAP}. */
const MIN_EXPECTED_MATCHES = 100;
/** Pairings of columns that a pass tries for each earlier table. */
const PAIRINGS_IN_A_PASS = 4;

/**
 * - `lostIds`, `gainedIds`: only one table has ids, and without them enough rows are equal for an overlap, by chance or not.
 * - `contains`: the added table has all rows of the earlier one, but they are so few or so common that it may be by chance.
 */
export type Relation = "overlaps" | WithoutIds["relation"] | "contains" | "distinct";

/** Reads all rows of the added table again, and answers as `lookUp` does. */
export type Reread = (lookups: readonly Lookup[]) => Promise<Float64Array>;

/**
 * @param key the node's secret 32-byte key, with which all sketches were made
 * @param reread called at most once: if large tables differ in their columns or much in size, their samples are
 *   too small to meet, so the added table's rows are looked up in the earlier samples. Not called if the added
 *   sketch has the tokens of all rows
 * @returns the added table's relation to each earlier one
 */
export async function overlapping(
	key: Uint8Array,
	added: Sketch,
	earlier: readonly Sketch[],
	reread?: Reread,
): Promise<Relation[]> {
	const hash = rowHash(key);
	const screens: { readonly index: number; readonly screen: Screen }[] = [];
	const found = earlier.map((sketch, index) => {
		if (overlapByFiles(sketch, added) >= MIN_OVERLAP) return true;
		const comparisons = columnPairings(sketch, added).map(
			(pairs) => new Comparison(hash, sketch, added, pairs),
		);
		if (comparisons.some((comparison) => comparison.bySamples() >= MIN_OVERLAP)) return true;
		for (const comparison of comparisons.slice(0, PAIRINGS_IN_A_PASS))
			if (comparison.needsPass) screens.push({ index, screen: comparison.screen() });
		return false;
	});
	const growth = earlier.map((sketch, index) => (found[index] ? undefined : growthTest(hash, sketch, added)));
	const lostIds = earlier.map((sketch, index) =>
		found[index] ? undefined : lostIdsTest(hash, sketch, added),
	);
	const relations = () =>
		found.map((overlaps, index): Relation => {
			if (overlaps) return "overlaps";
			const test = lostIds[index];
			if (test !== undefined && test.overlap() >= MIN_OVERLAP) return test.relation;
			return growth[index]?.passes ? "contains" : "distinct";
		});
	const readers = [
		...screens.map(({ screen }) => screen),
		...[...growth, ...lostIds].flatMap((test) => (test?.needsPass ? [test] : [])),
	];
	if (readers.length === 0) return relations();

	const lookups = readers.map(({ lookup }) => lookup);
	const { allTokens, columns } = added;
	const counts = allTokens ? countMatches(key, lookups, allTokens, columns.length) : await reread?.(lookups);
	if (counts === undefined) return relations();
	let at = 0;
	for (const reader of readers) for (const digest of reader.lookup.digests) reader.add(digest, counts[at++]!);
	for (const { index, screen } of screens) found[index] ||= screen.overlap() >= MIN_OVERLAP;
	return relations();
}

/** Looks up every row of the added table in the sample of an earlier one. */
interface Screen {
	readonly lookup: Lookup;
	add(digest: number, rows: number): void;
	overlap(): number;
}

/** Bounds the overlap from above. Returns undefined unless one table has lost its ids. */
function lostIdsTest(
	hash: WordsHash,
	earlier: Sketch,
	added: Sketch,
): (Screen & WithoutIds & { readonly needsPass: boolean }) | undefined {
	const found = pairsWithoutIds(earlier, added);
	if (found === undefined) return undefined;

	const { pairs } = found;
	const columns = pairs.map(([, b]) => b);
	const { keys, tally } = new Projection(
		earlier,
		hash,
		pairs.map(([a]) => a),
	);
	const matches = new Map(new Projection(added, hash, columns).tally);
	const smaller = Math.min(estimatedRows(earlier), estimatedRows(added));
	return {
		...found,
		needsPass: rateOf(added) < 1,
		lookup: { columns, digests: [...tally.keys()], sieves: sievesFor(earlier, pairs) },
		add: (digest, rows) => matches.set(digest, rows),
		overlap: () => maxSharedRows(earlier, keys, tally, matches) / smaller,
	};
}

/** Two tables under one pairing of their columns. */
class Comparison {
	readonly #hash: WordsHash;
	readonly #earlier: Sketch;
	readonly #added: Sketch;
	readonly #pairs: readonly Pair[];
	/** Whether a shared record below the lower threshold is in either both samples or neither. */
	readonly #isCoordinated: boolean;

	constructor(hash: WordsHash, earlier: Sketch, added: Sketch, pairs: readonly Pair[]) {
		this.#hash = hash;
		this.#earlier = earlier;
		this.#added = added;
		this.#pairs = pairs;
		this.#isCoordinated =
			[earlier, added].every(({ columns }) => columns.length === pairs.length) &&
			pairs.every(([a, b]) => a === b);
	}

	get needsPass(): boolean {
		const [earlier, added] = [this.#earlier, this.#added];
		// Of a table that has grown much, few of the earlier rows are still in the sample.
		if (this.#isCoordinated)
			return (
				2 * rateOf(added) < rateOf(earlier) &&
				MIN_OVERLAP * this.#smallerRows * rateOf(added) < MIN_EXPECTED_MATCHES
			);
		const expected = MIN_OVERLAP * this.#smallerRows * rateOf(earlier) * rateOf(added);
		return rateOf(added) < 1 && expected < MIN_EXPECTED_MATCHES;
	}

	/** Estimated fraction of the smaller table's records that are in both. */
	bySamples(): number {
		const [earlier, added] = [this.#earlier, this.#added];
		const includes = this.#comparable();
		const first = this.#projected(earlier, 0, includes);
		const second = this.#projected(added, 1, includes);
		const shared = first.sharedKeys(second);
		if (shared === 0) return 0;
		const isCounted = this.#isCoordinated || (rateOf(earlier) === 1 && rateOf(added) === 1);
		if (isCounted && this.#lacking === 0 && countsAgree(first.tally, second.tally, this.#renamed)) return 1;
		if (shared < MIN_MATCHES) return 0;

		const within = (sketch: Sketch, rows: Projection, other: Sketch, among: Projection) =>
			this.#ofSmaller(
				sketch,
				containment(rows.probe(this.#lacking === 0), among.tally, this.#isCoordinated ? 1 : rateOf(other)),
			);
		const ofAdded = within(added, second, earlier, first);
		return this.#canProbeEarlier ? Math.max(ofAdded, within(earlier, first, added, second)) : ofAdded;
	}

	screen(): Screen {
		const probe = this.#projected(this.#earlier, 0).probe(this.#lacking === 0);
		const matches = new Map([...probe.keys, ...probe.decoys].map((key) => [key, 0]));
		return {
			lookup: {
				columns: this.#columns(1),
				digests: [...matches.keys()],
				sieves: sievesFor(this.#earlier, this.#pairs),
			},
			add: (digest, rows) => matches.set(digest, rows),
			overlap: () =>
				this.#canProbeEarlier ? this.#ofSmaller(this.#earlier, containment(probe, matches, 1)) : 0,
		};
	}

	/** Selects the sampled rows for which the assumed sampling rates hold. */
	#comparable(): (digest: number) => boolean {
		const [earlier, added] = [this.#earlier, this.#added];
		if (this.#isCoordinated) return (digest) => digest < Math.min(earlier.threshold, added.threshold);
		if (rateOf(earlier) === 1 || rateOf(added) === 1) return () => true;
		// Identical rows are sampled together. Counting them as independent matches would overstate the evidence.
		const identical = new Set(earlier.digests).intersection(new Set(added.digests));
		return (digest) => !identical.has(digest);
	}

	/** Without detail there are no decoys, so rows with a counter could match by chance unnoticed. */
	get #canProbeEarlier(): boolean {
		const { detail } = this.#added;
		return (
			this.#earlier.detail !== undefined || this.#pairs.every(([, b]) => !detail?.profiles[b]?.isCounter)
		);
	}

	/** Informative columns that are not paired, in the table that has fewer of them. */
	get #lacking(): number {
		const unpaired = ({ detail }: Sketch, side: 0 | 1) => {
			const paired = new Set(this.#columns(side));
			return informative(detail?.profiles.filter((_, column) => !paired.has(column)) ?? []);
		};
		return Math.min(unpaired(this.#earlier, 0), unpaired(this.#added, 1));
	}

	/** Pairs that may have been chosen because their distributions agree. */
	get #renamed(): number {
		return this.#pairs.filter(([a, b]) => this.#earlier.columns[a]!.name !== this.#added.columns[b]!.name)
			.length;
	}

	get #smallerRows(): number {
		return Math.min(distinctRows(this.#earlier), distinctRows(this.#added));
	}

	/** Converts a fraction of one table's records to a fraction of the smaller table's. */
	#ofSmaller(sketch: Sketch, fraction: number): number {
		return (fraction * distinctRows(sketch)) / this.#smallerRows;
	}

	#columns(side: 0 | 1): number[] {
		return this.#pairs.map((pair) => pair[side]);
	}

	#projected(sketch: Sketch, side: 0 | 1, includes?: (digest: number) => boolean): Projection {
		return new Projection(sketch, this.#hash, this.#columns(side), includes);
	}
}

/** Fraction of the table's distinct rows that are in its sample. */
function rateOf({ threshold }: Sketch): number {
	return threshold / DIGEST_RANGE;
}

function distinctRows(sketch: Sketch): number {
	return sketch.digests.length / rateOf(sketch);
}
