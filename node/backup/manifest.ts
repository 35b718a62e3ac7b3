/** The description of a backup, in plaintext. */
import { lstat, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { hashFile } from "../files.ts";
import { BACKUP_FILE } from "../lifecycle/dataDirectory.ts";
import { keptEntries } from "./copying.ts";

/** The folder of a backup that holds the keystore and the store. */
export const SEALED = "sealed";

const manifestSchema = z.object({
	format: z.literal("althing-backup"),
	version: z.literal(1),
	takenAt: z.iso.datetime(),
	software: z.string().optional(),
	/** Whether its files were authenticated when it was made. Earlier releases did not verify them. */
	isVerified: z.boolean().optional(),
	/** The names in the data directory. Earlier releases did not list them. */
	entries: z.array(z.string()).optional(),
	/** The SHA-256 of each file, by its path in the backup. Earlier releases did not list them. */
	files: z.record(z.string(), z.string()).optional(),
});
export type Manifest = z.infer<typeof manifestSchema>;

/** @throws AlthingError `backup.none` */
export async function readManifest(backup: string): Promise<Manifest> {
	try {
		return manifestSchema.parse(JSON.parse(await readFile(join(backup, BACKUP_FILE), "utf8")));
	} catch (cause) {
		const message =
			(cause as NodeJS.ErrnoException).code === "EACCES"
				? `This user cannot read the backup ${backup}. Run the command as root, or give the backup to this user with chown -R.`
				: `${backup} is not a backup that this release can read: it has no valid ${BACKUP_FILE} from \`althing backup\`.`;
		throw new AlthingError("backup.none", message, { directory: backup }, { cause });
	}
}

/**
 * Refuses a backup that has lost or changed a file. The store cannot tell, because a journal that was cut short looks
 * like one whose last write was torn. The manifest is not signed, so this detects damage but not a forgery.
 * @returns the SHA-256 of each file that a restore reads, by its path
 * @throws AlthingError `backup.damaged`
 */
export async function requireWhole(
	backup: string,
	{ files = {} }: Manifest,
): Promise<Record<string, string>> {
	const found = await digestsOf(backup);
	for (const [path, sha256] of Object.entries(files))
		if (found[path] !== sha256) throw damaged(backup, path, path in found ? "has changed" : "is missing");
	return found;
}

/**
 * Returns the SHA-256 of each file that a restore reads, by its path in the backup.
 * @throws AlthingError `backup.damaged` for a link, through which a restore would copy any file that its user can read
 */
export async function digestsOf(backup: string): Promise<Record<string, string>> {
	const digests: Record<string, string> = {};
	async function add(path: string): Promise<void> {
		const whole = join(backup, path);
		const stats = await lstat(whole);
		if (stats.isDirectory()) {
			for (const name of await readdir(whole)) await add(`${path}/${name}`);
			return;
		}
		if (!stats.isFile()) throw linkRefused(backup, path);

		digests[path] = await hashFile(whole);
	}

	for (const name of await readdir(backup)) if ([SEALED, ...keptEntries()].includes(name)) await add(name);
	return digests;
}

export function linkRefused(backup: string, path: string): AlthingError {
	return damaged(backup, path, "is a link or a special file");
}

export function damaged(backup: string, path: string, what: string): AlthingError {
	return new AlthingError(
		"backup.damaged",
		`The backup ${backup} is damaged: ${JSON.stringify(path)} ${what}. Copy the backup again, or restore another one.`,
		{ directory: backup },
	);
}
