/** Checkpoints: a job's position after a round, and how a participant restores it from its journal. */

import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { rememberName } from "../../crypto/primitives/blobName.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { reportsLosses } from "../../src/jobs/keys/selectionChoice.ts";
import {
	emptyHistory,
	historyAfter,
	historyWithJoined,
	type SelectionHistory,
} from "../../src/techniques/training/selection/history.ts";
import { type SumRecord, type SumValue, valueHash } from "../aggregation/index.ts";
import type { Written } from "../aggregation/sum/sumOutput.ts";
import type { Certificate } from "../decision/index.ts";
import { type CertifiedResult, proofOf } from "./certified.ts";
import type { TrainingJobOptions } from "./contract.ts";
import { hashOfState, type JobState } from "./jobState.ts";
import { type RoundResult, resultHash } from "./result.ts";
import { decodeWriteAhead, type TrainingWriteAhead } from "./writeAhead.ts";

export interface Checkpoint {
	/** The next round to run, unless the checkpoint is final (ending.ts). */
	readonly round: number;
	/** The generation of participants that runs it. */
	readonly generation: number;
	/** The global state (parameters and optimizer) that the round starts from. */
	readonly state: JobState;
	/** Hash of the last result, or of the job's start. */
	readonly previous: Uint8Array;
	readonly last: RoundResult | undefined;
	/** The contributors to the last sum, and its coordinator. */
	readonly survivors: readonly PeerId[];
	readonly coordinator: PeerId | undefined;
	/** The randomness for selecting this round's contributors. */
	readonly beacon: Uint8Array;
	/**
	 * The seed that ranks the round's leaders, if the federation's key produced it. Otherwise the start's
	 * beacon does.
	 */
	readonly electionSeed: Uint8Array | undefined;
	/** The participants that may no longer contribute. */
	readonly excluded: readonly PeerId[];
	/** The participation history, in jobs with selection or buffered rounds. */
	readonly history: SelectionHistory | undefined;
	/** The contributors to the last sum, if it was lost. */
	readonly lost: readonly PeerId[] | undefined;
}

/** The checkpoint before the first round. */
function firstCheckpoint(options: TrainingJobOptions): Checkpoint {
	const { jobId, configHash, seed, initialState, selection, buffer, electorate } = options;
	return {
		round: 0,
		generation: 0,
		state: initialState,
		previous: hashFields("althing/job-start/2", jobId, configHash, seed, hashOfState(initialState)),
		last: undefined,
		survivors: [],
		coordinator: undefined,
		beacon: seed,
		electionSeed: undefined,
		excluded: [],
		history: (selection ?? buffer) === undefined ? undefined : emptyHistory(electorate.members.length),
		lost: undefined,
	};
}

/** The checkpoint after a round. `state` is the one whose hash the content names. */
export function checkpointAfter(content: RoundResult, state: JobState): Checkpoint {
	return {
		round: content.round + 1,
		generation: content.generation ?? 0,
		state,
		previous: resultHash(content),
		last: content,
		survivors: content.survivors,
		coordinator: content.coordinator,
		beacon: content.beacon,
		electionSeed: content.beaconKey && content.beacon,
		excluded: content.excluded ?? [],
		history: content.history,
		lost: content.lost,
	};
}

/** Returns the losses that survivors published. Undefined if the selection does not use them. */
export function reportedLosses(
	selection: TrainingJobOptions["selection"],
	survivors: readonly PeerId[],
	publicParts: readonly Uint8Array[] | undefined,
): ReadonlyMap<PeerId, number> | undefined {
	if (publicParts === undefined || !reportsLosses(selection?.choice)) return undefined;
	return new Map(publicParts.map((part, index) => [survivors[index]!, part[0]!]));
}

/** Returns the `history` field of a released round's result. Empty if the job keeps no history. */
export function nextHistory(
	{ history, round: number }: Checkpoint,
	{ electorate, joined = electorate.members }: Pick<TrainingJobOptions, "electorate" | "joined">,
	round: Omit<Parameters<typeof historyAfter>[2], "number">,
): Pick<RoundResult, "history"> {
	if (history === undefined) return {};
	const before = historyWithJoined(history, joined.length);
	return { history: [...historyAfter(before, joined, { ...round, number })] };
}

/**
 * Returns the `generation` field of a result. Empty for the first generation.
 * @param decided the generation that the round's decision names
 */
export function nextGeneration(
	{ generation }: Checkpoint,
	decided: number | undefined,
): Pick<RoundResult, "generation"> {
	const next = decided ?? generation;
	return next === 0 ? {} : { generation: next };
}

