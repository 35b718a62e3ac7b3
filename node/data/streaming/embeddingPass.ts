/** The pass that embeds every distinct text and image of a new dataset or delivery. */
import { AlthingError } from "#crypto/error.ts";
import { chunksUntil, passEnded } from "#src/data/cancellation.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { withCellCodes } from "#src/data/features/embeddedCells.ts";
import type { EmbeddedColumn } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import { placeNamer, RecordTally } from "#src/data/recordTally.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { closing } from "#src/resources.ts";
import { openEncoder } from "../../encoders/encoder.ts";
import { IMAGE_FAULTS, ImageError, type ImageFault } from "../../encoders/imageFaults.ts";
import { decodeImage, readImage } from "../../encoders/images.ts";
import { CellNumbers, EmbeddingWriter, MAX_CELLS, type StoredEmbeddings } from "../sources/embeddingFile.ts";
import { imageFolderOf, type StreamedLocation, type StreamSettings } from "../sources/location.ts";
import { closingAfter, openLocation } from "../sources/openLocation.ts";

interface Table {
	readonly location: StreamedLocation;
	readonly description: DatasetSchema;
	readonly settings: StreamSettings;
}

export interface EmbeddingRequest extends Table {
	readonly dataset: string;
	/** The most distinct cells of a column. */
	readonly maxCells: number;
	/** In shared memory, the number of records done. */
	readonly progress: Uint32Array;
}

/** Takes each distinct cell of a column once, in the order of its numbers. */
type Take = (content: Buffer) => Promise<void>;

/**
 * Writes one file for each text and image column. The caller deletes them after a failure.
 * @throws AlthingError `data.bad_image`, `data.too_many_cells`, `encoder.*`, or a read error
 */
export async function embedTable(
	request: EmbeddingRequest,
	signal: AbortSignal,
): Promise<StoredEmbeddings[]> {
	const { encodersFolder, embeddingsFolder } = foldersIn(request.settings);
	const columns = embeddedColumnsOf(request.description.features);
	await using opened = new AsyncDisposableStack();
	const parts = [];
	for (const column of columns) {
		const encoder = opened.use(closing(await openEncoder(encodersFolder, column)));
		const writer = opened.use(closing(await EmbeddingWriter.create(embeddingsFolder, request.dataset)));
		const take: Take = async (content) => writer.append(await encoder.embed(content));
		parts.push({ writer, cells: new ColumnCells(column, request, take) });
	}

	await readCells(
		request,
		parts.map(({ cells }) => cells),
		signal,
	);
	return await Promise.all(parts.map(({ writer, cells }) => writer.finish(cells.column.name, cells.numbers)));
}

/**
 * Decodes every image of a table, without an encoder.
 * @throws AlthingError `data.bad_image`, or a read error
 */
export async function checkImages(table: Table): Promise<void> {
	const images = embeddedColumnsOf(table.description.features).filter(({ kind }) => kind === "image");
	await readCells(
		table,
		images.map((column) => new ColumnCells(column, table)),
	);
}

function foldersIn({ encodersFolder, embeddingsFolder }: StreamSettings) {
	if (encodersFolder !== undefined && embeddingsFolder !== undefined)
		return { encodersFolder, embeddingsFolder };
	throw new AlthingError("encoder.not_found", "Text and image columns require a node with a data directory.");
}

async function readCells(
	{ location, description, settings, progress }: Table & Partial<EmbeddingRequest>,
	columns: readonly ColumnCells[],
	signal?: AbortSignal,
): Promise<void> {
	const byName = new Map(columns.map((cells) => [cells.column.name, cells]));
	const schema = withCellCodes(description, ({ name }, cell) => byName.get(name)?.numberOf(cell) ?? 0);
	const inOrder = columnsOf(description.features).map(({ name }) => byName.get(name));
	await closingAfter(openLocation(location, schema, settings, { raw: false, signal }), async (source) => {
		let record = 0;
		for await (const chunk of chunksUntil(source, signal))
			for (let row = 0; row < chunk.rows; row++) {
				if (signal?.aborted) throw passEnded(source.name);
				record++;
				for (const [place, cells] of inOrder.entries())
					await cells?.visit(chunk.columns[place]![row]!, record);
				if (progress) Atomics.store(progress, 0, record);
			}
		await requireImages(source, columns);
	});
}

