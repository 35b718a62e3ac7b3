/**
 * Draws one row of each person, so that a file's histograms count persons. Their sensitivity and their thresholds are
 * then the same for a person as they are otherwise for a record.
 */
import { AlthingError } from "#crypto/error.ts";
import type { SourceTexts } from "#src/data/columns.ts";
import { drawRows } from "#src/data/persons/drawRows.ts";
import { PERSON_WORDS, personHashes } from "#src/data/persons/personIds.ts";
import { personOrder } from "#src/data/persons/personOrder.ts";

export interface DrawnRows {
	readonly persons: number;
	/** For each row in the order of the file, 1 if it was drawn. */
	readonly isDrawn: Uint8Array;
	/** For each row, a number that stands for its person. */
	readonly personOf: Uint32Array;
}

/**
 * Reads the person column, and holds about 40 bytes per row meanwhile.
 * @throws AlthingError `data.no_person` if there is no such column, `data.missing_person`
 */
export async function oneRowOfEach(
	source: string,
	texts: SourceTexts,
	person: string,
	rows: number,
): Promise<DrawnRows> {
	const place = texts.columns.findIndex(({ name }) => name === person);
	if (place < 0)
		throw new AlthingError("data.no_person", `${source} has no person column "${person}". Check the name.`, {
			column: person,
		});
	const column = {
		source,
		name: person,
		type: texts.columns[place]!.holds === "numbers" ? "number" : "text",
	} as const;
	const hashes = new Uint32Array(rows * PERSON_WORDS);
	let read = 0;
	for await (const [ids = []] of texts.chunks([place])) {
		if (read + ids.length <= rows) hashes.set(personHashes(ids, column, read), read * PERSON_WORDS);
		read += ids.length;
	}
	if (read !== rows)
		throw new AlthingError("data.changed", `${source} changed while it was being read. Try again.`);
	const { order, personStarts } = personOrder(hashes);
	const persons = personStarts.length - 1;
	const isDrawn = new Uint8Array(rows);
	for (let one = 0; one < persons; one++) isDrawn[order[drawRows(personStarts, one, 1)[0]!]!] = 1;
	const personOf = new Uint32Array(rows);
	for (let one = 0; one < persons; one++)
		for (let at = personStarts[one]!; at < personStarts[one + 1]!; at++) personOf[order[at]!] = one;
	return { persons, isDrawn, personOf };
}
