/** Recomputes an epoch's commitments from the signed dealings. Every member does this for every epoch. */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { combineCommitments } from "../../crypto/threshold/dealing.ts";
import { type Commitments, type Keyset, PURPOSES } from "../../crypto/threshold/keyset.ts";
import { type Dealing, flawOf } from "./dealing.ts";
import { type EpochRecord, packCommitments, unpackCommitments, weightsOf } from "./epoch.ts";

export interface KeyTask {
	readonly federationId: string;
	/** The dealings, sorted by dealer, with verified signatures. */
	readonly dealings: readonly Dealing[];
	/** The epoch that is reshared; undefined for a new key. */
	readonly previous: Keyset | undefined;
	/** Whether each dealing has passed {@link flawOf} already. */
	readonly areChecked: boolean;
}

export type KeyTaskResult = { readonly commitments: Commitments } | { readonly flaw: string };

/** Checks and combines dealings. With a hundred holders this takes seconds, so it yields every few milliseconds. */
export function* runKeyTask(task: KeyTask): Generator<void, KeyTaskResult> {
	const { federationId, dealings, previous, areChecked } = task;
	for (const dealing of areChecked ? [] : dealings) {
		const flaw = flawOf(federationId, dealing, undefined, previous);
		if (flaw !== undefined) return { flaw: `the dealing of ${dealing.dealer} is invalid: ${flaw}` };
		yield;
	}
	const commitments = yield* combineCommitments(
		dealings.map((dealing) => unpackCommitments(dealing.commitments)),
		weightsOf(dealings, previous),
	);
	return { commitments };
}

/**
 * Compares a record with the recomputed commitments.
 * @returns the mismatch, or undefined if they agree
 */
export function mismatchOf(record: EpochRecord, result: KeyTaskResult): string | undefined {
	if ("flaw" in result) return result.flaw;
	const packed = packCommitments(result.commitments);
	const isSame = PURPOSES.every((purpose) => equalBytes(packed[purpose], record.commitments[purpose]));
	return isSame ? undefined : "its commitments are not those of its dealings";
}
