/** Finds an id column whose values recur in another table, whatever the rest of their rows holds. */
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { isRecordKeyName } from "#src/data/identifierNames.ts";
import { fileNamer } from "#src/data/mapping/keys.ts";
import { suggestsPerson } from "../describing/repeatedIds.ts";
import { type Sketch, Tokenizer } from "../overlap/sketch.ts";
import { locationOf, type RegisteredDataset } from "../registered.ts";

/** A text's raw code has 24 bits, so different ids can have the same token. */
const CODES = 2 ** 24;

/**
 * Compares the sampled rows of a delivery and of an earlier one. It only chooses messages, and decides no budget.
 * @param key the node's secret 32-byte sketch key
 * @returns the column's name in the schema
 */
export function sharedIdColumn(
	key: Uint8Array,
	delivery: RegisteredDataset,
	sketches: readonly [Sketch, Sketch],
): string | undefined {
	const { description } = delivery;
	const { ignore = [], person } = description;
	const location = locationOf(delivery)!;
	const columns = ("columns" in location && location.columns) || [];
	const named = [...keyColumnsOf(description), ...ignore].filter(
		(name) => suggestsPerson(name) || isRecordKeyName(name),
	);

	return (person === undefined ? named : [person]).find((column) => {
		const inFile = caseless(fileNamer(location.mapping)(column));
		const hashedAs = columns.find(({ name }) => caseless(name) === inFile)?.hashedAs ?? inFile;
		const tokenizer = new Tokenizer(key, { allColumns: [caseless(hashedAs)] }, 1);
		const [one, other] = [idsIn(sketches[0], tokenizer), idsIn(sketches[1], tokenizer)];
		const chance = (one.size * other.size) / CODES;
		return one.intersection(other).size > 1 + chance + 5 * Math.sqrt(chance);
	});
}

/** Returns the sampled tokens of the tokenizer's only column, without that of an empty cell. */
function idsIn({ columns, detail }: Sketch, tokenizer: Tokenizer): Set<number> {
	const place = columns.findIndex(({ name }) => name === tokenizer.columns[0]!.name);
	const [empty] = tokenizer.tokens([Float32Array.of(Number.NaN)], 1);
	return new Set(detail?.tokens.filter((token, at) => at % columns.length === place && token !== empty));
}
