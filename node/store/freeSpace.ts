/** The only place that asks the system how full a disk is. */
import { statfs } from "node:fs/promises";

export interface DiskSize {
	/** Excludes the space that is reserved for root. It does not reflect most kinds of quota. */
	readonly freeBytes: number;
	readonly sizeBytes: number;
}

/** Returns the size and free space of a directory's file system. */
export async function measureDisk(directory: string): Promise<DiskSize> {
	const { bavail, blocks, bsize } = await statfs(directory);
	return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
}
