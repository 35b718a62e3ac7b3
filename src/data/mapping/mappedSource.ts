/**
 * A view of a file in the names, units and codes of the shared schema. Each cell is converted on its own, so a mapping
 * cannot change a sensitivity. The raw and canonical cells and the ids pass through untouched, so the train/test split
 * and the overlap sketches describe the file, whatever its mapping.
 */
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { type ColumnChunk, delegatingTo, type RecordSource } from "../columns.ts";
import type { DatasetSchema } from "../schema.ts";
import { type Conversion, restated } from "./fileSchema.ts";
import type { Mapping } from "./keys.ts";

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
	const source = await open(local).catch((error: unknown) => {
		throw hasCode(error, "data.wrong_columns") ? withMappingAdvice(error as AlthingError) : error;
	});
	const named = "columns" in schema.features ? schema.features.columns : [];
	return {
		...delegatingTo(source),
		columns: source.columns.map((name, i) => named[i]?.name ?? name),
		async *chunks(parts, options) {
			for await (const chunk of source.chunks(parts, options)) yield converted(chunk, features, label);
		},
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

function withMappingAdvice({ code, message, facts }: AlthingError): AlthingError {
	const advice =
		"The file was read through a mapping, so check the mapping's column names and its `ignore` list first. `model predict` takes --no-mapping.";
	return new AlthingError(code, `${message} ${advice}`, facts);
}
