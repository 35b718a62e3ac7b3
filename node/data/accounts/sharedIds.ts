/** Finds ids that recur in another table, whatever the rest of their rows holds. */
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { isRecordKeyName } from "#src/data/identifierNames.ts";
import { fileNamer } from "#src/data/mapping/keys.ts";
import { listIdColumns, suggestsPerson } from "../describing/repeatedIds.ts";
import { type CommonPersons, comparePersons } from "../overlap/personSketch.ts";
import { type Sketch, Tokenizer } from "../overlap/sketch.ts";
import { locationOf, mappingOf, type RegisteredDataset } from "../registered.ts";

/** A text's raw code has 24 bits, so different ids can have the same token. */
const CODES = 2 ** 24;

interface Version {
	readonly sketch: Sketch;
	/** The file's name for the person column. */
	readonly person?: string | undefined;
	/** The latest registration under its dataset's name. */
	readonly latest: RegisteredDataset | undefined;
}

/**
 * Compares the persons of one table with the persons of another, or with its ids if their column is named like a person's
 * or like that person column. Tables that both protect single rows have no persons in common.
 * @param key the node's secret 32-byte sketch key
 */
export function findCommonPersons(key: Uint8Array, one: Version, other: Version): CommonPersons {
	const [named, { sketch, latest }] = one.sketch.persons ? [one, other] : [other, one];
	const { persons } = named.sketch;
	if (persons === undefined) return "none";
	if (sketch.persons) return comparePersons(persons, sketch.persons);

	const columns = latest ? listIdColumns(latest.description, mappingOf(latest)).filter(suggestsPerson) : [];
	const allColumns = [named.person ?? "", ...columns].map(caseless);
	const names = new Tokenizer(key, { allColumns }, allColumns.length).columns.map(({ name }) => name);
	const hasColumn = sketch.columns.some(({ name }) => names.includes(name));
	if (sketch.ids === undefined) return hasColumn ? "unknown" : "none";
	return hasColumn || columns.length > 0 ? comparePersons(persons, sketch.ids) : "none";
}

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
