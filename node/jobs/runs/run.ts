/**
 * The interface between a job's runtime and its run. A *run* is a protocol's state machine together with its
 * driver, connected to the node's records and ledger. The runtime opens it once the job has started, delivers
 * its messages and stops it. The run reports back through {@link RunEvent}s. This interface is all that the
 * runtime knows of secure aggregation, MPC, PSI and the other protocols.
 *
 * A run can be stopped, or the node can crash, at any point. The next run of the job must resume from the
 * write-ahead records alone, without contradicting a message that was sent or losing a charge.
 *
 * A round may take several *attempts*, for example when its leader fails. The participants whose
 * contributions are in its sum are its *survivors*. Its outcome is *released* if the sum was revealed and
 * used, and *void* if it could not be. A void round leaves the model unchanged, but the charge for its decided
 * attempt remains spent.
 */

import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import type { AlthingError } from "#crypto/error.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { LeaderTiming, Shortfall } from "#protocols/aggregation/index.ts";
import type { JobStart } from "#protocols/agreement/index.ts";
import type { Fault } from "#protocols/contract.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { ResultSplit } from "#protocols/training/index.ts";
import type { Wait } from "#protocols/wait.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { ShownProgress } from "#src/jobs/progress.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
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
 * Opens the runs of one protocol. A node has one instance for each protocol, because the instance keeps state
 * for a job that must outlive the job's individual runs. All kinds are listed in runs.ts.
 */
export interface RunKind {
	/** The value of the trait `run`. It is also the prefix of the job's network channel and journal records. */
	readonly name: RecordKind;
	/** @throws AlthingError if the journal's records are inconsistent */
	open(job: StartedJob, node: RunSurroundings): Promise<Run>;
	/**
	 * Reconciles the ledger with the job's journal records, because a crash may have come between a round's
	 * record and the settlement of its charges. It is called at startup, before any run opens.
	 */
	recover(jobId: string, records: readonly Uint8Array[], job: RecordedJob): Promise<Recovered>;
	/**
	 * Given the participants that have left permanently, returns those without which the job cannot finish. If
	 * this method is absent, the job needs every participant.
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
	/** The generation of participants that runs the current round. It is 0 unless members have joined. */
	readonly generation?: number;
	/** Called once. */
	start(): void | Promise<void>;
	/** Adds members that joined the job. They contribute from a later round. */
	admit?(generation: Generation): void;
	/**
	 * @param channel the channel that the message arrived on: see {@link channelOf}
	 * @returns false if the message was dropped because the job's queue is full
	 * @throws AlthingError if the message cannot be decoded, which is the sender's fault
	 */
	receive(from: PeerId, packet: Packet, channel: string): boolean;
	connectivity(peer: PeerId, connected: boolean): void;
	/** Whether consensus has decided a round's sum, as far as this node knows. */
	isDecided?(round: number): boolean;
	/** Handles a peer's announcement that a round is certified. A run that is behind requests the result. */
	catchUpToRound?(from: PeerId, round: number): void;
	/** Returns the step and the peers that the protocol is waiting for. */
	wait?(): Wait | undefined;
	/** Returns why the run cannot continue with the current connections, if it cannot. */
	outOfReach?(): OutOfReach | undefined;
	/**
	 * Overrides {@link RunKind.lacks} where the answer depends on the run's state. If it returns undefined, the
	 * kind's answer applies.
	 */
	lacks?(gone: readonly PeerId[]): readonly PeerId[] | undefined;
	/**
	 * Returns the participants that the current round needs and lacks, including those that are not connected.
	 * @param stopped the participants that are connected, but do not run the job
	 * @param idle the participants that vote, but have no contribution
	 */
	findShortfall?(stopped: readonly PeerId[], idle: readonly PeerId[]): Shortfall | undefined;
	/** Stops waiting for former members. Only a protocol that does not skip absent participants needs this. */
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
	/**
	 * Returns the last round's global state from memory, if its hash is this hex string. That state may be
	 * missing on disk.
	 */
	held?(hash: string): Uint8Array | undefined;
	/** Returns the model of a round that this node has computed, and that no decision has certified yet. */
	uncertifiedModel?(): RoundModel | undefined;
	/** Returns the run's additions to `job show`. */
	view(): RunView;
	/** Returns the phase and the time left, if the job's plan reports them. */
	progress?(): ShownProgress | undefined;
	/** Stops the run, and resolves when all of its write-ahead records are durable. */
	stop(): Promise<void>;
}

