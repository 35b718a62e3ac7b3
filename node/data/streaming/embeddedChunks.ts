/** Embeds the texts and images of a file that is not registered, one chunk at a time. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { ColumnChunk } from "#src/data/columns.ts";
import type { EmbeddedCells } from "#src/data/features/embeddedCells.ts";
import type { EmbeddedColumn, Embeddings } from "#src/data/features/embeddedColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { closing } from "#src/resources.ts";
import { IMAGE_FAULTS, ImageError } from "../../encoders/imageFaults.ts";

interface Embedding {
	readonly embedded: readonly EmbeddedColumn[];
	/** The columns of a chunk. */
	readonly columns: readonly { readonly name: string }[];
	/** Holds the cells that the chunks' codes stand for. */
	readonly cells: EmbeddedCells<DatasetSchema>;
	readonly folders: { readonly images: string; readonly encoders: string };
}

/** @throws AlthingError `model.bad_input` for an image that cannot be read, `encoder.*` */
export async function* embedChunks(
	chunks: AsyncIterable<ColumnChunk>,
	{ embedded, columns, cells, folders }: Embedding,
): AsyncIterable<ColumnChunk & { readonly embeddings?: Embeddings | undefined }> {
	if (embedded.length === 0) return yield* chunks;
	const { openEncoder } = await import("../../encoders/encoder.ts");

	let rowsBefore = 0;
	for await (const chunk of chunks) {
		const vectors = new Map<string, Map<number, Float32Array>>();
		for (const column of embedded) {
			const codes = chunk.columns[columns.findIndex(({ name }) => name === column.name)]!;
			const own = new Map<number, Float32Array>();
			await using encoder = closing(await openEncoder(folders.encoders, column));
			for (const [row, code] of codes.subarray(0, chunk.rows).entries()) {
				if (Number.isNaN(code) || own.has(code)) continue;
				const content = readContent(column, cells.of(column.name)[code]!, folders.images);
				const embedding = content.then((bytes) => encoder.embed(bytes));
				own.set(code, await embedding.catch((error) => refuseImage(error, rowsBefore + row + 1, column)));
			}
			vectors.set(column.name, own);
		}
		yield { ...chunk, embeddings: (column, code) => vectors.get(column)!.get(code)! };
		rowsBefore += chunk.rows;
	}
}

async function readContent({ kind }: EmbeddedColumn, cell: string, folder: string): Promise<Buffer> {
	if (kind === "text") return Buffer.from(cell);
	const { readImage } = await import("../../encoders/images.ts");
	return await readImage(folder, cell);
}

function refuseImage(error: unknown, row: number, { name }: EmbeddedColumn): never {
	if (!(error instanceof ImageError) && !hasCode(error, "data.bad_image")) throw error;
	const fault = error instanceof ImageError ? IMAGE_FAULTS[error.fault] : "cannot be decoded";
	throw new AlthingError(
		"model.bad_input",
		`Row ${row}: the image in column "${name}" ${fault}. Correct the row, or remove it.`,
		{ row, column: name },
	);
}
