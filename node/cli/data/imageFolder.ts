/**
 * Presents a folder with a subfolder of images for each class as a table. The table is a file among the records, so the
 * names of the classes are cells like any other, and get the same protection.
 */
import type { Dirent } from "node:fs";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { AlthingError } from "../../../crypto/error.ts";
import { shortList } from "../../../src/data/shortList.ts";
import { IMAGE_NAME } from "../../encoders/images.ts";
import type { Output } from "../common/output.ts";

export const IMAGE_TABLE = "althing-images.csv";
export const IMAGE_COLUMN = "image";
export const CLASS_COLUMN = "label";

const PART_NAME =
	/^(?:train(?:ing)?|test(?:ing)?|val(?:id(?:ation)?)?|dev|eval)(?:[ _-]?(?:set|data|images))?$/i;

interface Listing {
	/** Relative to the folder, with slashes, in ascending order. */
	readonly images: readonly string[];
	readonly otherFiles: number;
}

export function isImageName(name: string): boolean {
	return IMAGE_NAME.test(name);
}

/**
 * Lists a folder without its hidden files.
 * @returns undefined unless the path is a folder that holds mostly images
 * @throws AlthingError `data.bad_image_folder`
 */
export async function imagesIn(folder: string): Promise<Listing | undefined> {
	if (!(await isFolder(folder))) return undefined;
	// The reader of tables explains a folder that cannot be listed.
	const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => []);
	const namesOf = (some: readonly Dirent[]) =>
		some
			.map(({ parentPath, name }) => relative(folder, join(parentPath, name)).split(sep))
			.filter((parts) => !parts.some((part) => part.startsWith(".")))
			.map((parts) => parts.join("/"))
			.filter((name) => name !== IMAGE_TABLE)
			.sort();
	const names = namesOf(entries.filter((entry) => !entry.isDirectory()));
	const images = names.filter(isImageName);

	const linkedFolders: string[] = [];
	for (const name of namesOf(entries.filter((entry) => entry.isSymbolicLink())))
		if (await isFolder(join(folder, name))) linkedFolders.push(name);
	const otherFiles = names.length - images.length - linkedFolders.length;
	if (images.length <= otherFiles) return undefined;

	if (linkedFolders.length === 0) return { images, otherFiles };
	throw new AlthingError(
		"data.bad_image_folder",
		`${folder} has symbolic links to folders, which are not followed: ${shortList(linkedFolders)}. Replace each by the folder itself.`,
		{ folder },
	);
}

async function isFolder(path: string): Promise<boolean> {
	return (await stat(path).catch(() => undefined))?.isDirectory() === true;
}

/**
 * Refuses a layout in which the first subfolder is not the class.
 * @throws AlthingError `data.bad_image_folder`
 */
function requireClassFolders(folder: string, images: readonly string[]): void {
	const loose = images.filter((name) => !name.includes("/")).length;
	if (loose > 0)
		throw new AlthingError(
			"data.bad_image_folder",
			`${folder} has images outside its subfolders (${loose}). Move each into the subfolder of its class, or give a table that has their names and labels.`,
			{ folder },
		);

	// A flat folder named "train" may well hold pictures of trains.
	const paths = images.map((name) => name.split("/"));
	const parts = paths.filter((path) => PART_NAME.test(path[0]!));
	if (parts.length < paths.length && parts.every((path) => path.length === 2)) return;
	const names = [...new Set(parts.map(([first]) => first!))];
	throw new AlthingError(
		"data.bad_image_folder",
		`${folder} has subfolders that look like parts of a split, not like classes: ${shortList(names)}. The node draws its own test set. Give a folder with one subfolder for each class, or a table that has the images' names and labels.`,
		{ folder },
	);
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
	requireClassFolders(folder, images);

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
	const nested = images.filter((name) => name.split("/").length > 2).length;
	if (nested > 0)
		out.note(
			`warning: Images in deeper subfolders take the first subfolder as their class: ${nested}. If that is wrong, give a table that has their names and labels.`,
		);
	if (otherFiles > 0)
		out.note(`warning: Files left out, because they are not PNG, JPEG, TIFF or WebP: ${otherFiles}.`);
	return path;
}
