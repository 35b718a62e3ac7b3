/** Checkpoints: a job's position after a round, and how a participant restores it from its journal. */
import type { ByteParts } from "../../crypto/encoding/byteParts.ts";
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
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
import type { Certificate } from "../decision/index.ts";
import { type CertifiedResult, proofOf } from "./certified.ts";
import type { TrainingJobOptions } from "./contract.ts";
import { hashOfState, type JobState } from "./jobState.ts";
import { type RoundResult, resultHash } from "./result.ts";
import { decodeWriteAhead, type TrainingWriteAhead } from "./writeAhead.ts";

export interface Checkpoint {
	/** The round to work on next; equals the job's `rounds` when there is none. */
	readonly round: number;
	/** Of the job's start, whose participants work on it. */
	readonly generation: number;
	/** The common state (parameters and optimizer) that the round starts from. */
	readonly state: JobState;
	/** Hash of the last result, or of the job's start. */
	readonly previous: Uint8Array;
	readonly last: RoundResult | undefined;
	/** Whose contributions were in the last sum, and who collected them. */
	readonly survivors: readonly PeerId[];
	readonly coordinator: PeerId | undefined;
	/** What the selection of this round's contributors is drawn from. */
	readonly beacon: Uint8Array;
	/** What ranks the round's leaders, where the federation's key gave it; else the beacon of the job's start does. */
	readonly electionSeed: Uint8Array | undefined;
	/** Participants that do not contribute any more. */
	readonly excluded: readonly PeerId[];
	/** Of a job with a selection, or with buffered rounds. */
	readonly history: SelectionHistory | undefined;
	/** Whose contributions were in the last sum, if that is lost. */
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

/** The losses that survivors reported in their public parts; undefined where a selection does not go by them. */
export function reportedLosses(
	selection: TrainingJobOptions["selection"],
	survivors: readonly PeerId[],
	publicParts: readonly Uint8Array[] | undefined,
): ReadonlyMap<PeerId, number> | undefined {
	if (publicParts === undefined || !reportsLosses(selection?.choice)) return undefined;
	return new Map(publicParts.map((part, index) => [survivors[index]!, part[0]!]));
}

/** The history that a released round leaves, as part of its result; nothing where nothing goes by it. */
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
 * Whose round is next, as part of a result; nothing as long as it is that of the first participants.
 * @param decided what the decision on the round says of it
 */
export function nextGeneration(
	{ generation }: Checkpoint,
	decided: number | undefined,
): Pick<RoundResult, "generation"> {
	const next = decided ?? generation;
	return next === 0 ? {} : { generation: next };
}

/** Who is excluded after a round, as part of its result; nothing as long as nobody is. */
export function nextExclusion(
	{ excluded }: Checkpoint,
	offenders: readonly PeerId[],
): Pick<RoundResult, "excluded"> {
	const all = [...new Set([...excluded, ...offenders])].sort();
	return all.length === 0 ? {} : { excluded: all };
}

/** Why a round has no sum that counts. */
export interface Voided {
	/** Of the decision. */
	readonly iteration: number;
	/** Whose round is next, if the decision says so. */
	readonly generation?: number | undefined;
	/** Whose contributions were in the sum that is lost, or proven to be bad; without any, a sum lost before stays lost. */
	readonly lost?: readonly PeerId[] | undefined;
	/** Who is excluded for it. */
	readonly offenders?: readonly PeerId[] | undefined;
	/** Who led when the round was given up: first in line for the next one. */
	readonly coordinator?: PeerId | undefined;
	/** The round's beacon and the key that gave it. Without them the beacon is a hash of the previous result. */
	readonly drawn?: Required<Pick<RoundResult, "beacon" | "beaconKey">> | undefined;
}

/** The result of a round without a sum that counts: the model stays as it is. */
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

/** This node's records of the decision on one round's sum. */
interface SumRecords {
	readonly records: readonly SumRecord[];
	/** Secrets stored beside them, by iteration. */
	readonly held: ReadonlyMap<number, ByteParts>;
}

export interface Restored {
	/** After the last round that the next decision certified, with the proof; absent before any. */
	readonly certified: Checkpoint;
	readonly proof: CertifiedResult["proof"] | undefined;
	/** The last result that the journal proves, where the state after it is gone: `certified` is an earlier one then. */
	readonly lost: CertifiedResult | undefined;
	/** What this node works from: one round further, if it had computed the next result already. */
	readonly head: Checkpoint;
	readonly sums: Map<number, SumRecords>;
	/** Rounds of whose sum this node opens nothing more. */
	readonly closed: ReadonlySet<number>;
	/** Rounds before which people agreed to go on. */
	readonly agreed: ReadonlySet<number>;
	/** Round that format 1 left unfinished: whose contributions were in its sum is not known here. */
	readonly interrupted: number | undefined;
}

/** @throws AlthingError `training.bad_record`: going on without a record could contradict it. */
export function restore(options: TrainingJobOptions): Restored {
	const promises = options.promises.map(decodeWriteAhead);
	const sums = sumsIn(promises, options.blobs);
	let certified = firstCheckpoint(options);
	let proof: CertifiedResult["proof"] | undefined;
	let lost: CertifiedResult | undefined;
	const stateOf = ({ stateHash }: RoundResult) => options.blobs.get(toHex(stateHash));
	const computed = contentsOf(promises);
	for (const result of certifiedIn(promises, computed, sums)) {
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
	const roundsOf = (kind: "closed" | "agreed") =>
		new Set(promises.flatMap((promise) => (promise.kind === kind ? [promise.round] : [])));
	return {
		certified,
		proof,
		lost,
		head,
		sums,
		closed: roundsOf("closed"),
		agreed: roundsOf("agreed"),
		interrupted: promises.some((promise) => promise.kind === "session" && promise.round >= unfinished)
			? unfinished
			: undefined,
	};
}

function contentsOf(promises: readonly TrainingWriteAhead[]): RoundResult[] {
	return promises.flatMap((promise) => (promise.kind === "computed" ? [promise.content] : []));
}

function sumsIn(
	promises: readonly TrainingWriteAhead[],
	blobs: ReadonlyMap<string, Uint8Array>,
): Map<number, SumRecords> {
	const sums = new Map<number, SumRecords>();
	for (const promise of promises) {
		if (promise.kind !== "sum") continue;
		const { round, record, secrets } = promise;
		const { records = [], held = new Map() } = sums.get(round) ?? {};
		const stored = secrets && blobs.get(toHex(secrets));
		const more = record.held === undefined || stored === undefined ? [] : [[record.held, stored] as const];
		sums.set(round, { records: [...records, record], held: new Map([...held, ...more]) });
	}
	return sums;
}

/** What was decided according to the records of one sum: a cohort's, or the round's. */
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

/** Results that are proven by the journal, in the order of their rounds. */
function certifiedIn(
	promises: readonly TrainingWriteAhead[],
	computed: readonly RoundResult[],
	sums: ReadonlyMap<number, SumRecords>,
): CertifiedResult[] {
	const found = promises.flatMap((promise): CertifiedResult[] => {
		if (promise.kind === "certified") return [promise.result];
		if (promise.kind === "result")
			return [{ content: promise.content, proof: { votes: promise.certificate } }];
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

/** The last round that the journal proves to be certified, whether the state after it is here or not. */
export function lastCertifiedRound(promises: readonly TrainingWriteAhead[]): number | undefined {
	const sums = sumsIn(promises, new Map());
	return certifiedIn(promises, contentsOf(promises), sums).at(-1)?.content.round;
}

/** Hashes (hex) of what the journal records of a job refer to and still matters: load them before constructing it. */
export function blobsNeeded(promises: readonly Uint8Array[]): string[] {
	const needed = new Map<number, string[]>();
	const need = (round: number, hash: Uint8Array) =>
		needed.set(round, [...(needed.get(round) ?? []), toHex(hash)]);
	for (const promise of promises.map(decodeWriteAhead)) {
		if (promise.kind === "result" || promise.kind === "computed")
			need(promise.content.round + 1, promise.content.stateHash);
		else if (promise.kind === "certified")
			need(promise.result.content.round + 1, promise.result.content.stateHash);
		else if (promise.kind === "sum" && promise.secrets !== undefined) need(promise.round, promise.secrets);
	}
	// The last result may not be certified yet, nor the one before it at who is a round behind.
	const last = Math.max(...needed.keys());
	return [...new Set([last, last - 1, last - 2].flatMap((round) => needed.get(round) ?? []))];
}