/** Returns the `excluded` field of a result. Empty if no participant is excluded. */
export function nextExclusion(
	{ excluded }: Checkpoint,
	offenders: readonly PeerId[],
): Pick<RoundResult, "excluded"> {
	const all = [...new Set([...excluded, ...offenders])].sort();
	return all.length === 0 ? {} : { excluded: all };
}

/** Describes why a round is void. */
export interface Voided {
	/** The iteration of the decision. */
	readonly iteration: number;
	/** The generation of the next round, if the decision names one. */
	readonly generation?: number | undefined;
	/** The contributors to the lost or invalid sum. If absent, an earlier lost sum carries over. */
	readonly lost?: readonly PeerId[] | undefined;
	/** The participants to exclude. */
	readonly offenders?: readonly PeerId[] | undefined;
	/** The leader when the round was given up, who is first in line for the next. */
	readonly coordinator?: PeerId | undefined;
	/**
	 * The round's beacon and the key that produced it. Without them, the beacon is a hash of the previous
	 * result.
	 */
	readonly drawn?: Required<Pick<RoundResult, "beacon" | "beaconKey">> | undefined;
}

/** Returns the result of a void round, which leaves the model unchanged. */
export function voidResult(
	checkpoint: Checkpoint,
	jobId: string,
	{ iteration, generation, lost = checkpoint.lost, offenders = [], coordinator, drawn }: Voided,
): RoundResult {
	return {
		jobId,
		round: checkpoint.round,
		outcome: "void",
		attempt: iteration,
		survivors: [],
		stateHash: hashOfState(checkpoint.state),
		beacon: hashFields("althing/void-beacon/1", checkpoint.previous),
		...drawn,
		metrics: {},
		previous: checkpoint.previous,
		...(lost === undefined ? {} : { lost: [...lost] }),
		...(coordinator === undefined ? {} : { coordinator }),
		...nextGeneration(checkpoint, generation),
		...nextExclusion(checkpoint, offenders),
		...(checkpoint.history === undefined ? {} : { history: [...checkpoint.history] }),
	};
}

export interface Restored {
	/** The checkpoint after the last certified round. Its proof is undefined before the first. */
	readonly certified: Checkpoint;
	readonly proof: CertifiedResult["proof"] | undefined;
	/** The last proven result, if its state is missing. `certified` is then an earlier checkpoint. */
	readonly lost: CertifiedResult | undefined;
	/** The checkpoint that this node works from: one round ahead if it had already computed the next result. */
	readonly head: Checkpoint;
	/** The uncertified result that this node had continued from, if its state is missing. */
	readonly lostHead: RoundResult | undefined;
	readonly sums: Map<number, Written>;
	/** The rounds for which this node reveals no more shares. */
	readonly closed: ReadonlySet<number>;
	/** The rounds that the organization consented to after a lost sum. */
	readonly agreed: ReadonlySet<number>;
}

/**
 * Rebuilds a job's position from its write-ahead records.
 * @throws AlthingError `training.bad_record`, because skipping a record could contradict it
 */
export function restore(options: TrainingJobOptions): Restored {
	const writeAheads = options.writeAheads.map(decodeWriteAhead);
	const sums = sumsIn(writeAheads, options.blobs);
	let certified = firstCheckpoint(options);
	let proof: CertifiedResult["proof"] | undefined;
	let lost: CertifiedResult | undefined;
	const stateOf = ({ stateHash }: RoundResult) => options.blobs.get(toHex(stateHash));
	const computed = contentsOf(writeAheads);
	for (const result of certifiedIn(writeAheads, computed, sums)) {
		const { content } = result;
		if (content.round < certified.round) continue;
		const state = stateOf(content);
		lost = state === undefined ? result : undefined;
		if (state === undefined) continue;
		certified = checkpointAfter(content, state);
		proof = result.proof;
	}
	const next = computed.findLast(
		({ round, previous }) => round === certified.round && equalBytes(previous, certified.previous),
	);
	const state = next && stateOf(next);
	const head = next === undefined || state === undefined ? certified : checkpointAfter(next, state);
	const unfinished = lost === undefined ? head.round : lost.content.round + 1;
	const latest = computed.at(-1);
	const roundsOf = (kind: "closed" | "agreed") =>
		new Set(writeAheads.flatMap((writeAhead) => (writeAhead.kind === kind ? [writeAhead.round] : [])));
	return {
		certified,
		proof,
		lost,
		head,
		lostHead: latest !== undefined && latest.round >= unfinished ? latest : undefined,
		sums,
		closed: roundsOf("closed"),
		agreed: roundsOf("agreed"),
	};
}

