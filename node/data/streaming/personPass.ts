/** A pass that yields the training or test set of a streamed dataset in blocks of whole persons. */

import type { Part } from "#src/data/batches/streamedPass.ts";
import type { ColumnChunk } from "#src/data/columns.ts";
import type { Dataset } from "#src/data/dataset.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { boundedBlocks } from "#src/data/persons/boundedRows.ts";
import { personGroups } from "#src/data/persons/personGroups.ts";
import { labelNamesOf, prepare } from "#src/data/schema.ts";
import { changed, rowsOfPart, splitterOf } from "#src/data/split/split.ts";
import { closing } from "#src/resources.ts";
import { type JobRecords, splitIn } from "./jobRecords.ts";

/**
 * Yields model inputs, encoded from float32 codes, with at most `rowsPerPerson` random rows of each person.
 * @param blockRows a block ends with the person who reaches this many rows
 * @throws AlthingError `data.*`
 */
export async function* personsOfJob(
	{ open, records, batchMemoryMiB, scratchFolder, signal }: JobRecords,
	{
		part,
		rowsPerPerson,
		blockRows,
	}: { readonly part: Part; readonly rowsPerPerson: number; readonly blockRows: number },
): AsyncIterable<Dataset> {
	const { description, trainingRows, heldOutRows } = records;
	const labelNames = labelNamesOf(description.label);
	await using source = closing(await open());
	const isInPart = rowsOfPart(splitterOf(splitIn(records), source, description), part);
	const encoder = new FeatureEncoder(description.features);
	let rows = 0;
	const keep = (chunk: ColumnChunk, row: number) => {
		rows++;
		return isInPart(chunk, row);
	};
	const grouping = { memoryMiB: batchMemoryMiB, folder: scratchFolder, signal, keep, labelNames };
	for await (const group of personGroups(source, grouping)) {
		const codes = {
			...group,
			features: group.features.map((code, at) => encoder.rounded(at % encoder.columns.length, code)),
			labels: group.labels.map(Math.fround),
		};
		// Encoding can make a row a thousand times wider, so a group is encoded in pieces.
		for (const block of boundedBlocks(codes, rowsPerPerson, blockRows))
			yield prepare(block, description, source.embeddings);
	}
	if (rows !== trainingRows + heldOutRows) throw changed(source.name);
}
