/**
 * Makes, compares and deletes the copies of files that the system service cannot read, as root.
 * lifecycle/serviceCopies.ts describes their folders.
 */

import {
	appendFileSync,
	createReadStream,
	existsSync,
	lstatSync,
	readlinkSync,
	realpathSync,
	rmSync,
	statSync,
} from "node:fs";
import { chmod, chown, mkdir, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { hashFile } from "../../files.ts";
import { isHeld, listHeldCopies, listWithCatalogs } from "../../lifecycle/serviceCopies.ts";
import { IMAGE_TABLE } from "./imageTable.ts";
import { writePrivate } from "./outputFiles.ts";
import { locateService, SERVICE_USER } from "./service.ts";

const MAX_COPY_BYTES = 1024 ** 3;

export function locateCopy(original: string): string {
	return join(locateService().copies, original);
}

export function locateOriginal(copy: string): string {
	return copy.slice(locateService().copies.length);
}

/**
 * Makes the copies of a file and its catalogs equal to the originals. No other command deletes them while this one runs.
 * @throws AlthingError `usage.hidden_from_service`
 */
export async function updateCopies(path: string): Promise<void> {
	const originals = listWithCatalogs(path);
	for (const original of originals) requireCopyable(original);

	const { heldCopies } = locateService();
	const copies = originals.map(locateCopy);
	const list = join(heldCopies, String(process.pid));
	await mkdir(heldCopies, { recursive: true, mode: 0o700 });
	await grantToService(heldCopies, 0o750);
	appendFileSync(list, `${copies.join("\0")}\0`);
	await grantToService(list, 0o640);

	for (const original of originals) await copyForService(original);
	// The node would take labels from a catalog whose original is gone.
	for (const copy of listWithCatalogs(locateCopy(path))) if (!copies.includes(copy)) rmSync(copy);
}

/** Ends this command's hold. Otherwise another process that gets the same id would seem to need the copies. */
export function releaseCopies(): void {
	rmSync(join(locateService().heldCopies, String(process.pid)), { force: true });
}

function requireCopyable(path: string): void {
	const named = basename(path) === IMAGE_TABLE ? dirname(path) : path;
	const refuse = (reason: string) =>
		new AlthingError(
			"usage.hidden_from_service",
			`The service cannot read ${named}, and ${reason}. Move it to a folder such as /srv/althing, outside /home, /root and /tmp, and let the user ${SERVICE_USER} read it.`,
			{ path: named },
		);
	const found = statSync(named, { throwIfNoEntry: false });
	if (!found?.isFile() || found.size > MAX_COPY_BYTES)
		throw refuse("only a single file of up to 1 GiB can be copied for the service");
	if (canRedirect(statSync(locateService().dataDirectory).uid, path))
		throw refuse("root does not copy a file through a folder or link that belongs to the service");
}

/** Whether a user owns a folder or link on the way to a file, and so can make the path lead to any of root's files. */
function canRedirect(uid: number, path: string): boolean {
	const parent = dirname(path);
	if (parent === path || uid === 0) return false;
	const found = lstatSync(path);
	if ((found.uid === uid && !found.isFile()) || canRedirect(uid, parent)) return true;
	return found.isSymbolicLink() && canRedirect(uid, resolve(realpathSync(parent), readlinkSync(path)));
}

/** Leaves an identical copy untouched, because a job may be reading it. */
async function copyForService(original: string): Promise<void> {
	const { copies } = locateService();
	const copy = locateCopy(original);
	await mkdir(dirname(copy), { recursive: true, mode: 0o700 });
	for (let folder = dirname(copy); folder !== dirname(copies); folder = dirname(folder))
		await grantToService(folder, 0o750);
	const isCurrent = existsSync(copy) && (await haveSameBytes(copy, original));
	if (!isCurrent) await writePrivate(copy, createReadStream(original));
	await grantToService(copy, 0o660);
}

async function grantToService(path: string, mode: number): Promise<void> {
	await chown(path, 0, (await stat(locateService().dataDirectory)).gid);
	await chmod(path, mode);
}

/** The unit lets the service write below this folder only if the folder exists when the service starts. */
export async function createCopiesFolder(): Promise<void> {
	const { copies } = locateService();
	await mkdir(copies, { recursive: true, mode: 0o700 });
	await grantToService(copies, 0o750);
}

/** Compares a copy with its original. Both are read only if the original was touched after it was last named. */
export async function checkOriginal(copy: string): Promise<"same" | "changed" | "missing"> {
	const original = locateOriginal(copy);
	try {
		const [found, copied] = [await stat(original), await stat(copy)];
		if (!found.isFile()) return "missing";
		if (found.size !== copied.size) return "changed";
		return found.ctimeMs < copied.ctimeMs || (await haveSameBytes(copy, original)) ? "same" : "changed";
	} catch {
		// Another command may have deleted the copy meanwhile.
		return existsSync(copy) ? "missing" : "same";
	}
}

async function haveSameBytes(one: string, other: string): Promise<boolean> {
	return (await hashFile(one)) === (await hashFile(other));
}

/** Deletes the copies that no other command holds, and returns them. */
export function deleteCopies(copies: readonly string[]): string[] {
	const held = listHeldCopies();
	const free = copies.filter((copy) => !isHeld(copy, held));
	for (const copy of free) rmSync(copy, { force: true });
	return free;
}