function contentsOf(writeAheads: readonly TrainingWriteAhead[]): RoundResult[] {
	return writeAheads.flatMap((writeAhead) => (writeAhead.kind === "computed" ? [writeAhead.content] : []));
}

function sumsIn(
	writeAheads: readonly TrainingWriteAhead[],
	blobs: ReadonlyMap<string, Uint8Array>,
): Map<number, Written> {
	const sums = new Map<number, Written>();
	for (const writeAhead of writeAheads) {
		if (writeAhead.kind !== "sum") continue;
		const { round, record, secrets } = writeAhead;
		const { records = [], held = new Map() } = sums.get(round) ?? {};
		const stored = secrets && blobs.get(toHex(secrets));
		if (secrets !== undefined && stored !== undefined) rememberName(stored, secrets);
		const more = record.held === undefined || stored === undefined ? [] : [[record.held, stored] as const];
		sums.set(round, { records: [...records, record], held: new Map([...held, ...more]) });
	}
	return sums;
}

/** Returns the decision in the records of one sum, a cohort's or the round's. */
export function decisionIn(
	records: readonly SumRecord[],
): { readonly value: SumValue; readonly certificate: Certificate } | undefined {
	for (const { kept } of records)
		for (const one of kept) {
			if (!("certificate" in one) || one.certificate.statement.kind !== "final") continue;
			const { certificate } = one;
			const { value: hash } = certificate.statement as { value: Uint8Array };
			const value = records
				.flatMap(({ values }) => values)
				.find((known) => equalBytes(valueHash(known), hash));
			if (value !== undefined) return { value, certificate };
		}
	return undefined;
}

/** Returns the results that the journal proves, in round order. */
function certifiedIn(
	writeAheads: readonly TrainingWriteAhead[],
	computed: readonly RoundResult[],
	sums: ReadonlyMap<number, Written>,
): CertifiedResult[] {
	const found = writeAheads.flatMap((writeAhead): CertifiedResult[] => {
		if (writeAhead.kind === "certified") return [writeAhead.result];
		if (writeAhead.kind === "result")
			return [{ content: writeAhead.content, proof: { votes: writeAhead.certificate } }];
		return [];
	});
	for (const content of computed) {
		const records = sums.get(content.round + 1)?.records ?? [];
		const next = decisionIn(records.filter(({ cohort }) => cohort !== true));
		if (next !== undefined && equalBytes(next.value.from, resultHash(content)))
			found.push({ content, proof: proofOf(next.value, next.certificate) });
	}
	return found.sort((a, b) => a.content.round - b.content.round);
}

/** Returns the last round that the journal proves certified, even if its state is missing. */
export function lastCertifiedRound(writeAheads: readonly TrainingWriteAhead[]): number | undefined {
	const sums = sumsIn(writeAheads, new Map());
	return certifiedIn(writeAheads, contentsOf(writeAheads), sums).at(-1)?.content.round;
}

/** A blob that a write-ahead record names. */
export interface NamedBlob {
	/** The state that a round starts from, or the secrets of one of its sums. */
	readonly kind: "state" | "secrets";
	readonly round: number;
	/** In hex. */
	readonly hash: string;
}

export function blobsNamed(writeAheads: readonly Uint8Array[]): NamedBlob[] {
	const after = ({ round, stateHash }: RoundResult): NamedBlob[] => [
		{ kind: "state", round: round + 1, hash: toHex(stateHash) },
	];
	return writeAheads.map(decodeWriteAhead).flatMap((writeAhead) => {
		if (writeAhead.kind === "result" || writeAhead.kind === "computed") return after(writeAhead.content);
		if (writeAhead.kind === "certified") return after(writeAhead.result.content);
		if (writeAhead.kind !== "sum" || writeAhead.secrets === undefined) return [];
		return [{ kind: "secrets", round: writeAhead.round, hash: toHex(writeAhead.secrets) }];
	});
}

/** Returns the hashes (hex) of the blobs to load before constructing a job from these records. */
export function blobsNeeded(writeAheads: readonly Uint8Array[]): string[] {
	const named = blobsNamed(writeAheads).sort((a, b) => b.round - a.round);
	// The last result may be uncertified, and so may the one before it at a node that is a round behind.
	const oldest = (named[0]?.round ?? 0) - 2;
	return [...new Set(named.filter(({ round }) => round >= oldest).map(({ hash }) => hash))];
}
