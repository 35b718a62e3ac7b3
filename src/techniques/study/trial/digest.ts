/** Names jobs and their parts by their contents. */
import { hash } from "node:crypto";

const known = new WeakMap<object, string>();

/** The value must be plain data that never changes, because its digest is computed once. */
export function digestOf(value: object): string {
	return known.getOrInsertComputed(value, () => hash("sha256", JSON.stringify(value), "base64"));
}