/** One column's cells, on their way from the reader to the encoder. */
class ColumnCells {
	readonly column: EmbeddedColumn;
	readonly numbers = new CellNumbers();
	readonly faults = new Map<ImageFault, RecordTally>();
	readonly #maxCells: number;
	readonly #imageFolder: string | undefined;
	readonly #take: Take | undefined;
	/** By number, the cells that the reader has met and that are not yet taken. */
	readonly #waiting = new Map<number, string>();
	readonly #faultOf = new Map<number, ImageFault>();

	constructor(
		column: EmbeddedColumn,
		{ location, maxCells }: Table & Partial<EmbeddingRequest>,
		take?: Take,
	) {
		this.column = column;
		this.#maxCells = maxCells ?? MAX_CELLS;
		this.#imageFolder = column.kind === "image" ? requireImageFolder(location, column) : undefined;
		this.#take = take;
	}

	numberOf(cell: string): number {
		const known = this.numbers.find(cell);
		if (known !== undefined) return known;
		if (this.numbers.size >= this.#maxCells)
			throw new AlthingError(
				"data.too_many_cells",
				`Column "${this.column.name}" has more than ${MAX_CELLS} distinct values. Register fewer records.`,
				{ column: this.column.name },
			);
		const number = this.numbers.add(cell);
		this.#waiting.set(number, cell);
		return number;
	}

	/** Takes the cells up to that of a record. @param record its number, from 1 */
	async visit(code: number, record: number): Promise<void> {
		if (Number.isNaN(code)) return;
		for (const [number, cell] of this.#waiting) {
			if (number > code) break;
			this.#waiting.delete(number);
			await this.#read(cell).catch((error: unknown) => {
				if (!(error instanceof ImageError)) throw error;
				this.#faultOf.set(number, error.fault);
			});
		}

		const fault = this.#faultOf.get(code);
		if (fault === undefined) return;
		this.faults.getOrInsertComputed(fault, () => new RecordTally()).add(record);
	}

	async #read(cell: string): Promise<void> {
		if (this.column.kind === "text") return this.#take?.(Buffer.from(cell));
		const file = await readImage(this.#imageFolder!, cell);
		// After a fault the registration fails, and it is quicker to look for the others without the encoder.
		if (this.#take !== undefined && this.#faultOf.size === 0) await this.#take(file);
		else await decodeImage(file, this.column.pixels);
	}
}

function requireImageFolder(location: StreamedLocation, { name }: EmbeddedColumn): string {
	const folder = imageFolderOf(location);
	if (folder !== undefined) return folder;
	throw new AlthingError(
		"data.bad_image",
		`Column "${name}" names image files, so its table must be on disk. Export the table to the folder that contains the images.`,
		{ column: name },
	);
}

async function requireImages({ name, texts }: RecordSource, columns: readonly ColumnCells[]): Promise<void> {
	const found = columns.flatMap(({ column, faults }) =>
		[...faults].map(([fault, tally]) => ({ column, fault, tally })),
	);
	if (found.length === 0) return;

	const placesOf = await placeNamer(
		found.map(({ tally }) => tally),
		texts?.linesOf,
	);
	const lines = found.map(
		({ column, fault, tally }) =>
			`Column "${column.name}": in ${tally.count} ${tally.count === 1 ? "record" : "records"}, the image ${IMAGE_FAULTS[fault]} (${placesOf(tally)}).`,
	);
	throw new AlthingError(
		"data.bad_image",
		[
			`${name} names images that cannot be used.`,
			...lines,
			"Replace these images, or remove their records.",
		].join("\n"),
		{ source: name },
	);
}
