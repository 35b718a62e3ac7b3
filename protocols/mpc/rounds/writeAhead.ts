/**
 * Write-ahead records of MPC rounds: the progress of each round's computation, and the resulting global
 * state.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PersistedStep } from "../../contract.ts";
import { type Kept, keptSchema } from "../../decision/index.ts";
import type { ReleaseReader } from "../../releaseReader.ts";
import { hashBytes } from "../../wire.ts";
import { bytesNeeded } from "../writeAhead.ts";
import { type Gone, WHY_GONE } from "./abortRecovery.ts";
import type { AppliedRound } from "./contract.ts";

const round = z.int().min(0);
const gone = z.strictObject({ peer: z.string(), why: z.enum(WHY_GONE) });

const writeAheadSchema = z.discriminatedUnion("kind", [
	/** A record of the round's computation. `bytes` is the hash of its blob. */
	z.strictObject({
		kind: z.literal("computation"),
		round,
		record: z.instanceof(Uint8Array),
		bytes: hashBytes.optional(),
	}),
	/** The round completed with this state. */
	z.strictObject({
		kind: z.literal("applied"),
		round,
		attempt: z.int().min(0),
		state: hashBytes,
		metrics: z.record(z.string(), z.number()),
	}),
	/** A record of the decision on a failed computation. */
	z.strictObject({ kind: z.literal("decision"), trial: z.int().min(0), kept: keptSchema }),
	/** The round is repeated, and its earlier computations are void. */
	z.strictObject({
		kind: z.literal("trial"),
		round,
		trial: z.int().min(1),
		repeats: z.int().min(0),
		gone: z.array(gone),
	}),
]);

/** Identifies the valid computation of a round, after any failed ones. */
export interface Trial {
	/** The number of failed computations in the whole job. */
	readonly trial: number;
	/** The number of this round's failures for which no party could be blamed. */
	readonly repeats: number;
	/** The participants that have been excluded from the job. */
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

/** The journal records of a round's computation. */
export interface WrittenRound extends Trial {
	readonly records: readonly Uint8Array[];
	/** Hex hashes of their blobs. */
	readonly blobs: readonly string[];
}

export interface RoundsStanding {
	/** The applied rounds, in order from the first. */
	readonly applied: readonly AppliedRound[];
	/** Returns a round's records, which may be empty. */
	written(round: number): WrittenRound;
	/** Returns the records of the decision on a failed computation. */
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
		const writeAhead = writeAheadSchema.safeParse(decodeCanonical(bytes)).data;
		if (writeAhead?.kind === "computation" && writeAhead.round === applied.length) {
			const own = written.getOrInsertComputed(writeAhead.round, () => ({
				...present,
				records: [],
				blobs: [],
			}));
			own.records.push(writeAhead.record);
			if (writeAhead.bytes !== undefined) own.blobs.push(toHex(writeAhead.bytes));
		} else if (writeAhead?.kind === "applied" && writeAhead.round === applied.length) {
			const { kind: _, ...rest } = writeAhead;
			applied.push(rest);
			present = { ...present, repeats: 0 };
		} else if (writeAhead?.kind === "trial" && writeAhead.round === applied.length) {
			const { trial, repeats, gone: out } = writeAhead;
			present = { trial, repeats, gone: out };
			written.delete(writeAhead.round);
		} else if (writeAhead?.kind === "decision")
			decisions.set(writeAhead.trial, [...(decisions.get(writeAhead.trial) ?? []), writeAhead.kept]);
		else throw new AlthingError("mpc.bad_record", "a journal record of MPC rounds cannot be read");
	}
	return {
		applied,
		written: (at) => written.get(at) ?? { ...present, records: [], blobs: [] },
		decision: (trial) => decisions.get(trial) ?? [],
	};
}

/** Reads the completed rounds. */
export function roundReleases(): ReleaseReader {
	return (record) => {
		const writeAhead = writeAheadSchema.safeParse(decodeCanonical(record)).data;
		if (writeAhead?.kind !== "applied") return undefined;
		const { round, attempt, metrics } = writeAhead;
		return { round, attempt, evaluated: Object.keys(metrics).length > 0 };
	};
}

/** Returns the hex hashes of the blobs that a restart needs. */
export function roundBytesNeeded(records: readonly Uint8Array[]): string[] {
	const { applied, written } = roundsIn(records);
	const last = applied.at(-1);
	const computed = [applied.length - 1, applied.length].flatMap((at) => bytesNeeded(written(at).records));
	return last === undefined ? computed : [toHex(last.state), ...computed];
}
