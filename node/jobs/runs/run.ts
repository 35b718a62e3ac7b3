/**
 * The contract between a job's runtime and its run. A run is a protocol's state machine with its driver. The
 * runtime starts it, delivers its messages and stops it. A restarted run resumes from its write-ahead
 * records.
 */

import type { ByteParts } from "../../../crypto/encoding/byteParts.ts";
import type { AlthingError } from "../../../crypto/error.ts";
import type { PeerId, SigningKey } from "../../../crypto/primitives/identity.ts";
import type { LeaderTiming, Shortfall } from "../../../protocols/aggregation/index.ts";
import type { JobStart } from "../../../protocols/agreement/index.ts";
import type { Fault } from "../../../protocols/contract.ts";
import type { Charter } from "../../../protocols/federation/index.ts";
import type { ResultSplit } from "../../../protocols/training/index.ts";
import type { Wait } from "../../../protocols/wait.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import type { JobPlan } from "../../../src/jobs/jobPlan.ts";
import type { Participation } from "../../../src/jobs/participation.ts";
import type { ShownProgress } from "../../../src/jobs/progress.ts";
import type { ChargeView } from "../../../src/privacy/budget/charges.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { type RecordKind, subkindOf } from "../../api/restoreRules.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network, Packet } from "../../network/port.ts";
import type { Postpone } from "../../postponedWork.ts";
import type { JobBeacons } from "../../threshold/requests/jobBeacons.ts";
import type { JobEventData } from "./jobEvents.ts";
import type { RoundUsage } from "./roundMeter.ts";
import type { RecordedJob } from "./settlement.ts";

/**
 * Opens the runs of one protocol. There is one instance per node, because its in-memory job state outlives
 * individual runs. All kinds are listed in runs.ts.
 */
export interface RunKind {
	/** The name used in job traits. It also prefixes the job's channel and journal records. */
	readonly name: RecordKind;
	/** @throws AlthingError if the journal's records are inconsistent */
	open(job: StartedJob, node: RunSurroundings): Promise<Run>;
	/** Reconciles the ledger with the job's journal records at startup, before any run opens. */
	recover(jobId: string, records: readonly Uint8Array[], job: RecordedJob): Promise<Recovered>;
	/**
	 * Returns those of the participants that are gone for good without which the job cannot finish. If absent, it needs
	 * them all.
	 */
	lacks?(gone: readonly PeerId[], job: Lineup): readonly PeerId[];
	/** Releases the memory of an ended job. */
	forget(jobId: string): void | Promise<void>;
}

/** What is known of a started job before it is planned. */
export interface Lineup {
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
	readonly participants: readonly PeerId[];
}

