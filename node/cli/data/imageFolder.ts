/**
 * Presents a folder with a subfolder of images for each class as a table. The table is a file among the records, so the
 * names of the classes are cells like any other, and get the same protection.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { shortList } from "#src/data/shortList.ts";
import { IMAGE_FAULTS } from "../../encoders/imageFaults.ts";
import type { Output } from "../common/output.ts";
import { writeInPlace } from "../common/outputFiles.ts";
import { badFolder, IMAGE_TABLE, imagesIn, type ListedImage } from "./imageListing.ts";

export const IMAGE_COLUMN = "image";
export const CLASS_COLUMN = "label";
const PERSON_COLUMN = "PatientID";

const PART_NAME =
	/^(?:(?:seg|images?|data)[ _-])?(?:train(?:ing)?|test(?:ing)?|val(?:id(?:ation)?)?|dev|eval|holdout)(?:[ _-]?(?:set|data|images))?$/i;
const OWN_TABLE = "pass a table that lists the images' names and labels";

export interface ImageTable {
	readonly path: string;
	/** The column that identifies persons, if the images state their patients. */
	readonly person?: string;
}

interface Labeled {
	readonly rows: readonly (ListedImage & { readonly label: string })[];
	readonly notices: readonly string[];
}

/**
 * Writes the table of a folder of images, unless it is up to date.
 * @returns undefined if the path is anything else
 * @throws AlthingError `data.bad_image_folder`
 */
export async function writeImageTable(
	folder: string,
	out: Pick<Output, "note">,
): Promise<ImageTable | undefined> {
	const listing = await imagesIn(folder);
	if (listing === undefined) return undefined;
	const { rows, notices } = labeled(folder, listing.images);
	const hasPersons = rows.some(({ dicom }) => dicom?.patient !== undefined);

	const path = join(folder, IMAGE_TABLE);
	const quoted = (cell: string) => `"${cell.replaceAll('"', '""')}"`;
	const lineOf = (cells: string[]) => `${cells.slice(0, hasPersons ? 3 : 2).join()}\n`;
	const lines = rows.map(({ name, label, dicom }) => lineOf([name, label, dicom?.patient ?? ""].map(quoted)));
	const text = lineOf([IMAGE_COLUMN, CLASS_COLUMN, PERSON_COLUMN]) + lines.join("");
	if ((await readFile(path, "utf8").catch(() => undefined)) !== text)
		await writeInPlace(path, text).catch((cause: NodeJS.ErrnoException) => {
			const problem = `needs a list of its images, but ${IMAGE_TABLE} cannot be written there (${cause.code}). Grant write access, or put a table with the images' names and labels in a parent folder.`;
			throw badFolder(folder, problem, cause);
		});

	out.note(`Listed ${rows.length} images in ${path}.`);
	for (const notice of [...listing.notices, ...notices]) out.note(notice);
	requirePatients(folder, rows, hasPersons);
	if (rows.some(({ dicom }) => dicom)) out.note(patientsNotice(rows));
	return { path, ...(hasPersons && { person: PERSON_COLUMN }) };
}

/**
 * Takes each image's class from its first subfolder, or from the one below the parts of a split.
 * @throws AlthingError `data.bad_image_folder`
 */
function labeled(folder: string, images: readonly ListedImage[]): Labeled {
	const paths = images.map(({ name }) => name.split("/"));
	const loose = paths.filter((path) => path.length === 1).length;
	if (loose > 0)
		throw badFolder(
			folder,
			`has images outside its subfolders (${loose}). Move each into the subfolder of its class, or ${OWN_TABLE}.`,
		);

	const isSplit = requireClassesOrParts(folder, paths);
	const level = isSplit ? 1 : 0;
	const rows = images.flatMap((image, i) =>
		paths[i]!.length > level + 1 ? { ...image, label: paths[i]![level]! } : [],
	);
	const nested = paths.filter((path) => path.length > level + 2).length;
	const notices = isSplit ? splitNotices(paths) : [];
	if (nested > 0)
		notices.push(
			`warning: Images in nested subfolders (${nested}) use the name of the top subfolder ${isSplit ? "within their split " : ""}as their class. If that is wrong, ${OWN_TABLE}.`,
		);
	return { rows, notices };
}

