/** Directory fsync. */
import { closeSync, fsync, openSync } from "node:fs";
import { promisify } from "node:util";

/**
 * Makes a directory's entries durable (a created, renamed or removed file survives power
 * loss only after its directory was synced too).
 */
export async function syncDirectory(directory: string): Promise<void> {
	// The directory was just used, so only the sync waits for the disk.
	const descriptor = openSync(directory, "r");
	try {
		await promisify(fsync)(descriptor);
	} finally {
		closeSync(descriptor);
	}
}
