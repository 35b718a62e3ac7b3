/** Finds the records behind the keys of the intersection, and writes them to a CSV file. */
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { hashKey } from "#crypto/psi/keyHash.ts";
import { csvLine } from "#src/csv.ts";
import { comparedKeys, shownKey } from "#src/data/keys/keyForms.ts";
import { passOf } from "#src/data/keys/passes.ts";
import { IndexSet } from "./indexSet.ts";
import { type KeyHashing, listedPairs, recordsByIndex } from "./keyList.ts";
import { Partitions, wordsOf } from "./partitions.ts";
import { SortedLines } from "./sortedLines.ts";

/** The number of hash words that suffice to distinguish all keys. */
const SORTED_WORDS = 4;

/** A local record whose key is in the intersection. */
export interface CommonRecord {
	/** The key's zero-based match number, which is the same at both organizations. */
	readonly match: number;
	/** The record's zero-based index in the source. */
	readonly record: number;
	/** The first words of the key's hash. */
	readonly hash: Uint32Array;
}

/**
 * Yields the records of the intersection, ordered by key hash, so both organizations get the same order.
 * @param directory of the key list
 */
export async function* commonRecords(directory: string, common: IndexSet): AsyncIterable<CommonRecord> {
	const ordered = new Partitions(join(directory, "common"), {
		words: SORTED_WORDS + 1,
		sortedWords: SORTED_WORDS,
		expected: await listedPairs(directory),
	});
	const entry = new Uint32Array(SORTED_WORDS + 1);
	for await (const { place, record, hash } of recordsByIndex(directory)) {
		if (!common.has(place)) continue;
		for (let word = 0; word < SORTED_WORDS; word++) entry[word] = hash[word] as number;
		entry[SORTED_WORDS] = record;
		ordered.add(entry);
	}
	let match = -1;
	for (const { entries, order } of ordered.parts()) {
		let last: Uint32Array | undefined;
		for (const place of order) {
			const at = place * (SORTED_WORDS + 1);
			const hash = entries.subarray(at, at + SORTED_WORDS);
			if (last === undefined || last.some((word, i) => word !== hash[i])) match++;
			last = hash;
			yield { match, record: entries[at + SORTED_WORDS] as number, hash };
		}
	}
	ordered.remove();
}

/** The size of a written result. */
export interface CommonRecords {
	/** The number of matching keys. Similar names can match by several. With passes, only listed keys count. */
	readonly matches: number;
	/** The number of local records that have these keys. */
	readonly records: number;
}

export interface CommonFileRequest extends KeyHashing {
	/** The directory of the key list. */
	readonly directory: string;
	/** The number of records that the list was built from. */
	readonly records: number;
	/** The intersection, as the bytes of an {@link IndexSet}. */
	readonly common: Uint8Array;
	/** The output file, which is replaced durably. */
	readonly path: string;
}

/**
 * Writes the records of the intersection to a UTF-8 CSV file, with their keys as written.
 * @param keys the same keys that the list was built from
 * @param positionOf returns the index in the source of a record in the current block
 * @throws AlthingError `data.changed` if they differ, and any error of the source
 */
export async function writeCommonRecords(
	keys: AsyncIterable<readonly string[]>,
	{ directory, records: all, common, path, context, forms }: CommonFileRequest,
	positionOf = (record: number) => record,
): Promise<CommonRecords> {
	const expected = await listedPairs(directory);
	const byRecord = new Partitions(join(directory, "wanted"), { words: 4, sortedWords: 2, expected });
	// Partitions use the leading bits, so record numbers are spread over the whole range.
	const unit = Math.floor(2 ** 32 / Math.max(1, all));
	let matches = 0;
	let records = 0;
	for await (const { match, record, hash } of commonRecords(directory, new IndexSet(common))) {
		byRecord.add(Uint32Array.of(record * unit, record, match, hash[0] as number));
		matches = match + 1;
	}
	const lines = new SortedLines(join(directory, "lines"), matches);
	const wanted = wantedRecords(byRecord);
	const listed = new IndexSet(matches);
	const hasPasses = forms.passes !== undefined;
	let next = wanted.next();
	let before = 0;
	for await (const block of keys) {
		for (; !next.done && next.value.record < before + block.length; next = wanted.next()) {
			const { record, matchOf } = next.value;
			const key = block[record - before] as string;
			const found = commonKeysOf(key, matchOf, { context, forms });
			// Both organizations take a record's best pass, so a match number on both lists is a one-to-one link.
			for (const { match, compared } of hasPasses ? found.slice(0, 1) : found) {
				const cells = [
					match + 1,
					positionOf(record) + 1,
					shownKey(key, forms),
					...(hasPasses ? [passOf(compared)] : []),
				];
				lines.add(match, record, `${csvLine(cells)}\n`);
			}
			records++;
			if (hasPasses) listed.add(found[0]!.match);
		}
		before += block.length;
	}
	if (before !== all) throw changed();
	byRecord.remove();
	lines.write(path, `match,record,key${hasPasses ? ",pass" : ""}\n`);
	return { matches: hasPasses ? listed.count : matches, records };
}

/** A record's match numbers, by the first word of each common key's hash. */
type MatchesByHash = ReadonlyMap<number, number>;

/**
 * The common keys of one record, best first.
 * @throws AlthingError `data.changed` if the key no longer gives all of them
 */
function commonKeysOf(
	key: string,
	matchOf: MatchesByHash,
	{ context, forms }: KeyHashing,
): { readonly match: number; readonly compared: string }[] {
	const found = (comparedKeys(key, forms) ?? []).flatMap((compared) => {
		const match = matchOf.get(wordsOf(hashKey(context, compared))[0] as number);
		return match === undefined ? [] : [{ match, compared }];
	});
	if (found.length < matchOf.size) throw changed();
	return found;
}

/** The records with common keys, in the order of the source. */
function* wantedRecords(
	byRecord: Partitions,
): Generator<{ readonly record: number; readonly matchOf: MatchesByHash }> {
	let current: { record: number; matchOf: Map<number, number> } | undefined;
	for (const { entries, order } of byRecord.parts())
		for (const place of order) {
			const [, record = 0, match = 0, hash = 0] = entries.subarray(4 * place, 4 * place + 4);
			if (current?.record !== record) {
				if (current !== undefined) yield current;
				current = { record, matchOf: new Map() };
			}
			current.matchOf.set(hash, match);
		}
	if (current !== undefined) yield current;
}

function changed(): AlthingError {
	return new AlthingError(
		"data.changed",
		"The records changed during the comparison. Remove the dataset, add it again and propose a new job.",
	);
}
