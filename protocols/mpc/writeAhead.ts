/**
 * Write-ahead records of an MPC computation. A party stores its shares before it announces them, and records
 * when all parties have done so.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId, PersistedStep } from "../contract.ts";
import type { ReleaseReader } from "../releaseReader.ts";
import { hashBytes } from "../wire.ts";

const stage = z.int().min(0);

const writeAheadSchema = z.discriminatedUnion("kind", [
	/** The current attempt sends messages that depend on this party's inputs. */
	z.strictObject({ kind: z.literal("shared"), stage }),
	/** The current attempt was abandoned because a party restarted. */
	z.strictObject({ kind: z.literal("restarted"), stage, by: z.string(), isAfterInputs: z.boolean() }),
	/** The shares of an attempt. Only the last one of a stage is valid. */
	z.strictObject({
		kind: z.literal("stored"),
		stage,
		session: hashBytes,
		common: hashBytes,
		/** The ledger attempt that paid for this party's inputs; absent if there was no charge. */
		attempt: z.int().min(0).optional(),
		state: hashBytes,
	}),
	/** All parties have stored the attempt. Its outputs may be opened, and those of no other attempt. */
	z.strictObject({ kind: z.literal("complete"), stage }),
	/** The result that this party learned from a stage. */
	z.strictObject({ kind: z.literal("opened"), stage, result: hashBytes }),
]);

type MpcWriteAhead = z.infer<typeof writeAheadSchema>;
export type StoredStage = Omit<Extract<MpcWriteAhead, { kind: "stored" }>, "kind">;

/** An abandoned attempt, and the party whose restart ended it. */
export interface Restart {
	readonly by: PeerId;
	readonly isAfterInputs: boolean;
}

export function shares(at: number): PersistedStep {
	return { record: encode({ kind: "shared", stage: at }) };
}

export function restarts(at: number, restart: Restart): PersistedStep {
	return { record: encode({ kind: "restarted", stage: at, ...restart }) };
}

export function stores(stored: StoredStage, state: Uint8Array): PersistedStep {
	return { record: encode({ kind: "stored", ...stored }), blob: state };
}

export function completes(at: number): PersistedStep {
	return { record: encode({ kind: "complete", stage: at }) };
}

export function opens(at: number, result: Uint8Array): PersistedStep {
	return { record: encode({ kind: "opened", stage: at, result: sha256(result) }), blob: result };
}

function encode(writeAhead: MpcWriteAhead): Uint8Array {
	return encodeCanonical(writeAhead as never);
}

function decodeWriteAhead(record: Uint8Array): MpcWriteAhead {
	const parsed = writeAheadSchema.safeParse(decodeCanonical(record));
	if (parsed.success) return parsed.data;
	throw badRecord();
}

function badRecord(): AlthingError {
	return new AlthingError("mpc.bad_record", "a journal record of an MPC computation cannot be read");
}

/** A party's state according to its journal. */
export interface Standing {
	/** The completed stages, in order. */
	readonly complete: readonly StoredStage[];
	/** The last stored attempt at the current stage, if any. */
	readonly stored: StoredStage | undefined;
	/** All stored attempts at the current stage, in order. */
	readonly attempts: readonly StoredStage[];
	/** The abandoned attempts at that stage, in order. */
	readonly restarts: readonly Restart[];
	/** Whether inputs have been sent in an attempt at that stage that has not been abandoned. */
	readonly hasShared: boolean;
	/** The hash of each stage's opened result. */
	readonly opened: ReadonlyMap<number, Uint8Array>;
}

/** @throws AlthingError `mpc.bad_record` when a journal record is not one of this protocol's, or out of order */
export function standingIn(records: readonly Uint8Array[]): Standing {
	const complete: StoredStage[] = [];
	const opened = new Map<number, Uint8Array>();
	let attempts: StoredStage[] = [];
	let givenUp: Restart[] = [];
	let hasShared = false;
	for (const writeAhead of inOrder(records.map(decodeWriteAhead))) {
		const stored = attempts.at(-1);
		if (writeAhead.kind === "opened") opened.set(writeAhead.stage, writeAhead.result);
		else if (writeAhead.stage !== complete.length) throw badRecord();
		else if (writeAhead.kind === "stored") attempts.push(writeAhead);
		else if (writeAhead.kind === "shared") hasShared = true;
		else if (writeAhead.kind === "restarted") {
			givenUp.push({ by: writeAhead.by as PeerId, isAfterInputs: writeAhead.isAfterInputs });
			hasShared = false;
		} else if (stored !== undefined) {
			complete.push(stored);
			[attempts, givenUp, hasShared] = [[], [], false];
		} else throw badRecord();
	}
	return { complete, stored: attempts.at(-1), attempts, restarts: givenUp, hasShared, opened };
}

/** Journals of earlier versions may have a stage's `complete` just before the `stored` of the same step. */
function isOvertaken(writeAhead: MpcWriteAhead, before: MpcWriteAhead | undefined): boolean {
	return writeAhead.kind === "stored" && before?.kind === "complete" && before.stage === writeAhead.stage;
}

function inOrder(writeAheads: readonly MpcWriteAhead[]): MpcWriteAhead[] {
	const ordered: MpcWriteAhead[] = [];
	for (const writeAhead of writeAheads)
		ordered.splice(isOvertaken(writeAhead, ordered.at(-1)) ? -1 : ordered.length, 0, writeAhead);
	return ordered;
}

/** Detects a job's completed stages in a stream of journal records. */
export class CompleteStages {
	#stored: StoredStage | undefined;
	#last: MpcWriteAhead | undefined;

	/** @throws AlthingError `mpc.bad_record` */
	take(record: Uint8Array): StoredStage | undefined {
		const writeAhead = decodeWriteAhead(record);
		if (writeAhead.kind === "stored") this.#stored = writeAhead;
		const isComplete = writeAhead.kind === "complete" || isOvertaken(writeAhead, this.#last);
		this.#last = writeAhead;
		return isComplete && this.#stored?.stage === writeAhead.stage ? this.#stored : undefined;
	}
}

/** Reads the completed stages that this party paid for. */
export function stageReleases(): ReleaseReader {
	const complete = new CompleteStages();
	return (record) => {
		const stored = complete.take(record);
		if (stored?.attempt === undefined) return undefined;
		// All parties have stored this attempt, so no other attempt will be revealed.
		return { round: stored.stage, attempt: stored.attempt, othersUnopened: true, isPrivate: true };
	};
}

/** Returns the hex hashes of the blobs that a restart needs: the opened results. */
export function bytesNeeded(records: readonly Uint8Array[]): string[] {
	return [...standingIn(records).opened.values()].map(toHex);
}