/** Explains why too few participants are available for a run to continue. */
export interface OutOfReach {
	/** Set if nobody is disconnected, but too few members hold shares of the federation's threshold key. */
	readonly lacksShares?: true;
	/** The participants that are not connected. */
	readonly away: readonly PeerId[];
	/**
	 * Set if the run cannot continue whoever is connected, because these participants were excluded from its
	 * sums.
	 */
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
	/** An event to publish to the job's subscribers. It is neither a round nor a change of state. */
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
	/**
	 * The job is no longer stalled. If `round` is set, this says only that that round has completed, and the
	 * next one may already be stalled.
	 */
	| { readonly kind: "continues"; readonly round?: number }
	/** This node does not contribute to the round. */
	| { readonly kind: "withdrawn"; readonly code: string; readonly reason: string; readonly round?: number }
	/** This node has paid for a contribution to the round, which ends any withdrawal up to that round. */
	| { readonly kind: "rejoined"; readonly round: number }
	/** Participants have computed different results for a round. */
	| { readonly kind: "split"; readonly split: ResultSplit }
	/** This node irrevocably released something outside of a sum. */
	| { readonly kind: "paid"; readonly payment: Payment }
	/**
	 * A round has completed. With `postpone`, only the ledger is read immediately, and the round is recorded
	 * later.
	 */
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
	/** Set if the job stopped before a later decision could certify the round. */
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
	/** The participants that were excluded for misbehavior. */
	readonly excluded?: readonly PeerId[] | undefined;
	/** The survivors whose updates a robust aggregation rule left out. */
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

/** A completed round, as far as the journal's records establish it. */
export type ProvenRound = Pick<
	FinishedRound,
	"round" | "attempt" | "survivors" | "excluded" | "leftOut" | "metrics"
> & { readonly coordinator?: PeerId | undefined; readonly outcome?: FinishedRound["outcome"] };

/** The facts recovered from a job's journal. */
export interface Recovered {
	/** The charges for this node's releases, where a crash may have kept them out of the audit log. */
	readonly charges: readonly ChargeView[];
	/** The completed rounds in order, each with the attempt that included this node's input. */
	readonly rounds: readonly ProvenRound[];
	/**
	 * The model after the last of those rounds. Only the kinds of run that may not have recorded it yet return
	 * it.
	 */
	readonly model?: RoundModel | undefined;
}

/** The node's services that every run uses. */
export interface RunSurroundings {
	readonly self: SigningKey;
	readonly network: Network;
	readonly log: Logger;
	readonly nowMs: () => number;
	/**
	 * The clock for protocol timeouts. It excludes time during which this node was unresponsive, so that the
	 * node does not blame its peers for its own delay.
	 */
	readonly attendedMs: () => number;
	/** The charter version that the job names. */
	readonly charter: Charter;
	readonly timing: LeaderTiming;
	/** Beacons from the federation's threshold key. Absent if there is no federation. */
	readonly beacons?: JobBeacons | undefined;
	/** Appends a write-ahead record, and resolves when it is durable. */
	readonly journal: { append(kind: RecordKind, body: Uint8Array): Promise<unknown> };
	/** Reads the journal's current records of one kind, in order. */
	readonly recordsOf: (kind: string) => Promise<readonly Uint8Array[]>;
	/** Durable storage for large values, such as global states, addressed by their hash. */
	readonly blobs: {
		put(bytes: ByteParts): Promise<string>;
		get(hash: string): Promise<Uint8Array | undefined>;
		delete(hash: string): Promise<void>;
		hold(holder: string, hashes: readonly string[]): Promise<void>;
	};
	/** The directory for results that only this organization learns. */
	readonly resultsDirectory: string;
	/**
	 * Whether a member has accepted the job, and so may be in a generation that this node does not know yet.
	 */
	readonly mayHaveJoined: (peer: PeerId) => boolean;
	/** Asks a peer for the generations that it has mentioned and this node does not know. */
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
	/** The charter's minimum. It is checked whenever the job reads its dataset, which may have been replaced. */
	readonly minimumRecords: number;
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

/**
 * A started job as its recipient sees it. The seed and the starting model are loaded only if they are needed.
 */
export interface FollowedJob<Plan extends JobPlan = JobPlan> extends Omit<StartedJob<Plan>, Beginning> {
	readonly loadBeginning: () => Promise<Pick<StartedJob, Beginning>>;
}
type Beginning = "seed" | "startingParameters";

/**
 * Describes what this node paid for a round, for the audit log.
 * @param charges the round's charges that became final
 */
export function paymentOf(plan: JobPlan, round: number, charges: readonly ChargeView[]): Payment {
	return { charges, mechanism: charges.length === 0 ? {} : plan.mechanism(round, charges) };
}

/**
 * Loads the blobs that a machine needs after a restart. Missing blobs are left out of the result.
 * @param hashes the blobs' hashes in hex, which are also the keys of the result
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

/**
 * For a run that needs all of these participants, reports the disconnected ones. Returns undefined if there
 * are none.
 */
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
