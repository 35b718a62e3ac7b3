/** Opens a pair of IDX image and label files as a record source. Both are read into memory. */
import { AlthingError } from "#crypto/error.ts";
import type { ColumnChunk, RecordSource } from "#src/data/columns.ts";
import { requireFeatureCount } from "#src/data/features/sourceColumns.ts";
import { readIdx } from "#src/data/idx.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { requireReadable } from "../files/fileCalls.ts";
import { unreadable } from "../files/fileKind.ts";

const CHUNK_ROWS = 2048;

/** Returns the label file's path, following the MNIST naming convention. */
export function labelsBeside(images: string): string {
	return images.replace(/images([-.])idx3/, "labels$1idx1");
}

/** Checks a new file's labels, whose absence a pass would report as a change. @throws AlthingError `data.unreadable` */
export async function requireLabels(images: string): Promise<void> {
	const path = labelsBeside(images);
	await requireReadable(path).catch((cause: NodeJS.ErrnoException) => {
		throw unreadable(path, `${cause.code}; it must hold the labels of ${images}`, cause);
	});
}

/** @throws AlthingError `data.*` for either file, `data.wrong_feature_count` */
export function openIdx(path: string, description: DatasetSchema): RecordSource {
	if (description.person !== undefined)
		throw new AlthingError(
			"data.missing_person_column",
			`Data file ${path} is in the IDX format, which has no column for the person. Convert it to Parquet or CSV.`,
			{ column: description.person },
		);
	const labelsPath = labelsBeside(path);
	if (labelsPath === path)
		throw new AlthingError(
			"data.wrong_format",
			`Data file ${path} is in the IDX format. Add the image file, named ...-images-idx3-ubyte, and put the label file, named ...-labels-idx1-ubyte, in the same folder.`,
			{ path },
		);
	const { features, labels, labelNames, columns, rows } = readIdx(path, labelsPath);
	requireFeatureCount(columns.length, description);
	const { label } = description;
	const values = labelNames.map((name) =>
		label.kind === "class" ? label.classes.indexOf(name) : Number(name),
	);
	async function* chunks(): AsyncIterable<ColumnChunk> {
		for (let first = 0; first < rows; first += CHUNK_ROWS) {
			const count = Math.min(CHUNK_ROWS, rows - first);
			const pixels = columns.map((_, column) =>
				Float64Array.from({ length: count }, (_, row) => features[(first + row) * columns.length + column]!),
			);
			const digits = Float64Array.from({ length: count }, (_, row) =>
				Number(labelNames[labels[first + row]!]),
			);
			yield {
				rows: count,
				columns: pixels,
				labels: Float64Array.from(labels.subarray(first, first + count), (place) => values[place]!),
				raw: [...pixels, digits].map((cells) => new Float32Array(cells)),
				// Bytes are their own canonical codes.
				cells: [...pixels, digits],
			};
		}
	}
	return { name: `Data file ${path}`, columns, chunks, interrupt: () => {}, close: async () => {} };
}
