/** The error for a store that has lost write-ahead records. */
import { AlthingError } from "../../crypto/error.ts";

/**
 * Returns the error for a store that has lost write-ahead records. An older copy would lack the latest
 * records, so the message warns against using one.
 * @param what a sentence that names the file, the position and the problem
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
