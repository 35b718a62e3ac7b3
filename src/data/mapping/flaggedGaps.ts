/** Applies a mapping's `missingIf`: a cell is missing where another column of its record is checked. */
import { type ColumnChunk, delegatingTo, type RecordSource } from "../columns.ts";
import type { YesNoColumn } from "../features/featureColumns.ts";
import type { DatasetSchema } from "../schema.ts";
import { entriesOf, type Mapping } from "./keys.ts";

/** For each feature and then the label, the indices of its flags among the columns that are read. */
type FlagIndices = readonly (readonly number[])[];

/**
 * Reads the flags as further features, and yields only the schema's own.
 * @param local the schema in the file's terms, which ignores the flags
 */
export async function openWithFlaggedGaps(
	local: DatasetSchema,
	mapping: Mapping,
	open: (local: DatasetSchema) => Promise<RecordSource>,
): Promise<RecordSource> {
	const { features, label, ignore = [] } = local;
	if (!("columns" in features)) return open(local);
	const flagsOf = new Map([...entriesOf(mapping)].map(([name, one]) => [one.column ?? name, one.missingIf]));
	const names = [...features.columns.map(({ name }) => name), label.kind === "none" ? "" : label.column];
	const flags = [...new Set(names.flatMap((name) => flagsOf.get(name) ?? []))];
	if (flags.length === 0) return open(local);

	const width = features.columns.length;
	const indices = names.map((name) => flagsOf.get(name)?.map((flag) => width + flags.indexOf(flag)) ?? []);
	const source = await open({
		...local,
		features: { ...features, columns: [...features.columns, ...flags.map(describeFlag)] },
		ignore: ignore.filter((name) => !flags.includes(name)),
	});
	return {
		...delegatingTo(source),
		columns: source.columns.slice(0, width),
		async *chunks(parts, hints) {
			const wanted = hints?.features && [...new Set([...hints.features, ...indices.flat()])];
			for await (const chunk of source.chunks(parts, wanted ? { ...hints, features: wanted } : hints))
				yield chunk.columns.length === 0 ? chunk : blankFlagged(chunk, indices);
		},
	};
}

function describeFlag(name: string): YesNoColumn {
	return { kind: "yes-no", name, yes: ["1", "Checked"], no: ["0", "Unchecked"] };
}

function blankFlagged(chunk: ColumnChunk, indices: FlagIndices): ColumnChunk {
	const { columns, labels, cellDigests, written, decode } = chunk;
	const width = indices.length - 1;
	const originals = [...columns.slice(0, width), labels];
	// The source may share its arrays with the cells that the split hashes.
	const copies = originals.map((codes, i) => (indices[i]!.length === 0 ? codes : codes.slice()));
	const blankRow = (row: number) => {
		decode?.(row);
		for (const [i, flags] of indices.entries()) {
			const isFlagged = flags.some((flag) => columns[flag]![row] === 1);
			if (flags.length > 0) copies[i]![row] = isFlagged ? Number.NaN : originals[i]![row]!;
		}
	};
	if (decode === undefined) for (let row = 0; row < chunk.rows; row++) blankRow(row);
	return {
		...chunk,
		columns: copies.slice(0, width),
		labels: copies[width]!,
		...(cellDigests && { cellDigests: cellDigests.slice(0, width) }),
		...(written && { written: [...written.slice(0, width), ...written.slice(columns.length)] }),
		...(decode && { decode: blankRow }),
	};
}
