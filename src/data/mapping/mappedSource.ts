/**
 * A view of a file in the names, units and codes of the shared schema. Each cell is converted on its own, so a mapping
 * cannot change a sensitivity. The raw and canonical cells and the ids pass through untouched, so the train/test split
 * and the overlap sketches describe the file, whatever its mapping.
 */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { type ColumnChunk, delegatingTo, type PassHints, type RecordSource } from "../columns.ts";
import { type ColumnMismatch, wrongColumns } from "../features/sourceColumns.ts";
import type { DatasetSchema } from "../schema.ts";
import { type Conversion, restated } from "./fileSchema.ts";
import { openWithFlaggedGaps } from "./flaggedGaps.ts";
import { listAbsentColumns, type Mapping } from "./keys.ts";

/**
 * @param open opens the file with a schema in its own terms
 * @throws AlthingError as `open`
 */
export async function mappedSource(
	schema: DatasetSchema,
	mapping: Mapping | undefined,
	open: (local: DatasetSchema) => Promise<RecordSource>,
): Promise<RecordSource> {
	if (mapping === undefined) return open(schema);
	const { local, features, label } = restated(schema, mapping);
	const absent = listAbsentColumns(mapping);
	const source = await openWithFlaggedGaps(local, mapping, open).catch((error: unknown) => {
		throw hasCode(error, "data.wrong_columns") ? withMappingAdvice(error as AlthingError, absent) : error;
	});
	const named = "columns" in schema.features ? schema.features.columns : [];
	let next = 0;
	const inFile = named.map(({ name }) => (absent.includes(name) ? undefined : next++));
	const hasGaps = inFile.includes(undefined);
	return {
		...delegatingTo(source),
		// A source that was opened for its keys alone has no feature columns.
		columns: named.length > 0 && source.columns.length > 0 ? named.map(({ name }) => name) : source.columns,
		async *chunks(parts, hints) {
			for await (const chunk of source.chunks(parts, hasGaps ? restateHints(hints, inFile) : hints)) {
				const mapped = converted(chunk, features, label);
				yield hasGaps && chunk.columns.length > 0 ? insertAbsentColumns(mapped, inFile) : mapped;
			}
		},
	};
}

/** For each feature of the schema, its index among the file's features. Undefined if it is absent. */
type FileIndices = readonly (number | undefined)[];

function restateHints(hints: PassHints | undefined, inFile: FileIndices): PassHints | undefined {
	if (hints?.features === undefined) return hints;
	return { ...hints, features: hints.features.flatMap((index) => inFile[index] ?? []) };
}

/** Adds a column of missing values for each absent one. The raw and canonical cells stay those of the file. */
function insertAbsentColumns(chunk: ColumnChunk, inFile: FileIndices): ColumnChunk {
	const { rows, columns, cellDigests, written } = chunk;
	const spread = <T>(values: readonly T[]) =>
		inFile.map((index) => (index === undefined ? undefined : values[index]));
	return {
		...chunk,
		columns: spread(columns).map((codes) => codes ?? new Float64Array(rows).fill(Number.NaN)),
		...(cellDigests && { cellDigests: spread(cellDigests) }),
		// The label's entry follows those of the features.
		...(written && { written: [...spread(written), ...written.slice(columns.length)] }),
	};
}

/** Writes to new arrays, so that decoding a row of a lazy chunk twice does not convert it twice. */
function converted(
	chunk: ColumnChunk,
	features: readonly (Conversion | undefined)[],
	label: Conversion | undefined,
): ColumnChunk {
	const steps: { from: Float64Array; into: Float64Array; convert: Conversion }[] = [];
	const target = (from: Float64Array, convert: Conversion | undefined) => {
		if (convert === undefined) return from;
		const into = new Float64Array(chunk.rows);
		steps.push({ from, into, convert });
		return into;
	};
	const columns = chunk.columns.map((codes, i) => target(codes, features[i]));
	const mapped = { ...chunk, columns, labels: target(chunk.labels, label) };
	const convertRows = (first: number, end: number) => {
		for (const { from, into, convert } of steps)
			for (let row = first; row < end; row++) into[row] = convert(from[row]!);
	};
	const { decode } = chunk;
	if (decode === undefined) {
		convertRows(0, chunk.rows);
		return mapped;
	}
	return {
		...mapped,
		decode(row) {
			decode(row);
			convertRows(row, row + 1);
		},
	};
}

/** Rebuilds a `data.wrong_columns` error from its facts for a model's schema, which cannot be edited. */
export function explainForModel(error: AlthingError, mapping: Mapping | undefined): AlthingError {
	// An error that lists no columns does not advise editing the schema.
	if (error.facts.missing === undefined) return error;

	const rebuilt = wrongColumns(error.facts as ColumnMismatch, false);
	return mapping === undefined ? rebuilt : withMappingAdvice(rebuilt, listAbsentColumns(mapping));
}

function withMappingAdvice({ code, message, facts }: AlthingError, absent: readonly string[]): AlthingError {
	const present = absent.filter((name) => Array.isArray(facts.extra) && facts.extra.includes(name));
	const marked = present
		.map((name) => ` The mapping marks "${name}" as absent, but this file has it.`)
		.join("");
	const advice =
		"The file was read through a mapping, so check the mapping's column names and its `ignore` list first. With `model predict`, you can pass --no-mapping to skip the mapping.";
	return new AlthingError(code, `${message}${marked} ${advice}`, facts);
}
