/** Puts the images that rows name into the rows, because the node reads no file for a prediction. */
import { stat } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { codeOf } from "#src/data/features/cellCodes.ts";
import { rulesOf } from "#src/data/features/embeddedColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { PredictedRow } from "../../api/jobs/models.ts";
import { IMAGE_FAULTS, ImageError } from "../../encoders/imageFaults.ts";
import { readImage, shrinkImage } from "../../encoders/images.ts";
import type { CheckedRows } from "../../models/predictionFiles/rowsFile.ts";
import type { Output } from "../common/output.ts";
import { imagesIn, isImageFile } from "../data/imageListing.ts";
import { unreadFormatOf, unreadText } from "../data/unreadImages.ts";

/**
 * Returns one row for an image file, or for each image in a folder, with their names.
 * @returns undefined for any other path, and unless the model reads one image and nothing else
 * @throws AlthingError `usage.invalid_file`, `data.bad_image_folder`
 */
export async function rowsOfImages(
	path: string,
	schema: DatasetSchema,
	out: Pick<Output, "note">,
): Promise<(CheckedRows & { readonly files: readonly string[] }) | undefined> {
	const [column, second] = featureComputation(schema).inputs;
	if (column?.kind !== "image" || second !== undefined) return undefined;
	const listing = await imagesIn(path);
	if (listing === undefined && unreadFormatOf(path))
		throw new AlthingError(
			"usage.invalid_file",
			`${path} has an unsupported format. ${unreadText(path, [path])}`,
			{ path },
		);
	for (const notice of listing?.notices ?? []) out.note(notice);

	const files =
		listing?.images.map(({ name }) => name) ?? ((await isImageFile(path)) ? [basename(path)] : undefined);
	const blocks = () => [files!.map((file) => ({ [column.name]: file }))];
	const names = { columns: ["file"], read: () => files!.map((file) => [file]) };
	return files && { count: files.length, blocks, names, outsideCohort: undefined, files };
}

/**
 * Replaces the names of images by their contents, at the encoder's size and in Base64.
 * @param path the file or folder of the rows
 * @returns rows whose blocks throw AlthingError `usage.invalid_file`
 */
export async function withImages(
	rows: CheckedRows,
	path: string,
	schema: DatasetSchema,
): Promise<CheckedRows> {
	const images = featureComputation(schema).inputs.flatMap((column, place) =>
		column.kind === "image" ? { ...column, place, codeOf: codeOf(column), rules: rulesOf(column) } : [],
	);
	if (images.length === 0) return rows;
	const folder = (await stat(path).catch(() => undefined))?.isDirectory() ? path : dirname(path);

	async function filled(given: PredictedRow, number: number): Promise<PredictedRow> {
		const row = structuredClone(given);
		for (const { name, place, pixels, codeOf, rules } of images) {
			const key = Array.isArray(row) ? place : name;
			const cell = String(Reflect.get(row, key) ?? "");
			if (Number.isNaN(codeOf(cell))) continue;
			try {
				const shrunk = await shrinkImage(await readImage(folder, cell), pixels, rules);
				Reflect.set(row, key, shrunk.toString("base64"));
			} catch (error) {
				if (!(error instanceof ImageError)) throw error;
				const message = `${path}, row ${number}: the image in column "${name}" ${IMAGE_FAULTS[error.fault]}.`;
				throw new AlthingError("usage.invalid_file", message, { path });
			}
		}
		return row;
	}

	async function* blocks(): AsyncIterable<PredictedRow[]> {
		let number = 0;
		for await (const block of rows.blocks()) for (const row of block) yield [await filled(row, ++number)];
	}

	// As with other cells, a bad one is found before any output.
	for await (const _ of blocks());
	return { ...rows, blocks };
}
