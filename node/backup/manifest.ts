/** The description of a backup, in plaintext. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { BACKUP_FILE } from "../lifecycle/dataDirectory.ts";

const manifestSchema = z.object({
	format: z.literal("althing-backup"),
	version: z.literal(1),
	takenAt: z.iso.datetime(),
	software: z.string().optional(),
	/** The names in the data directory. Earlier releases did not list them. */
	entries: z.array(z.string()).optional(),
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
