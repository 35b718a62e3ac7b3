/** Finds the images of a folder, and tells them from the files that people keep beside them. */
import { open, readdir, stat } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { shortList } from "#src/data/shortList.ts";
import { ImageError, type ImageFault } from "../../encoders/imageFaults.ts";
import {
	BARE_NAME,
	DICOM_NAME,
	DICOM_START_BYTES,
	dicomFactsOf,
	IMAGE_NAME,
	isDicom,
	readImage,
} from "../../encoders/images.ts";
import { IMAGE_TABLE } from "../common/imageTable.ts";
import { unreadFormatOf, unreadText } from "./unreadImages.ts";

export { IMAGE_TABLE };

/** What file managers and archives leave in a folder. */
const HOUSEKEEPING = /(?:^|\/)(?:thumbs\.db|desktop\.ini|dicomdir|.*:zone\.identifier)$/i;

export interface ListedImage {
	/** Relative to the folder, with slashes. */
	readonly name: string;
	/** Present for a DICOM file. */
	readonly dicom?: { readonly patient?: string | undefined; readonly fault?: ImageFault };
}

export interface Listing {
	/** In ascending order. */
	readonly images: readonly ListedImage[];
	/** What was left out, for the operator. */
	readonly notices: readonly string[];
}

/** Whether a file is an image by its name or, if that says nothing, by its first bytes. */
export async function isImageFile(path: string): Promise<boolean> {
	if (IMAGE_NAME.test(path)) return true;
	if (!BARE_NAME.test(path) || !(await statOf(path))?.isFile()) return false;
	await using file = await open(path).catch(() => undefined);
	return file !== undefined && isDicom((await file.read(Buffer.alloc(DICOM_START_BYTES))).buffer);
}

/**
 * Lists a folder without its hidden files.
 * @returns undefined unless the path is a folder that holds mostly images, apart from their sidecars
 * @throws AlthingError `data.bad_image_folder`
 */
export async function imagesIn(folder: string): Promise<Listing | undefined> {
	if (!(await statOf(folder))?.isDirectory()) return undefined;
	const { files, linkedFolders } = await contentsOf(folder);
	const readable = new Set<string>();
	for (const name of files)
		if (!HOUSEKEEPING.test(name) && (await isImageFile(join(folder, name)))) readable.add(name);

	const besideReadable = besideOneOf([...readable]);
	const unread = new Set(files.filter((name) => unreadFormatOf(name) && !besideReadable(name)));
	const isSidecar = besideOneOf([...readable, ...unread]);
	const strangers = files.filter(
		(name) => !readable.has(name) && !unread.has(name) && !HOUSEKEEPING.test(name) && !isSidecar(name),
	);
	if (readable.size + unread.size <= strangers.length) return undefined;

	if (linkedFolders.length > 0)
		throw badFolder(
			folder,
			`has symbolic links to folders, which are not followed: ${shortList(linkedFolders)}. Replace each by the folder itself.`,
		);
	if (unread.size >= readable.size)
		throw badFolder(folder, `contains images in an unsupported format. ${unreadText(folder, [...unread])}`);

	const images = await withDicomFacts(folder, [...readable]);
	if (images.length === 0)
		throw badFolder(folder, "contains only DICOM files without pixel data, such as reports.");
	const listed = new Set(images.map(({ name }) => name));
	const skipped = files.filter((name) => !listed.has(name) && !unread.has(name));
	return { images, notices: noticesOf(folder, [...listed], skipped, [...unread]) };
}

export function badFolder(folder: string, problem: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"data.bad_image_folder",
		`${folder} ${problem}`,
		{ folder },
		cause ? { cause } : {},
	);
}

function statOf(path: string) {
	return stat(path).catch(() => undefined);
}

async function contentsOf(folder: string): Promise<{ files: string[]; linkedFolders: string[] }> {
	// The reader of tables explains a folder that cannot be listed.
	const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => []);
	const [files, linkedFolders]: [string[], string[]] = [[], []];
	for (const entry of entries) {
		const path = join(entry.parentPath, entry.name);
		const name = relative(folder, path).split(sep).join("/");
		if (entry.isDirectory() || name === IMAGE_TABLE || /(?:^|\/)\./.test(name)) continue;
		(entry.isSymbolicLink() && (await statOf(path))?.isDirectory() ? linkedFolders : files).push(name);
	}
	return { files: files.sort(), linkedFolders: linkedFolders.sort() };
}

function stemOf(name: string): string {
	return name.replace(/\.[a-z][a-z\d]*(?:\.gz)?$/i, "");
}

/**
 * Builds the test whether a file is named after an image, as `1.json` or `1.png.json` is after `1.png`. Annotations may
 * have a folder of their own. A table does not count, unless it is in the subfolder of a class: its image may be its plot.
 */
function besideOneOf(images: readonly string[]): (name: string) => boolean {
	const lastOf = (name: string) => name.slice(name.lastIndexOf("/") + 1);
	const paths = new Set(images.flatMap((name) => [name, stemOf(name)]));
	const lasts = new Set([...paths].map(lastOf));
	return (name) => {
		if (/\.(?:[ct]sv|parquet|xlsx|jsonl|ndjson)(?:\.gz)?$/i.test(name))
			return /^[^=]+\//.test(name) && paths.has(stemOf(name));
		return unreadFormatOf(name) ? paths.has(stemOf(name)) : lasts.has(lastOf(stemOf(name)));
	};
}

/** Leaves out DICOM files without pixels, and the previews of the others. */
async function withDicomFacts(folder: string, names: readonly string[]): Promise<ListedImage[]> {
	const isDicomName = (name: string) => DICOM_NAME.test(name) || !IMAGE_NAME.test(name);
	const stems = new Set(names.filter(isDicomName).map(stemOf));
	const images: ListedImage[] = [];
	for (const name of names) {
		if (!isDicomName(name)) {
			if (!stems.has(stemOf(stemOf(name))) && !stems.has(stemOf(name))) images.push({ name });
			continue;
		}

		try {
			const { patient, isImage } = await dicomFactsOf(await readImage(folder, name));
			if (isImage) images.push({ name, dicom: { patient } });
		} catch (error) {
			if (!(error instanceof ImageError)) throw error;
			images.push({ name, dicom: { fault: error.fault } });
		}
	}
	return images;
}

function noticesOf(folder: string, images: string[], skipped: string[], unread: string[]): string[] {
	const endingOf = (name: string) => /\.[a-z][a-z\d]{0,7}$/i.exec(name)?.[0].toLowerCase() ?? "other";
	const counts = [...Map.groupBy(skipped, endingOf)].map(([ending, { length }]) => `${length} ${ending}`);
	const twins = images.length - new Set(images.map(stemOf)).size;
	return [
		skipped.length > 0 && `Skipped sidecar files and other files that are not images: ${shortList(counts)}.`,
		unread.length > 0 &&
			`warning: Some images were skipped, because their format is not supported. ${unreadText(folder, unread)}`,
		twins > 0 &&
			`warning: Images that have the same name as an image in another format: ${twins}. If they are duplicates, keep only one of each.`,
	].filter((notice) => notice !== false);
}
