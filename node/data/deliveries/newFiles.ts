/** Finds the files of a new delivery, and the earlier deliveries whose files have changed. */
import { resolve } from "node:path";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { Extension } from "../../api/data/deliveries.ts";
import type { Delivery } from "../delivery.ts";
import type { RegisteredDataset } from "../registered.ts";
import { isAddress } from "../sources/address.ts";
import { FolderLayout } from "../sources/folders/layout.ts";
import { isFolder, listFolder } from "../sources/folders/listing.ts";
import { objectChecker } from "../sources/folders/probe.ts";
import { locate } from "../sources/locate.ts";
import type { FolderFile, StreamSettings, UnreadFile } from "../sources/location.ts";
import { deliveriesIn, filesOf } from "./joined.ts";

const KNOWN_FILE =
	"The dataset already contains this file. Pass --replace to read it again, or --sheet for another sheet of a workbook.";

export interface NewFiles {
	readonly location: UnreadFile;
	/** The files of a folder that are not part of the delivery. */
	readonly except: string[];
}

/**
 * @param replaced the deliveries whose files may be read again
 * @throws AlthingError `data.nothing_new`, `data.cannot_extend`, and as {@link listFolder}
 */
export async function newFiles(
	extension: Extension,
	dataset: RegisteredDataset,
	replaced: readonly Delivery[],
	settings: StreamSettings,
): Promise<NewFiles> {
	const { name } = extension;
	const deliveries = deliveriesIn(dataset);
	const folders = [
		...((await isFolder(dataset.path)) ? [dataset.path] : []),
		...deliveries.flatMap(({ location }) => (location.kind === "folder" ? location.path : [])),
	];
	const given = extension.path ?? replaced[0]?.location.path ?? folders[0];
	if (given === undefined)
		throw new AlthingError(
			"data.nothing_new",
			`Dataset ${name} has no folder. Name the file or folder to add.`,
		);
	const path = isAddress(given) ? given : resolve(given);
	// Partition columns come from the path below the registered folder.
	const parent = folders.find((folder) => isUnder(path, folder));
	const sibling = deliveries.findLast(({ location }) => location.path === parent);
	const { credentials = sibling && filesOf(sibling)[0]!.credentialsFile } = extension;
	const located = locate({ ...extension, path: parent ?? path, credentials });
	if (located.kind !== "file")
		throw new AlthingError(
			"data.cannot_extend",
			"A delivery must be a local file, a local folder or a folder on S3. Export the records to one of these.",
		);
	const kept = deliveries.filter((one) => !replaced.some(({ first }) => first === one.first));
	const byPath = (some: readonly Delivery[]) => Map.groupBy(some.flatMap(filesOf), (file) => file.path);
	const [known, reread] = [byPath(kept), byPath(replaced)];
	const layout = new FolderLayout(located.path, { has: (file) => known.has(file) || reread.has(file) });
	const all = (await isFolder(located.path)) ? await listFolder(located, settings, layout) : [located];
	const listed = all.map((file) => file.path);
	// A known workbook gives another sheet only if it is named itself, or read again.
	const open = listed.filter(
		(file) => file === path || (isUnder(file, path) && (reread.has(file) || !known.has(file))),
	);
	const sheets = new Set(open.flatMap((file) => reread.get(file)?.map(sheetOf) ?? [undefined]));
	const { sheet = sheets.size === 1 ? [...sheets][0] : undefined } = extension;
	const isOtherSheet = (file: FolderFile) =>
		sheet !== undefined && (sheetOf(file) ?? sheet).toLowerCase() !== sheet.toLowerCase();
	const fresh = new Set(open.filter((file) => known.get(file)?.every(isOtherSheet) ?? true));
	if (fresh.size === 0) throw nothingNew(name, known.has(path) ? KNOWN_FILE : layout.skippedWarning());
	return { location: { ...located, sheet }, except: listed.filter((file) => !fresh.has(file)) };
}

function sheetOf({ format }: FolderFile): string | undefined {
	return format?.sheet?.name;
}

export function nothingNew(name: string, advice = "Check the path."): AlthingError {
	return new AlthingError(
		"data.nothing_new",
		`No new file with records was found for dataset ${name}. ${advice}`,
		{ name },
	);
}

/**
 * Returns the deliveries that have a changed or missing file.
 * @param confirm checks local files, and throws `data.changed`
 */
export async function changedDeliveries(
	deliveries: readonly Delivery[],
	confirm: (delivery: Delivery) => Promise<unknown>,
	settings: StreamSettings,
): Promise<Delivery[]> {
	const lostIn = objectChecker(settings);
	const isIntact = (delivery: Delivery) =>
		confirm(delivery).then(
			async () => (await lostIn(delivery.location)).length === 0,
			(error: unknown) => (hasCode(error, "data.changed") ? false : Promise.reject(error)),
		);
	const changed: Delivery[] = [];
	for (const delivery of deliveries) if (!(await isIntact(delivery))) changed.push(delivery);
	return changed;
}

export function isUnder(path: string, folder: string): boolean {
	return `${path}/`.startsWith(folder.endsWith("/") ? folder : `${folder}/`);
}
