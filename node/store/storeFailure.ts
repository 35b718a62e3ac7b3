/** Tells a store that has failed from one that refused or lost a single record. */
import { AlthingError } from "../../crypto/error.ts";

/** The node can no longer make its records durable, and so must stop. */
export class StoreFailure extends AlthingError {}

/** Tests the class and not the code, because a peer or a trainer can report an error with any code. */
export function isStoreFailure(error: unknown): boolean {
	return error instanceof StoreFailure;
}
