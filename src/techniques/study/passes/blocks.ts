/** Cuts a source's records into tables of bounded size. */

import { chunksUntil } from "#src/data/cancellation.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { type GroupingOptions, type PersonBlock, personGroups } from "#src/data/persons/personGroups.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Study } from "../job/analyses.ts";
import { codesIn, placeInRecord, type StudyRecords, studyTable } from "../rounds/studyTable.ts";
import { BLOCK_ROWS } from "./question.ts";

export type Reading = Pick<GroupingOptions, "memoryMiB" | "folder" | "signal">;

/**
 * Yields every record once. If the schema names a person, a block has all of the source's rows of its persons.
 * @throws AlthingError `data.*`
 */
export async function* blocksOf(
	source: RecordSource,
	study: Study,
	organization: number,
	reading: Reading,
): AsyncIterable<StudyTable> {
	const tableOf = (records: StudyRecords) => studyTable(records, study.columns, organization);
	if (study.setting.hasPersons) {
		for await (const group of personGroups(source, reading))
			for (const records of personBlocks(group, study)) yield tableOf(records);
	} else for await (const records of rowBlocks(source, study, reading.signal)) yield tableOf(records);
}

/** The blocks do not depend on the reader's chunks, so neither does the rounding within them. Each overwrites the last. */
async function* rowBlocks(
	source: RecordSource,
	{ columns, setting }: Study,
	signal: AbortSignal | undefined,
): AsyncIterable<StudyRecords> {
	const held = columns.map(({ name }) => ({
		name,
		index: placeInRecord(setting, name),
		codes: new Float64Array(BLOCK_ROWS),
	}));
	const codesOf = (name: string) => {
		const { codes } = held.find((column) => column.name === name)!;
		return (row: number) => codes[row]!;
	};
	let rows = 0;
	for await (const chunk of chunksUntil(source, signal))
		for (let start = 0; start < chunk.rows;) {
			const end = Math.min(chunk.rows, start + BLOCK_ROWS - rows);
			for (const { index, codes } of held)
				codes.set((chunk.columns[index] ?? chunk.labels).subarray(start, end), rows);
			rows = (rows + end - start) % BLOCK_ROWS;
			start = end;
			if (rows === 0) yield { rows: BLOCK_ROWS, codesOf };
		}
	if (rows > 0) yield { rows, codesOf };
}

/** A block ends with the person who fills it. */
function* personBlocks(group: PersonBlock, { setting }: Study): Iterable<StudyRecords> {
	const starts = group.personStarts;
	for (let first = 0, end = 1; end < starts.length; end++) {
		const start = starts[first]!;
		const rows = starts[end]! - start;
		if (rows < BLOCK_ROWS && end + 1 < starts.length) continue;
		const personStarts = starts.subarray(first, end + 1).map((row) => row - start);
		yield { rows, personStarts, codesOf: codesIn(group, setting, start) };
		first = end;
	}
}
