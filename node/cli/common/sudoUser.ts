/** The user who addresses the system service through sudo, and who should own what the command writes. */
import { constants } from "node:fs";
import { type FileHandle, lstat, open, readdir } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { isRoot } from "./service.ts";

let sudoUser: { readonly uid: number; readonly gid: number } | undefined;

/** Records the user whom sudo names, if the command addresses the service and that user is not root. */
export function recordSudoUser(addressesService: boolean): void {
	const { SUDO_UID = "", SUDO_GID = "" } = process.env;
	const isNamed = /^[1-9]\d*$/.test(SUDO_UID) && /^\d+$/.test(SUDO_GID);
	sudoUser = addressesService && isNamed ? { uid: Number(SUDO_UID), gid: Number(SUDO_GID) } : undefined;
}

export function hasSudoUser(): boolean {
	return sudoUser !== undefined;
}

const SET_GROUP_ID = 0o2000;

/**
 * Gives a file or folder that this process has just created to that user, if the user owns the folder that holds it.
 * It works on descriptors, so a link or a renamed folder cannot redirect it.
 */
export async function giveToSudoUser(created: FileHandle, path: string): Promise<void> {
	// A command that runs the node itself has given up root's rights.
	if (sudoUser === undefined || !isRoot()) return;
	try {
		await using folder = await open(dirname(path), constants.O_RDONLY | constants.O_DIRECTORY);
		const { uid, mode } = await folder.stat();
		const [own, listed] = [await created.stat(), await lstat(`/proc/self/fd/${folder.fd}/${basename(path)}`)];
		if (uid !== sudoUser.uid || own.dev !== listed.dev || own.ino !== listed.ino) return;
		await created.chown(uid, mode & SET_GROUP_ID ? own.gid : sudoUser.gid);
	} catch {
		// Some file systems have no owners, or do not let root change them. The output is still needed.
	}
}

/** As {@link giveToSudoUser}, for a new folder. One with entries is not the folder that was just created. */
export async function giveFolderToSudoUser(path: string): Promise<void> {
	if (sudoUser === undefined) return;
	await using folder = await open(path, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
	if ((await readdir(`/proc/self/fd/${folder.fd}`)).length === 0) await giveToSudoUser(folder, path);
}
