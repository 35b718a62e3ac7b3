/** The part of a survey that finds texts which a column's rules cannot split into words. */

import { UNSPACED } from "#node/encoders/hashedWords.ts";
import { passEnded } from "#src/data/cancellation.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { rulesOf } from "#src/data/features/embeddedColumns.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { describedColumns } from "../../sources/engine/rowNames.ts";

/**
 * Returns a warning for each column of hashed words in version 1 that has a script without spaces.
 * @param schema in the file's terms
 * @throws AlthingError `data.pass_ended`, or a read error
 */
export async function unspacedTextWarnings(
	schema: DatasetSchema,
	{ name, texts }: RecordSource,
	signal: AbortSignal,
): Promise<string[]> {
	const names = embeddedColumnsOf(schema.features)
		.filter((column) => column.encoder === undefined && rulesOf(column) === 1)
		.map((column) => column.name);
	if (names.length === 0 || texts === undefined) return [];

	const columns = describedColumns(schema, texts.columns, name).features.filter(({ as }) =>
		names.includes(as.name),
	);
	const counts = columns.map(() => 0);
	for await (const chunk of texts.chunks(columns.map(({ place }) => place))) {
		if (signal.aborted) throw passEnded(name);
		for (const [i, cells] of chunk.entries())
			counts[i]! += cells.filter((cell) => UNSPACED.test(cell)).length;
	}

	return columns.flatMap(({ as }, i) =>
		counts[i] === 0
			? []
			: `Column "${as.name}" has texts in a script that is written without spaces, such as Thai (count: ${counts[i]}). Each phrase counts as one word, so little can be learned from them. Give the column \`version: 2\` in every member's schema.`,
	);
}
