/** Finds the categories of a file that a schema does not list, and counts who holds them. It runs on a worker thread. */
import { categoryIndex, categoryKey } from "#src/data/features/categories.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { listOpenCategories } from "#src/data/features/codeNames.ts";
import type { CategoryColumn } from "#src/data/features/featureColumns.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { isRecordKeyName } from "#src/data/identifierNames.ts";
import { entriesOf, fileNamer, listAbsentColumns, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { statedCodeTest } from "../../data/describing/distinctValues.ts";
import {
	type NamedFile,
	UNDESCRIBED_READING,
	undescribed,
	withTexts,
} from "../../data/describing/undescribed.ts";

export interface HeldCategory {
	readonly column: string;
	/** As the mapping translates it. */
	readonly text: string;
	/** The number of records that hold it, or of persons if the schema names them. */
	readonly holders: number;
}

interface Search {
	readonly file: NamedFile;
	readonly schema: DatasetSchema;
	readonly mapping: Mapping;
	readonly minHolders: number;
}

/** The holders of each of a column's cells: a count of records, or the persons' keys. */
type Holders = Map<string, number | Set<string>>;

/**
 * Reads the whole file, and returns the unlisted values of its columns with `codes` that have enough holders.
 * @throws AlthingError `data.*`
 */
export async function findUnlistedCategories(search: Search): Promise<HeldCategory[]> {
	const { file, schema, mapping, minHolders } = search;
	const found = await undescribed(file, UNDESCRIBED_READING);
	const [inFile, absent] = [fileNamer(mapping), listAbsentColumns(mapping)];
	const header = found.columns.map(({ name }) => name);
	const locate = (name: string) =>
		header.includes(inFile(name))
			? header.indexOf(inFile(name))
			: header.map(caseless).indexOf(caseless(inFile(name)));
	// The proposer chooses the columns, and one patient's visits would be enough to share that patient's identifier.
	const isIdentifier = (name: string) => [name, inFile(name)].some(isRecordKeyName);
	const columns = listOpenCategories(schema).filter(
		({ name }) => !absent.includes(name) && locate(name) >= 0 && !isIdentifier(name),
	);
	const person = schema.person === undefined ? [] : [locate(schema.person)];
	// A file without its person column is refused when it is registered.
	if (columns.length === 0 || person.includes(-1)) return [];

	const places = [...new Set([...columns.map(({ name }) => locate(name)), ...person])];
	const tallies = columns.map((column) => ({
		column,
		at: places.indexOf(locate(column.name)),
		holders: new Map() as Holders,
	}));
	await withTexts(found, UNDESCRIBED_READING, async (texts) => {
		for await (const chunk of texts.chunks(places)) {
			// Spellings of one identifier must not count as several persons.
			const persons = person.length === 0 ? undefined : chunk[places.indexOf(person[0]!)]!.map(categoryKey);
			for (const { at, holders } of tallies) addHolders(holders, chunk[at]!, persons);
		}
	});

	return tallies.flatMap(({ column, holders }) => {
		const readUnlisted = buildUnlistedReader(column, search);
		return [...holders].flatMap(([cell, held]) => {
			const count = typeof held === "number" ? held : held.size;
			const text = count >= minHolders ? readUnlisted(cell) : undefined;
			return text === undefined ? [] : { column: column.name, text, holders: count };
		});
	});
}

function addHolders(
	holders: Holders,
	cells: readonly string[],
	persons: readonly string[] | undefined,
): void {
	for (const [row, cell] of cells.entries()) {
		const held = holders.get(cell);
		if (persons === undefined) holders.set(cell, Number(held ?? 0) + 1);
		else holders.set(cell, (held instanceof Set ? held : new Set<string>()).add(persons[row]!));
	}
}

/** Builds the function from a cell to its text after the mapping, or to undefined if it is listed or missing. */
function buildUnlistedReader(column: CategoryColumn, { file, mapping }: Search) {
	const { values = {}, missingValues } = entriesOf(mapping).get(column.name) ?? {};
	const [findMapped, targets] = [categoryIndex(Object.keys(values)), Object.values(values)];
	const isStatedCode = statedCodeTest(fileNamer(mapping)(column.name), file.stated);
	const isMappedCode = statedCodeTest(column.name, { missingValues });
	const readCode = codeOf(column);
	return (cell: string): string | undefined => {
		const own = normalText(cell);
		if (isStatedCode(own) || isMappedCode(own)) return undefined;
		const text = normalText(String(targets[findMapped(own)] ?? own));
		return readCode(text) < 0 ? text : undefined;
	};
}
