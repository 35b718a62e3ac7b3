/** What a network with text or image columns needs besides its weights: encoders, for predictions and in its export. */
import { readFile } from "node:fs/promises";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { EmbeddedCells } from "#src/data/features/embeddedCells.ts";
import type { EmbeddedColumn } from "#src/data/features/embeddedColumns.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ModelArtifact, PredictedRow } from "../../api/jobs/models.ts";
import { readEncoder } from "../../encoders/installed.ts";
import { PREDICT_SCRIPT } from "../../encoders/recipe.ts";
import { BINARY, textFile } from "../exportedFiles.ts";
import { codesOf, encodedCodes } from "../rows.ts";

export interface Encoders {
	readonly folder: string;
	/** Embeds texts in UTF-8, or image files, on another thread. */
	embed(column: EmbeddedColumn, contents: readonly Uint8Array[]): Promise<Float32Array[]>;
}

/**
 * Encodes rows as `featuresOf` does. The cell of an image holds its file in Base64, so that no caller can make the node
 * read a path.
 * @throws AlthingError `model.bad_input`, `encoder.*`
 */
export async function embeddedFeatures(
	rows: readonly PredictedRow[],
	description: DatasetSchema,
	encoders: Encoders,
): Promise<Float32Array<ArrayBuffer>> {
	const cells = new EmbeddedCells(description);
	const codes = codesOf(rows, cells.schema);

	const embeddings = new Map<string, Float32Array[]>();
	for (const column of embeddedColumnsOf(description.features)) {
		const contents = cells
			.of(column.name)
			.map((cell) => Buffer.from(cell, column.kind === "text" ? "utf8" : "base64"));
		const embedded = await encoders.embed(column, contents).catch((error: unknown) => {
			if (!hasCode(error, "data.bad_image")) throw error;
			throw new AlthingError(
				"model.bad_input",
				`Column "${column.name}": ${(error as Error).message} Send the contents of each image file in Base64.`,
			);
		});
		embeddings.set(column.name, embedded);
	}
	return encodedCodes(codes, description, (column, code) => embeddings.get(column)![code]!);
}

/**
 * Returns the script and the encoders with which an exported ONNX model takes raw text and images.
 * @throws AlthingError `encoder.not_found`, `encoder.damaged`
 */
export async function encoderArtifacts(
	{ features }: DatasetSchema,
	folder: string,
): Promise<ModelArtifact[]> {
	const columns = embeddedColumnsOf(features);
	if (columns.length === 0) return [];

	const artifacts = [textFile("predict.py", "text/x-python", await readFile(PREDICT_SCRIPT, "utf8"))];
	const pinned = new Map(
		columns.flatMap(({ encoder }) => (encoder ? [[encoder.sha256, encoder] as const] : [])),
	);
	for (const [sha256, encoder] of pinned)
		for (const [name, bytes] of (await readEncoder(folder, encoder)).files)
			artifacts.push({ name: `encoder-${sha256.slice(0, 8)}.${name}`, mediaType: BINARY, bytes });
	return artifacts;
}
