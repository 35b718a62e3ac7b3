/**
 * Decides whether two tables hold largely the same records, by the containment of the smaller one in the larger
 * (Broder, "On the resemblance and containment of documents", 1997).
 */

import type { WordsHash } from "#src/data/hashing/wordsHash.ts";
import { columnPairings, informative, type Pair } from "./columnPairs.ts";
import { containment, countsAgree, MIN_MATCHES, type Probe, type Relation } from "./evidence.ts";
import { estimateExtracted } from "./extract.ts";
import { growthTest } from "./growth.ts";
import { countMatches, type Lookup, type RowTest, sievesFor } from "./lookup.ts";
import { maxSharedRows, pairsWithoutIds } from "./lostIds.ts";
import { Projection } from "./projection.ts";
import { hasSameColumns } from "./remnant.ts";
import { overlapByFiles } from "./sharedFiles.ts";
import { distinctRows, estimatedRows, maxSampledRows, rateOf, rowHash, type Sketch } from "./sketch.ts";

/** Two tables share a budget if they overlap in at least this fraction of the smaller table's records. */
export const MIN_OVERLAP = 0.2;
/** Two samples are conclusive only if this many of their rows would match at {@link MIN_OVERLAP}. */
const MIN_EXPECTED_MATCHES = 100;
/** Pairings of columns that a pass tries for a full sample. A smaller one has more, for the same number of digests. */
const PAIRINGS_IN_A_PASS = 4;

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
	const tests = earlier.map((sketch) => testsOf(key, sketch, added));
	const open = tests.flat().filter(({ lookup }) => lookup !== undefined);

	if (open.length > 0) {
		const lookups = open.map(({ lookup }) => lookup!);
		const { allTokens, columns } = added;
		const counts = allTokens
			? countMatches(key, lookups, allTokens, columns.length)
			: await reread?.(lookups);
		let at = 0;
		for (const { lookup, found } of counts ? open : [])
			for (const digest of lookup!.digests) found.set(digest, counts![at++]!);
	}
	return tests.map((own) => own.map((test) => test.relation()).find(Boolean) ?? "distinct");
}

/** Returns the tests for one earlier table, the strongest relation first. */
function testsOf(key: Uint8Array, earlier: Sketch, added: Sketch): RowTest[] {
	const hash = rowHash(key);
	const settled: RowTest = { found: new Map(), lookup: undefined, relation: () => "overlaps" };
	if (overlapByFiles(earlier, added) >= MIN_OVERLAP || hasSameColumns(key, earlier, added)) return [settled];
	const pairings = columnPairings(earlier, added);
	if (estimateExtracted(hash, earlier, added, pairings) >= MIN_OVERLAP) return [settled];
	const comparisons = pairings.map((pairs) => new Comparison(hash, earlier, added, pairs));
	if (comparisons.some((comparison) => comparison.bySamples() >= MIN_OVERLAP)) return [settled];

	const tried = (PAIRINGS_IN_A_PASS * maxSampledRows(earlier.columns.length)) / earlier.digests.length;
	const open = comparisons.slice(0, tried).filter(({ needsPass }) => needsPass);
	return [
		...open.map((comparison) => comparison.byPass()),
		lostIdsTest(hash, earlier, added),
		growthTest(hash, earlier, added),
	].filter((test) => test !== undefined);
}

/** Bounds the overlap from above. Returns undefined unless only one table has ids. */
function lostIdsTest(hash: WordsHash, earlier: Sketch, added: Sketch): RowTest | undefined {
	const { pairs, relation } = pairsWithoutIds(earlier, added) ?? {};
	if (pairs === undefined) return undefined;

	const [own, columns] = [pairs.map(([a]) => a), pairs.map(([, b]) => b)];
	const { keys, tally } = new Projection(earlier, hash, own);
	const found = new Map(new Projection(added, hash, columns).tally);
	const minRows = MIN_OVERLAP * Math.min(estimatedRows(earlier), estimatedRows(added));
	return {
		found,
		lookup:
			rateOf(added) < 1
				? { columns, digests: [...tally.keys()], sieves: sievesFor(earlier, pairs) }
				: undefined,
		relation: () => (maxSharedRows(earlier, keys, tally, found) >= minRows ? relation : undefined),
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

		const within = (sketch: Sketch, probe: Probe, other: Sketch, among: Projection) =>
			this.#ofSmaller(sketch, containment(probe, among.tally, this.#isCoordinated ? 1 : rateOf(other)));
		return Math.max(
			within(added, second.probe(this.#lacking === 0), earlier, first),
			within(earlier, this.#probeEarlier(first, second), added, second),
		);
	}

	/** Looks up every row of the added table in the sample of the earlier one. */
	byPass(): RowTest {
		const probe = this.#probeEarlier(this.#projected(this.#earlier, 0));
		const found = new Map([...probe.keys, ...probe.decoys].map((key) => [key, 0]));
		const overlap = () => this.#ofSmaller(this.#earlier, containment(probe, found, 1));
		return {
			found,
			lookup: {
				columns: this.#columns(1),
				digests: [...found.keys()],
				sieves: sievesFor(this.#earlier, this.#pairs),
			},
			relation: () => (overlap() >= MIN_OVERLAP ? "overlaps" : undefined),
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

	/** A table without detail has no decoys. Those of the added one show as well how often rows match by chance. */
	#probeEarlier(earlier: Projection, added?: Projection): Probe {
		const probe = earlier.probe(this.#lacking === 0);
		if (this.#earlier.detail !== undefined) return probe;
		const { decoys } = (added ?? this.#projected(this.#added, 1)).probe(this.#lacking === 0);
		return { ...probe, decoys: decoys.slice(0, probe.keys.length) };
	}

	/** Informative columns that are not paired, in the table that has fewer of them. */
	get #lacking(): number {
		const unpaired = ({ detail, remnant }: Sketch, side: 0 | 1) => {
			const paired = new Set(this.#columns(side));
			if (remnant) return remnant.columns.filter((one, i) => one.isInformative && !paired.has(i)).length;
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
