/** The error for a store that has lost write-ahead records. */
import { AlthingError } from "../../crypto/error.ts";

/**
 * The error of a store that has lost promises. What it tells the operator to do is what docs/operations.md says:
 * a backup is older than the last promise, so it is no way out.
 * @param what a sentence: which file, where, what is wrong with it
 */
export function corruptStore(
	what: string,
	facts: Readonly<Record<string, unknown>>,
	options?: ErrorOptions,
): AlthingError {
	return new AlthingError(
		"store.corrupt",
		`${what} The store holds this node's write-ahead records. Do not delete anything or substitute an older copy. Move the data directory aside, check the disk, and follow "Restore after losing a disk" in docs/how-to/backup-and-upgrade.md.`,
		facts,
		options,
	);
}
