/** Tells a store that has failed from one that refused or lost a single record. */
import { AlthingError } from "../../crypto/error.ts";

const FAILURES: ReadonlySet<string> = new Set([
	"store.closed",
	"store.damaged_index",
	"store.index_failed",
	"store.journal_failed",
	"store.write_failed",
	"keystore.write_failed",
]);

/** Whether an error means that the node can no longer make its records durable, and so must stop. */
export function isStoreFailure(error: unknown): boolean {
	return error instanceof AlthingError && FAILURES.has(error.code);
}