export interface Run {
	/** The current round, which is also the number of completed rounds. */
	readonly round: number;
	/**
	 * The round being computed, if it is ahead of `round`. A round completes only when the next one certifies
	 * it.
	 */
	readonly roundInFlight?: number;
	/** The generation of participants that runs the current round; 0 if no member joins later. */
	readonly generation?: number;
	/** Called once. */
	start(): void | Promise<void>;
	/** Adds members that joined the job. They contribute from a later round. */
	admit?(generation: Generation): void;
	/**
	 * @param channel the channel that the message arrived on: see {@link channelOf}
	 * @returns false if the job's inbox is full
	 * @throws AlthingError if the message cannot be decoded, which is the sender's fault
	 */
	receive(from: PeerId, packet: Packet, channel: string): boolean;
	connectivity(peer: PeerId, connected: boolean): void;
	/** Whether the sum of a round is decided, as far as this node knows. */
	isDecided?(round: number): boolean;
	/** A peer announced that this round is certified. A lagging run requests the result. */
	catchUpToRound?(from: PeerId, round: number): void;
	/** Returns the step and the peers that the protocol is waiting for. */
	wait?(): Wait | undefined;
	/** Returns why the run cannot continue with the current connections, if it cannot. */
	outOfReach?(): OutOfReach | undefined;
	/** Replaces {@link RunKind.lacks} if the answer depends on the run's state, unless it returns undefined. */
	lacks?(gone: readonly PeerId[]): readonly PeerId[] | undefined;
	/**
	 * Returns whom the current round lacks, including the participants that are not connected.
	 * @param stopped the participants that are connected, but do not run the job
	 * @param idle those that vote, but have no input
	 */
	findShortfall?(stopped: readonly PeerId[], idle: readonly PeerId[]): Shortfall | undefined;
	/** Stops waiting for former members. Only for a protocol that does not pass over absent participants. */
	leaveOut?(departed: readonly PeerId[]): void;
	/** Whether the run is halted until {@link agree} is called. */
	readonly awaitsAgreement?: boolean;
	/**
	 * Records this organization's consent to continue.
	 * @returns false if the run was not waiting for it
	 */
	agree?(): boolean;
	/**
	 * Does the local work that follows the last round, such as personalization.
	 * @returns whether there was any
	 */
	finish?(): Promise<boolean>;
	/** Returns the last round's state from memory if it has this hash (hex). It may be missing on disk. */
	held?(hash: string): Uint8Array | undefined;
	/** Returns the model of a round that this node has computed, and that no decision has certified yet. */
	uncertifiedModel?(): RoundModel | undefined;
	/** Returns the run's additions to `job show`. */
	view(): RunView;
	/** Returns the phase and the time left, if the job's plan reports them. */
	progress?(): ShownProgress | undefined;
	/** Resolves when all write-ahead records are durable. */
	stop(): Promise<void>;
}

/** Too few participants are available for a run to continue. */
export interface OutOfReach {
	/** Set if nobody is away, but too few members have shares of the federation's key. */
	readonly lacksShares?: true;
	/** The participants that are not connected. */
	readonly away: readonly PeerId[];
	/** Set if the run lacks these participants whoever is connected, because they were excluded from its sums. */
	readonly excluded?: readonly PeerId[];
	/** How many participants the run needs, including this node. */
	readonly needed: number;
	readonly reason: string;
}

export type RunView = Pick<
	JobDetail,
	"term" | "coordinator" | "neighbours" | "spectralGap" | "answer" | "keysQueried"
>;

/** The events that a run reports. The node handles them in order, one at a time. */
export type RunEvent =
	/** An event for subscribers that is neither a round nor a state change. */
	| { readonly kind: "told"; readonly event: JobEventData }
	/** An attempt failed and is retried. `reason` is set after repeated failures. */
	| { readonly kind: "retry"; readonly reason?: string }
	/** A participant restarted, so a computation attempt was aborted. */
	| {
			readonly kind: "restarted";
			readonly peer: PeerId;
			readonly round: number;
			readonly isAfterInputs: boolean;
	  }
	/** The job is stalled until the run reports `continues`. */
	| { readonly kind: "waits"; readonly reason: string }
	/** `round` is set if only that round has completed. The next one may be stalled already. */
	| { readonly kind: "continues"; readonly round?: number }
	/** This node does not contribute to the round. */
	| { readonly kind: "withdrawn"; readonly code: string; readonly reason: string; readonly round?: number }
	/** This node has paid for a contribution to this round, so that any withdrawal up to it is over. */
	| { readonly kind: "rejoined"; readonly round: number }
	/** Participants have computed different results for a round. */
	| { readonly kind: "split"; readonly split: ResultSplit }
	/** This node irrevocably released something outside of a sum. */
	| { readonly kind: "paid"; readonly payment: Payment }
	/** With `postpone`, only the ledger is read at once, and the round is recorded later. */
	| { readonly kind: "round"; readonly finished: FinishedRound; readonly postpone?: Postpone }
	/** The run resumed after this round, whose effects may not all be recorded yet. */
	| {
			readonly kind: "restored";
			readonly model: RoundModel;
			/** Absent if the round had no joint computation. */
			readonly session?: { readonly type: string; readonly outcome: FinishedRound["outcome"] };
	  }
	/** The last round is certified. With `failure` the job has no result, but the run keeps serving lagging peers. */
	| { readonly kind: "done"; readonly failure?: AlthingError | undefined };

