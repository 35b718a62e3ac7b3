import { hashFields } from "#crypto/primitives/hash.ts";
import type { CommonOrder } from "#src/techniques/psi/keyRecords.ts";

/** Stands in for the private alignment, for organizations that all have the same keys. */
export function orderByKey(keys: readonly string[], context: Uint8Array): CommonOrder {
	const ordered = keys
		.map((key, row) => ({ row, hash: Buffer.from(hashFields("althing/vertical-order/1", key)) }))
		.sort((a, b) => Buffer.compare(a.hash, b.hash));
	return {
		rows: Int32Array.from(ordered, ({ row }) => row),
		digest: hashFields("althing/vertical-records/1", context, ...ordered.map(({ hash }) => hash)),
	};
}
