/** Passes records to the kernel for a query. No other file of a noisy query sees more than one unit. */

import { chunksUntil } from "../../data/cancellation.ts";
import type { RecordSource } from "../../data/columns.ts";
import type { CodedRecords } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { caseless } from "../../data/features/text.ts";
import { type GroupingOptions, personGroups } from "../../data/persons/personGroups.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { labelNamesOf } from "../../data/schema.ts";
import { PARTITIONS } from "../../privacy/budget/records.ts";
import type { CellLayout } from "../../privacy/kernel/cells.ts";
import { type CellSum, sumCells } from "../../privacy/kernel/sumCells.ts";
import type { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { type QueryColumns, type Question, queryRule } from "./queryCells.ts";
import type { QueryRecords } from "./records.ts";
import type { QuerySpec } from "./spec.ts";

/**
 * Sums records in memory.
 * @param options `layout` replaces the query's own, and `words` draws among a person's rows
 * @throws AlthingError `query.*`, depending only on the columns; `data.no_person`
 */
export function sumRecords(records: QueryRecords, spec: Question, options: SumOptions = {}): CellSum {
	const sum = startSum(records, spec, options);
	sum.add({ ...records.dataset, fields: records.dataset });
	return sum.result();
}

interface SumOptions {
	readonly layout?: CellLayout;
	readonly words?: RandomWords | undefined;
}

function startSum(
	{ dataset, label, features }: QueryColumns,
	spec: Question,
	{ layout, words }: SumOptions = {},
) {
	const { columns, labelNames } = dataset;
	const rule = queryRule({ dataset: { columns, labelNames }, label, features }, spec, words);
	const origin = { reads: PARTITIONS, isByPerson: spec.privacy?.unit === "person" };
	return sumCells({ ...rule, ...(layout && { layout }) }, { features: columns.length, labels: 1 }, origin);
}

/**
 * Returns the same sum as {@link sumRecords}, or one with the same distribution if rows of a person are drawn.
 * @throws AlthingError `query.*`, depending only on the columns; `data.*`
 */
export async function streamedSums(
	source: RecordSource,
	description: DatasetSchema,
	spec: QuerySpec,
	pass: Pick<GroupingOptions, "memoryMiB" | "folder" | "signal">,
): Promise<CellSum> {
	const { label } = description;
	const labelNames = labelNamesOf(label);
	const isByPerson = spec.privacy.unit === "person";
	const read = placesIn(source.columns, spec);
	const all = columnsOf(description.features);
	const features = read.map((place) => all[place]!);
	const narrow = narrowed(source, read);

	const sum = startSum({ dataset: { columns: narrow.columns, labelNames }, label, features }, spec);
	const blocks = isByPerson ? personGroups(narrow, pass) : rowBlocks(narrow, pass.signal);
	for await (const block of blocks) sum.add({ ...block, fields: block });
	return sum.result();
}

/** Returns the indices of the columns that a query names, in any case. */
function placesIn(columns: readonly string[], spec: QuerySpec): number[] {
	const users = [
		...spec.where,
		...("column" in spec ? [spec] : []),
		...("columns" in spec ? spec.columns : []),
		...("by" in spec ? [spec.by].flat() : []),
	];
	const named = new Set(users.map(({ column }) => caseless(column)));
	return columns.flatMap((name, place) => (named.has(caseless(name)) ? [place] : []));
}

type NarrowSource = Pick<RecordSource, "name" | "columns" | "chunks" | "interrupt">;

/** Returns a source that has only the features at these places. */
function narrowed(source: RecordSource, places: readonly number[]): NarrowSource {
	return {
		name: source.name,
		columns: places.map((place) => source.columns[place]!),
		interrupt: () => source.interrupt(),
		async *chunks() {
			for await (const { rows, columns, labels, persons } of source.chunks(undefined, { features: places }))
				yield { rows, labels, columns: places.map((place) => columns[place]!), ...(persons && { persons }) };
		},
	};
}

async function* rowBlocks(
	source: NarrowSource,
	signal?: AbortSignal,
): AsyncIterable<Pick<CodedRecords, "features" | "labels" | "rows">> {
	for await (const { rows, columns, labels } of chunksUntil(source, signal))
		yield { features: interleave(columns, rows), labels, rows };
}

function interleave(columns: readonly Float64Array[], rows: number): Float64Array {
	if (columns.length === 1) return columns[0]!;

	const features = new Float64Array(rows * columns.length);
	for (const [i, column] of columns.entries())
		for (let row = 0; row < rows; row++) features[row * columns.length + i] = column[row]!;
	return features;
}
