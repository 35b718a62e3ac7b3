/** Write-ahead records of a gossip job: the current round's state, and each model before its release. */
import { z } from "zod";
import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { PersistedStep } from "../contract.ts";
import type { ReleaseReader } from "../releaseReader.ts";
import { decodeRecord, hashBytes } from "../wire.ts";

const writeAheadSchema = z.discriminatedUnion("kind", [
	/** The state that a round starts from. */
	z.strictObject({ kind: z.literal("at"), round: z.int().min(0), state: hashBytes }),
	/** The one model that this node releases in a round: charged, and signed at most once. */
	z.strictObject({ kind: z.literal("released"), round: z.int().min(0), model: hashBytes }),
]);

export type GossipWriteAhead = z.infer<typeof writeAheadSchema>;

export function standsAt(round: number, state: Uint8Array): PersistedStep {
	return { record: encodeCanonical({ kind: "at", round, state: sha256(state) }), blob: state };
}

export function releases(round: number, model: Uint8Array): PersistedStep {
	return { record: encodeCanonical({ kind: "released", round, model: sha256(model) }), blob: model };
}

/** @throws AlthingError `gossip.bad_record` when a journal record is not one of this protocol's. */
export function decodeWriteAhead(record: Uint8Array): GossipWriteAhead {
	return decodeRecord("gossip.bad_record", "a gossip job", writeAheadSchema, record);
}

/** A node's recovered position: its round and the hashes of its state and released model. */
export interface Standing {
	readonly round: number;
	/** The hash of the state. Absent at the very start. */
	readonly state?: Uint8Array;
	readonly model?: Uint8Array;
}

export function standingIn(records: readonly Uint8Array[]): Standing {
	let standing: Standing = { round: 0 };
	for (const writeAhead of records.map(decodeWriteAhead)) {
		if (writeAhead.kind === "at") standing = { round: writeAhead.round, state: writeAhead.state };
		else if (writeAhead.round === standing.round) standing = { ...standing, model: writeAhead.model };
	}
	return standing;
}

/** Hashes, in hex, of the bytes that a restart needs beside the records. */
export function bytesNeeded(records: readonly Uint8Array[]): string[] {
	const { state, model } = standingIn(records);
	return [state, model].flatMap((hash) => (hash === undefined ? [] : [toHex(hash)]));
}

/** Returns the rounds in which this node released a model, in order. */
export function roundsReleased(records: readonly Uint8Array[]): number[] {
	return records.map(decodeWriteAhead).flatMap(({ kind, round }) => (kind === "released" ? [round] : []));
}

/** Reads the models that this node released. A round has only one attempt. */
export function gossipReleases(): ReleaseReader {
	return (record) => {
		const { kind, round } = decodeWriteAhead(record);
		return kind === "released" ? { round, attempt: 0 } : undefined;
	};
}
