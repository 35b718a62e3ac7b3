/**
 * The copies that root makes of files that the system service cannot read. A copy has its original's path below the
 * folder of copies. Only root can write there, so root's commands also delete the copies that are no longer needed.
 */
import { createHash } from "node:crypto";
import {
	appendFileSync,
	createReadStream,
	existsSync,
	lstatSync,
	mkdirSync,
	readdirSync,
	readFileSync,
	readlinkSync,
	realpathSync,
	rmSync,
	statSync,
} from "node:fs";
import { chmod, chown, mkdir, stat } from "node:fs/promises";
import { basename, dirname, join, parse, resolve } from "node:path";
import { AlthingError } from "../../../crypto/error.ts";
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

export function listCopies(): string[] {
	const { copies } = locateService();
	if (!existsSync(copies)) return [];
	return readdirSync(copies, { recursive: true, withFileTypes: true })
		.filter((entry) => entry.isFile())
		.map(({ parentPath, name }) => join(parentPath, name));
}

/** Returns a file, and for a SAS table the catalogs beside it in which the node looks for its labels. */
export function listWithCatalogs(path: string): string[] {
	const folder = dirname(path);
	if (!/\.sas7bdat(?:\.\w+)?$/i.test(path) || !existsSync(folder)) return [path];
	const wanted = [parse(path).name, "formats"].map((stem) => `${stem}.sas7bcat`.toLowerCase());
	const catalogs = readdirSync(folder).filter((name) => wanted.includes(name.toLowerCase()));
	return [path, ...catalogs.map((name) => join(folder, name))];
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
	mkdirSync(heldCopies, { recursive: true, mode: 0o700 });
	appendFileSync(join(heldCopies, String(process.pid)), `${copies.join("\0")}\0`);

	for (const original of originals) await copyForService(original);
	// The node would take labels from a catalog whose original is gone.
	for (const copy of listWithCatalogs(locateCopy(path))) if (!copies.includes(copy)) rmSync(copy);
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
		throw refuse("only a single file of up to 1 GiB is copied for it");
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
	const { dataDirectory, copies } = locateService();
	const copy = locateCopy(original);
	const { gid } = await stat(dataDirectory);
	const grant = async (path: string, mode: number) => {
		await chown(path, 0, gid);
		await chmod(path, mode);
	};

	await mkdir(dirname(copy), { recursive: true, mode: 0o700 });
	for (let folder = dirname(copy); folder !== dirname(copies); folder = dirname(folder))
		await grant(folder, 0o750);
	const isCurrent = existsSync(copy) && (await haveSameBytes(copy, original));
	if (!isCurrent) await writePrivate(copy, createReadStream(original));
	await grant(copy, 0o640);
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

async function hashFile(path: string): Promise<string> {
	const hash = createHash("sha256");
	for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
	return hash.digest("hex");
}

/** Returns the copies that other running commands have made, and may be about to register. */
export function listHeldCopies(): string[] {
	const { heldCopies } = locateService();
	if (!existsSync(heldCopies)) return [];
	return readdirSync(heldCopies).flatMap((pid) => {
		const list = join(heldCopies, pid);
		if (pid === String(process.pid)) return [];
		try {
			process.kill(Number(pid), 0);
			return readFileSync(list, "utf8").split("\0").filter(Boolean);
		} catch {
			rmSync(list, { force: true });
			return [];
		}
	});
}

/** Deletes the copies that no other command holds, and returns them. */
export function deleteCopies(copies: readonly string[]): string[] {
	const held = listHeldCopies();
	// An unfinished copy has a suffix.
	const free = copies.filter(
		(copy) => !held.some((one) => copy === one || (copy.startsWith(one) && copy.endsWith(".part"))),
	);
	for (const copy of free) rmSync(copy, { force: true });
	return free;
}