/** The model after a round. */
export interface RoundModel {
	readonly round: number;
	/** The metrics that all participants know, for the model card. */
	readonly commonMetrics: Readonly<Record<string, number>>;
	readonly stateHash: Uint8Array;
	/** The canonical hash of the model in that state, if it is already known. */
	readonly modelHash?: Uint8Array | undefined;
	readonly resultHash: Uint8Array;
	/** Whether the job has stopped before a later decision certified the round. */
	readonly isUncertified?: true;
}

export interface FinishedRound extends RoundModel {
	readonly attempt: number;
	readonly outcome: "released" | "void";
	/** The participants that were asked to contribute. */
	readonly invited: readonly PeerId[];
	readonly isFast?: boolean | undefined;
	/** Whether this node lacks the state after the round, as a recipient does before the last one. */
	readonly lacksState?: boolean;
	/** The participants whose contributions are in the outcome. */
	readonly survivors: readonly PeerId[];
	readonly excluded?: readonly PeerId[] | undefined;
	readonly leftOut?: readonly PeerId[] | undefined;
	/** Whether the job ends with this round, although it could have had more. */
	readonly endsJob?: boolean | undefined;
	/** The metrics visible to this organization, which may be local. */
	readonly metrics: Readonly<Record<string, number>>;
	/** The resources used at this node. */
	readonly usage: RoundUsage;
	readonly payment: Payment;
	/** Describes the joint computation for auditors; absent if there was none. */
	readonly session?: { readonly type: string; readonly parameters: object };
}

/** The privacy cost of this node's contribution. */
export interface Payment {
	/** The charges that became final. */
	readonly charges: readonly ChargeView[];
	/** Parameters of the mechanism that ran, for auditors. */
	readonly mechanism: object;
}

/** A round as the journal proves it. */
export type ProvenRound = Pick<
	FinishedRound,
	"round" | "attempt" | "survivors" | "excluded" | "leftOut" | "metrics"
> & { readonly coordinator?: PeerId | undefined; readonly outcome?: FinishedRound["outcome"] };

/** The facts recovered from a job's journal. */
export interface Recovered {
	/** The charges for this node's releases whose audit records may be missing. */
	readonly charges: readonly ChargeView[];
	/** The completed rounds in order, each with the attempt that included this node's input. */
	readonly rounds: readonly ProvenRound[];
	/** The model after the last of them, from the kinds of run that may not have recorded it. */
	readonly model?: RoundModel | undefined;
}

/** The node's services that every run uses. */
export interface RunSurroundings {
	readonly self: SigningKey;
	readonly network: Network;
	readonly log: Logger;
	readonly nowMs: () => number;
	/** The protocol clock, which excludes time during which this node was unresponsive. */
	readonly attendedMs: () => number;
	/** The charter version that the job names. */
	readonly charter: Charter;
	readonly timing: LeaderTiming;
	/** Beacons from the federation's key, if there is a federation. */
	readonly beacons?: JobBeacons | undefined;
	/** Durable storage: journal records by kind here, and states by hash in `blobs`. */
	readonly journal: { append(kind: RecordKind, body: Uint8Array): Promise<unknown> };
	/** Reads the journal's current records of one kind, in order. */
	readonly recordsOf: (kind: string) => Promise<readonly Uint8Array[]>;
	readonly blobs: {
		put(bytes: ByteParts): Promise<string>;
		get(hash: string): Promise<Uint8Array | undefined>;
		delete(hash: string): Promise<void>;
		hold(holder: string, hashes: readonly string[]): Promise<void>;
	};
	/** The directory for results that only this organization learns. */
	readonly resultsDirectory: string;
	/** Whether a member that is not known as a participant has accepted the job. */
	readonly mayHaveJoined: (peer: PeerId) => boolean;
	/** Asks a peer for the participants that it mentioned and this node does not know. */
	readonly askWhoJoined: (holder: PeerId) => void;
	readonly onEvent: (event: RunEvent) => void | Promise<void>;
	readonly onFault: (fault: Fault) => void;
	/** Ends the job on this node. Other jobs are unaffected, unless the error says that the store has failed. */
	readonly onFailed: (error: unknown) => void;
}