/**
 * @returns whether the first subfolders are the parts of a split
 * @throws AlthingError `data.bad_image_folder` if they are neither all classes, nor parts that hold classes
 */
function requireClassesOrParts(folder: string, paths: readonly string[][]): boolean {
	const parts = paths.filter(([first]) => PART_NAME.test(first!));
	const holdClasses = parts.some((path) => path.length > 2);
	const isAll = parts.length === paths.length;
	// A flat folder named "train" may well hold pictures of trains.
	if (isAll === holdClasses) return isAll;
	throw badFolder(
		folder,
		`has subfolders that look like train/test splits instead of classes: ${shortList(distinctAt(parts, 0))}. ${isAll ? "Give each a subfolder for each class" : "Move the other subfolders away"}, or ${OWN_TABLE}.`,
	);
}

function splitNotices(paths: readonly string[][]): string[] {
	const inClasses = paths.filter((path) => path.length > 2);
	const byPart = [...Map.groupBy(inClasses, ([part]) => part!)];
	const classes = byPart.map(([, ofPart]) => new Set(distinctAt(ofPart, 1)));
	const partial = distinctAt(inClasses, 1).filter((name) => !classes.every((some) => some.has(name)));
	const unlabeled = paths.length - inClasses.length;
	return [
		`Merged the splits ${shortList(byPart.map(([part, { length }]) => `${part} (${length})`))}. The node draws its own test set from all of them.`,
		unlabeled > 0 && `warning: Images skipped because they are not in a class subfolder: ${unlabeled}.`,
		partial.length > 0 &&
			`warning: Classes that appear in only some splits: ${shortList(partial)}. If they are spelled differently, rename their folders.`,
	].filter((notice) => notice !== false);
}

function distinctAt(paths: readonly string[][], level: number): string[] {
	return [...new Set(paths.map((path) => path[level]!))];
}

/**
 * An image of an unknown patient may be any other's, so it cannot count as a person of its own.
 * @throws AlthingError `data.bad_image_folder`
 */
function requirePatients(folder: string, rows: readonly ListedImage[], hasPersons: boolean): void {
	const placesOf = (isConcerned: (row: ListedImage) => boolean) => {
		const lines = rows.flatMap((row, i) => (isConcerned(row) ? i + 2 : []));
		return `${lines.length === 1 ? "line" : "lines"} ${shortList(lines, 3)} of ${IMAGE_TABLE}`;
	};
	const fault = rows.find(({ dicom }) => dicom?.fault)?.dicom?.fault;
	if (fault !== undefined)
		throw badFolder(
			folder,
			`has DICOM files that cannot be read (${placesOf(({ dicom }) => dicom?.fault === fault)}). Each ${IMAGE_FAULTS[fault]}. Replace or remove them.`,
		);

	const isUnknown = ({ dicom }: ListedImage) => dicom?.patient === undefined;
	if (hasPersons && rows.some(isUnknown))
		throw badFolder(
			folder,
			`has images with a PatientID and images without (${placesOf(isUnknown)}), so privacy cannot be per patient. Remove the latter, or fill in a copy of that table and pass it with --image ${IMAGE_COLUMN} --person ${PERSON_COLUMN}.`,
		);
}

function patientsNotice(rows: readonly ListedImage[]): string {
	const patients = new Set(rows.flatMap(({ dicom }) => dicom?.patient ?? [])).size;
	const remedy = "Pass a table that lists each image's patient, and select that column with --person.";
	if (patients === 0)
		return `warning: No DICOM file has a PatientID, so the privacy guarantee is per image, not per patient. ${remedy}`;
	if (patients === 1 && rows.length > 1)
		return `warning: All DICOM files have the same PatientID, so they count as one person. Was it overwritten? ${remedy}`;
	return `The column ${PERSON_COLUMN} identifies each image's patient (${patients} in total). With \`person: ${PERSON_COLUMN}\` in the schema, privacy is per patient.`;
}
