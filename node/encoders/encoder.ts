/** Opens the encoder of a schema's text or image column. */
import { AlthingError } from "../../crypto/error.ts";
import { type EmbeddedColumn, rulesOf } from "../../src/data/features/embeddedColumns.ts";
import { closing } from "../../src/resources.ts";
import { hashedWords } from "./hashedWords.ts";
import { ImageError } from "./imageFaults.ts";
import { decodeImage } from "./images.ts";
import { readEncoder } from "./installed.ts";
import { MODEL_FILE, type Recipe } from "./recipe.ts";

export interface Encoder {
	/**
	 * Returns an embedding of length 1, which depends on this record alone. A text without words may yield zeros.
	 * @param content a text in UTF-8, or an image file
	 * @throws ImageError; AlthingError `encoder.failed`
	 */
	embed(content: Buffer): Promise<Float32Array>;
	close(): Promise<void>;
}

/** Rounding to float32 must not take the norm above 1. */
const LENGTH = 1 - 2 ** -23;

/**
 * @param folder the node's encoders
 * @throws AlthingError `encoder.not_found`, `encoder.damaged`, `encoder.mismatch`
 */
export async function openEncoder(folder: string, column: EmbeddedColumn): Promise<Encoder> {
	const { encoder: pinned, width } = column;
	if (pinned === undefined)
		return {
			embed: async (text) => normalized(hashedWords(String(text), width, rulesOf(column))),
			close: async () => {},
		};

	const { recipe, files } = await readEncoder(folder, pinned);
	requireFit(column, recipe);
	const graph = await (await import("./graph.ts")).openGraph(files.get(MODEL_FILE)!);
	let sumsOf: (content: Buffer) => Promise<Float64Array>;
	if (recipe.kind === "text") {
		const encode = (await import("./textEncoder.ts")).textEncoder(graph, files, recipe);
		sumsOf = (text) => encode(String(text));
	} else {
		const encode = (await import("./imageEncoder.ts")).imageEncoder(graph, recipe);
		sumsOf = async (file) => encode(await decodeImage(file, recipe.pixels, recipe.version));
	}

	return {
		async embed(content) {
			// The libraries' errors may quote the record.
			const sums = await sumsOf(content).catch((error: unknown) => {
				if (error instanceof ImageError) throw error;
			});
			if (sums?.length === width && sums.every(Number.isFinite)) return normalized(sums);
			throw new AlthingError(
				"encoder.failed",
				`The encoder ${pinned.name} fails on a cell of column "${column.name}". Choose another encoder.`,
				{ name: pinned.name },
			);
		},
		close: graph.close,
	};
}

/** Embeds a few texts or image files. @throws as {@link openEncoder} and {@link Encoder.embed} */
export async function embedAll(
	folder: string,
	column: EmbeddedColumn,
	contents: readonly Uint8Array[],
): Promise<Float32Array[]> {
	await using encoder = closing(await openEncoder(folder, column));
	const embeddings: Float32Array[] = [];
	for (const content of contents) embeddings.push(await encoder.embed(Buffer.from(content)));
	return embeddings;
}

/** @throws AlthingError `encoder.mismatch` */
function requireFit(column: EmbeddedColumn, recipe: Recipe): void {
	const shapeOf = (one: EmbeddedColumn | Recipe) =>
		`kind: ${one.kind}, width: ${one.width}${one.kind === "image" ? `, pixels: ${one.pixels}` : ""}${one.version === 2 ? ", version: 2" : ""}`;
	if (shapeOf(column) === shapeOf(recipe)) return;
	throw new AlthingError(
		"encoder.mismatch",
		`Column "${column.name}" does not fit its encoder. Give it \`${shapeOf(recipe)}\`${recipe.version < rulesOf(column) ? " and no version" : ""} in the schema.`,
		{ column: column.name },
	);
}

function normalized(sums: Float64Array): Float32Array {
	const norm = Math.sqrt(sums.reduce((sum, value) => sum + value * value, 0));
	return Float32Array.from(sums, (value) => (norm === 0 ? 0 : (LENGTH * value) / norm));
}