/** The participants of one generation of a job's start, and the plan for them. */
export interface Generation<Plan extends JobPlan = JobPlan> {
	readonly start: JobStart;
	/** In the order that the start lists them. */
	readonly participants: readonly PeerId[];
	readonly participation: Participation;
	readonly plan: Plan;
}

/** A job that has started, planned for its first participants. */
export interface StartedJob<Plan extends JobPlan = JobPlan> extends Generation<Plan> {
	readonly jobId: string;
	readonly federationId: string;
	readonly spec: ResolvedSpecification;
	readonly submitter: PeerId;
	/** Whether the job started under release 0.1. */
	readonly isOfOldRelease: boolean;
	/** The later generations, created as members joined. */
	readonly later: readonly Generation<Plan>[];
	/** The beacon of the job's start. */
	readonly seed: Uint8Array;
	/** The federation key that produced the beacon; absent if the job started without one. */
	readonly beaconKey?: Uint8Array | undefined;
	/** The parameters of the starting model, if the job names one. */
	readonly startingParameters: Float32Array | undefined;
	/** The write-ahead records of the job's earlier runs, in order. */
	readonly records: readonly Uint8Array[];
}

/** A job that has started, at its recipient. The seed and the starting model are loaded only if they are needed. */
export interface FollowedJob<Plan extends JobPlan = JobPlan> extends Omit<StartedJob<Plan>, Beginning> {
	readonly loadBeginning: () => Promise<Pick<StartedJob, Beginning>>;
}
type Beginning = "seed" | "startingParameters";

/** @param charges the round's charges that became final */
export function paymentOf(plan: JobPlan, round: number, charges: readonly ChargeView[]): Payment {
	return { charges, mechanism: charges.length === 0 ? {} : plan.mechanism(round, charges) };
}

/**
 * Loads the blobs that a restored machine needs, skipping any that are missing.
 * @param hashes hex
 */
export async function storedFor(
	hashes: Iterable<string>,
	{ blobs }: Pick<RunSurroundings, "blobs">,
): Promise<ReadonlyMap<string, Uint8Array>> {
	const stored = new Map<string, Uint8Array>();
	for (const hash of hashes) {
		const bytes = await blobs.get(hash);
		if (bytes !== undefined) stored.set(hash, bytes);
	}
	return stored;
}

type Links = Pick<RunSurroundings, "network" | "self">;

/** Returns the participants that are not connected to this node. */
export function awayAmong(participants: readonly PeerId[], { network, self }: Links): PeerId[] {
	const linked = new Set(network.peers().flatMap(({ peer, connected }) => (connected ? [peer] : [])));
	return participants.filter((peer) => peer !== self.peer && !linked.has(peer));
}

/** Returns who is missing from a run that needs all of these participants. */
export function checkReach(participants: readonly PeerId[], links: Links): OutOfReach | undefined {
	const away = awayAmong(participants, links);
	if (away.length === 0) return undefined;
	const needed = participants.length;
	return { away, needed, reason: describeReach(needed - away.length, needed, needed) };
}

export function describeReach(connected: number, participants: number, needed: number): string {
	const wanted = needed === participants ? "all" : needed;
	return `${connected} of ${participants} participants are connected, and ${wanted} are needed; the job resumes automatically`;
}

/** Returns the network channel and journal record kind of a started job. */
export function channelOf({ name }: Pick<RunKind, "name">, jobId: string): RecordKind {
	return subkindOf(name, jobId);
}
