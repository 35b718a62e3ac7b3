/**
 * Write-ahead records of MPC rounds: the progress of each round's computation, and the resulting global
 * state.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { sha256 } from "../../../crypto/primitives/hash.ts";
import type { PersistedStep } from "../../contract.ts";
import { type Kept, keptSchema } from "../../decision/index.ts";
import { hashBytes } from "../../wire.ts";
import { bytesNeeded } from "../writeAhead.ts";
import { type Gone, WHY_GONE } from "./abortRecovery.ts";
import type { AppliedRound } from "./contract.ts";

const round = z.int().min(0);
const gone = z.strictObject({ peer: z.string(), why: z.enum(WHY_GONE) });

const promiseSchema = z.discriminatedUnion("kind", [
	/** Of the round's computation; `bytes`: hash of what is stored with it. */
	z.strictObject({
		kind: z.literal("computation"),
		round,
		record: z.instanceof(Uint8Array),
		bytes: hashBytes.optional(),
	}),
	/** The round is over, with this state. */
	z.strictObject({
		kind: z.literal("applied"),
		round,
		attempt: z.int().min(0),
		state: hashBytes,
		metrics: z.record(z.string(), z.number()),
	}),
	/** Of the decision on what becomes of a computation that failed. */
	z.strictObject({ kind: z.literal("decision"), trial: z.int().min(0), kept: keptSchema }),
	/** So the round begins again: nothing of its earlier computations counts. */
	z.strictObject({
		kind: z.literal("trial"),
		round,
		trial: z.int().min(1),
		repeats: z.int().min(0),
		gone: z.array(gone),
	}),
]);

/** The computation of a round that counts, after so many that failed. */
export interface Trial {
	/** Failed ones of the whole job. */
	readonly trial: number;
	/** Of the round: those that nobody could be named for. */
	readonly repeats: number;
	/** Participants that are out of the job. */
	readonly gone: readonly Gone[];
}

const FIRST_TRIAL: Trial = { trial: 0, repeats: 0, gone: [] };

export function computes(at: number, { record, blob }: PersistedStep): PersistedStep {
	const stored = blob === undefined ? {} : { bytes: sha256(blob) };
	return { record: encodeCanonical({ kind: "computation", round: at, record, ...stored }), blob };
}

export function applies(applied: AppliedRound, state: Uint8Array): PersistedStep {
	const { metrics, ...rest } = applied;
	return { record: encodeCanonical({ kind: "applied", ...rest, metrics: { ...metrics } }), blob: state };
}

export function keeps(trial: number, kept: Kept): PersistedStep {
	return { record: encodeCanonical({ kind: "decision", trial, kept: kept as never }) };
}

export function triesAgain(at: number, { trial, repeats, gone: out }: Trial): PersistedStep {
	const all = out.map(({ peer, why }) => ({ peer, why }));
	return { record: encodeCanonical({ kind: "trial", round: at, trial, repeats, gone: all }) };
}

/** What a round's computation has written. */
export interface WrittenRound extends Trial {
	readonly records: readonly Uint8Array[];
	/** Hashes, in hex, of what is stored with them. */
	readonly blobs: readonly string[];
}

export interface RoundsStanding {
	/** In order, from the first round on. */
	readonly applied: readonly AppliedRound[];
	/** Of a round; empty before it has written anything. */
	written(round: number): WrittenRound;
	/** Of the decision on a failed computation. */
	decision(trial: number): readonly Kept[];
}

/** @throws AlthingError `mpc.bad_record` when a journal record is not one of this protocol's, or out of order */
export function roundsIn(records: readonly Uint8Array[]): RoundsStanding {
	const applied: AppliedRound[] = [];
	const written = new Map<
		number,
		WrittenRound & { readonly records: Uint8Array[]; readonly blobs: string[] }
	>();
	const decisions = new Map<number, Kept[]>();
	let present = FIRST_TRIAL;
	for (const bytes of records) {
		const promise = promiseSchema.safeParse(decodeCanonical(bytes, bytes.length)).data;
		if (promise?.kind === "computation" && promise.round === applied.length) {
			const own = written.get(promise.round) ?? { ...present, records: [], blobs: [] };
			written.set(promise.round, own);
			own.records.push(promise.record);
			if (promise.bytes !== undefined) own.blobs.push(toHex(promise.bytes));
		} else if (promise?.kind === "applied" && promise.round === applied.length) {
			const { kind: _, ...rest } = promise;
			applied.push(rest);
			present = { ...present, repeats: 0 };
		} else if (promise?.kind === "trial" && promise.round === applied.length) {
			const { trial, repeats, gone: out } = promise;
			present = { trial, repeats, gone: out };
			written.delete(promise.round);
		} else if (promise?.kind === "decision")
			decisions.set(promise.trial, [...(decisions.get(promise.trial) ?? []), promise.kept]);
		else throw new AlthingError("mpc.bad_record", "a journal record of MPC rounds cannot be read");
	}
	return {
		applied,
		written: (at) => written.get(at) ?? { ...present, records: [], blobs: [] },
		decision: (trial) => decisions.get(trial) ?? [],
	};
}

/** The round that a record says is over, if it does. */
export function appliedIn(record: Uint8Array): AppliedRound | undefined {
	const promise = promiseSchema.safeParse(decodeCanonical(record, record.length)).data;
	return promise?.kind === "applied" ? promise : undefined;
}

/** Hashes, in hex, of the bytes that a restart needs beside the records. */
export function roundBytesNeeded(records: readonly Uint8Array[]): string[] {
	const { applied, written } = roundsIn(records);
	const last = applied.at(-1);
	const computed = [applied.length - 1, applied.length].flatMap((at) => bytesNeeded(written(at).records));
	return last === undefined ? computed : [toHex(last.state), ...computed];
}
