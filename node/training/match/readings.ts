/** Reads a file for the matcher. These tasks run on a worker thread. */
import { columnsNamed } from "#src/data/columnOrder.ts";
import { entriesOf, fileNamer, ignoredBy, type Mapping } from "#src/data/mapping/keys.ts";
import { inSchemaUnit } from "#src/data/mapping/units.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ProposedRange } from "#src/jobs/keys/proposedRanges.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import { countFirstCells } from "../../data/describing/fileLook.ts";
import { type NamedFile, UNDESCRIBED_READING, undescribed } from "../../data/describing/undescribed.ts";
import { requireLetters } from "../../data/files/encodingChoice.ts";
import { textFormatsOf } from "../../data/sources/location.ts";
import { listDecodedColumns, type Match, type MatchOptions, matchFile } from "./matchFile.ts";
import { findCoarseRange, readNumbers } from "./ranges.ts";

/** In a wider table, the other columns that the schema does not name are compared by their names alone. */
const MAX_SPARE_COLUMNS = 1000;

/**
 * Returns the names of a file's columns, without that of its row names.
 * @param schema one whose names and categories the file's encoding must be able to spell
 * @throws AlthingError `data.*`
 */
export async function readHeader(file: NamedFile, schema?: DatasetSchema): Promise<string[]> {
	const { columns, location } = await undescribed(file, UNDESCRIBED_READING);
	const guessed = textFormatsOf(location).find(({ isEncodingAssumed }) => isEncodingAssumed);
	if (schema && guessed) requireLetters(file.path, guessed.encoding, schema);
	return columns.flatMap(({ name, isRowNames }) => (isRowNames ? [] : name));
}

/** Compares the first records of a file with a schema, and all records of the columns that are predicted. */
export async function matchFileAt(input: {
	readonly file: NamedFile;
	readonly expected: Proposal;
	readonly options: MatchOptions;
}): Promise<Match & { header: string[] }> {
	const { file, expected, options } = input;
	const header = await readHeader(file, expected.schema);

	const byName = matchFile(expected, { header, cells: new Map() }, options);
	const spare = new Set(ignoredBy(byName.mapping));
	const lacksColumns = byName.mismatches.some(
		({ code }) => code === "absent_column" || code === "missing_column",
	);
	const wanted = [
		...header.filter((name) => !spare.has(name)),
		...(lacksColumns ? [...spare].slice(0, MAX_SPARE_COLUMNS) : []),
	];
	const matchWith = async (targets: readonly string[]) => {
		const { cells } = await countFirstCells(file, targets, wanted);
		return matchFile(expected, { header, cells }, options);
	};
	const match = await matchWith(byName.targetColumns);
	const hasOtherTargets = match.targetColumns.some((name) => !byName.targetColumns.includes(name));
	return { ...(hasOtherTargets ? await matchWith(match.targetColumns) : match), header };
}

/** Returns the ranges of a registered file's numbers, in the schema's units. */
export async function measureRanges(input: {
	readonly file: NamedFile;
	readonly schema: DatasetSchema;
	readonly mapping: Mapping | undefined;
}): Promise<ProposedRange[]> {
	const { file, schema, mapping = {} } = input;
	const [inFile, entries] = [fileNamer(mapping), entriesOf(mapping)];
	const { cells } = await countFirstCells(file, [], columnsNamed(schema).map(inFile));
	return listDecodedColumns(schema).flatMap(({ name, kind }) => {
		const entry = entries.get(name) ?? {};
		const numbers =
			kind === "number" && !entry.absent ? readNumbers(cells.get(inFile(name)) ?? new Map()) : [];
		const converted = numbers.map(([value, count]) => [inSchemaUnit(value, entry), count] as const);
		return numbers.length === 0 ? [] : { column: name, ...findCoarseRange(converted) };
	});
}
