/**
 * Presents a folder with a subfolder of images for each class as a table. The table is a file among the records, so the
 * names of the classes are cells like any other, and get the same protection.
 */
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { AlthingError } from "../../../crypto/error.ts";
import type { Output } from "../common/output.ts";

export const IMAGE_TABLE = "althing-images.csv";
export const IMAGE_COLUMN = "image";
export const CLASS_COLUMN = "label";

const IMAGE_NAME = /\.(?:png|jpe?g|tiff?|webp)$/i;

interface Listing {
	/** Relative to the folder, with slashes, in ascending order. */
	readonly images: readonly string[];
	readonly otherFiles: number;
}

export function isImageName(name: string): boolean {
	return IMAGE_NAME.test(name);
}

/** Lists a folder without its hidden files. Returns undefined unless the path is a folder that holds mostly images. */
export async function imagesIn(folder: string): Promise<Listing | undefined> {
	if (!(await stat(folder).catch(() => undefined))?.isDirectory()) return undefined;
	// The reader of tables explains a folder that cannot be listed.
	const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => []);
	const names = entries
		.filter((entry) => !entry.isDirectory())
		.map(({ parentPath, name }) => relative(folder, join(parentPath, name)).split(sep))
		.filter((parts) => !parts.some((part) => part.startsWith(".")))
		.map((parts) => parts.join("/"))
		.filter((name) => name !== IMAGE_TABLE);
	const images = names.filter(isImageName).sort();
	const otherFiles = names.length - images.length;
	return images.length > otherFiles ? { images, otherFiles } : undefined;
}

/**
 * Writes the table of a folder of images, unless it is up to date.
 * @returns its path, or undefined if the path is anything else
 * @throws AlthingError `data.bad_image_folder`
 */
export async function writeImageTable(
	folder: string,
	out: Pick<Output, "note">,
): Promise<string | undefined> {
	const listing = await imagesIn(folder);
	if (listing === undefined) return undefined;
	const { images, otherFiles } = listing;
	const loose = images.filter((name) => !name.includes("/")).length;
	if (loose > 0)
		throw new AlthingError(
			"data.bad_image_folder",
			`${folder} has images outside its subfolders (${loose}). Move each into the subfolder of its class, or give a table that has their names and labels.`,
			{ folder },
		);

	const path = join(folder, IMAGE_TABLE);
	const quoted = (cell: string) => `"${cell.replaceAll('"', '""')}"`;
	const lines = images.map((name) => `${quoted(name)},${quoted(name.split("/")[0]!)}\n`);
	const text = `${IMAGE_COLUMN},${CLASS_COLUMN}\n${lines.join("")}`;
	if ((await readFile(path, "utf8").catch(() => undefined)) !== text)
		await writeFile(path, text).catch((cause: NodeJS.ErrnoException) => {
			throw new AlthingError(
				"data.bad_image_folder",
				`Cannot write the list of images to ${path} (${cause.code}). Allow it, or put a table with their names and labels in a folder above.`,
				{ folder },
				{ cause },
			);
		});

	out.note(`Listed ${images.length} images in ${path}.`);
	if (otherFiles > 0)
		out.note(`warning: Files left out, because they are not PNG, JPEG, TIFF or WebP: ${otherFiles}.`);
	return path;
}
