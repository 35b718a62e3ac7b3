/** What a pass needs to split a dataset's records as an earlier registration did. */
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";

export interface EarlierSplit {
	/** Its secret 32-byte key. */
	readonly key: Uint8Array;
	/** Present if it hashed the cells of each row, in the columns with this {@link digestOfNames}. */
	readonly byCells?: { readonly kind: "occurrences" | "cells"; readonly columnsDigest: string };
}

/** Identifies the columns that a split hashes. Stored datasets hold the result. */
export function digestOfNames(names: readonly string[] = []): string {
	return toHex(hashFields("althing/columns/1", encodeCanonical([...names]))).slice(0, 16);
}

export function otherSplit(): AlthingError {
	return new AlthingError(
		"evaluation.other_split",
		"This dataset shares records with the one that the model was trained on, but the node cannot tell which of them were held out. Run the comparison on the file that the job used, with at most one column added, and keep the job's dataset registered.",
	);
}
