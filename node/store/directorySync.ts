/** The fsync of a directory or of an open file. */
import { closeSync, fsync, openSync } from "node:fs";

/**
 * Makes a directory's entries durable (a created, renamed or removed file survives power
 * loss only after its directory was synced too).
 */
export async function syncDirectory(directory: string): Promise<void> {
	// The directory was just used, so only the sync waits for the disk.
	const descriptor = openSync(directory, "r");
	try {
		await syncDescriptor(descriptor);
	} finally {
		closeSync(descriptor);
	}
}

export function syncDescriptor(descriptor: number): Promise<void> {
	return new Promise((resolve, reject) => fsync(descriptor, (error) => (error ? reject(error) : resolve())));
}
