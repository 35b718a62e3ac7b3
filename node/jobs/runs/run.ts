/**
 * The contract between a job's runtime and its run. A run is a protocol's state machine with its driver. The
 * runtime starts it, delivers its messages and stops it. A restarted run resumes from its write-ahead
 * records.
 */
import type { ByteParts } from "../../../crypto/encoding/byteParts.ts";
import type { AlthingError } from "../../../crypto/error.ts";
import type { PeerId, SigningKey } from "../../../crypto/primitives/identity.ts";
import type { LeaderTiming } from "../../../protocols/aggregation/index.ts";
import type { JobStart } from "../../../protocols/agreement/index.ts";
import type { Fault } from "../../../protocols/contract.ts";
import type { Charter } from "../../../protocols/federation/index.ts";
import type { Wait } from "../../../protocols/wait.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import type { JobPlan } from "../../../src/jobs/jobPlan.ts";
import type { Participation } from "../../../src/jobs/participation.ts";
import type { ChargeView } from "../../../src/privacy/budget/charges.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network, Packet } from "../../network/port.ts";
import type { JobBeacons } from "../../threshold/requests/jobBeacons.ts";
import type { JobEventData } from "./jobEvents.ts";
import type { RoundUsage } from "./roundMeter.ts";

/**
 * Runs over one protocol. One for the whole node, since what it keeps of a job in memory outlives the job's runs;
 * listed in runs.ts.
 */
export interface RunKind {
	/** As the traits of jobs have it; before a job's id it names the job's channel and its journal records. */
	readonly name: string;
	/** @throws AlthingError when the journal's records do not go together */
	open(job: StartedJob, node: RunSurroundings): Promise<Run>;
	/**
	 * At the node's start, before any run: brings the ledger in line with what the job's journal records prove.
	 * @param hasCohorts whether the job has `aggregation.cohortSize`
	 */
	recover(jobId: string, records: readonly Uint8Array[], hasCohorts: boolean): Promise<Recovered>;
	/** The job has ended here: gives back what is kept of it in memory. */
	forget(jobId: string): void;
}

export interface Run {
	/** That it is in; so many are over. */
	readonly round: number;
	/** That it works on, where this is ahead of `round`: a round is over only once the next one certifies it. */
	readonly roundInFlight?: number;
	/** Whose participants the present round is for; the first where nobody joins later. */
	readonly generation?: number;
	/** Called once. */
	start(): void | Promise<void>;
	/** Members have joined the job: they take part from one of the next rounds on. */
	admit?(generation: Generation): void;
	/**
	 * @param channel that it came on: see {@link channelOf}
	 * @returns false when the job has no room for the message now
	 * @throws AlthingError for a message that cannot be read: its sender's fault
	 */
	receive(from: PeerId, packet: Packet, channel: string): boolean;
	connectivity(peer: PeerId, connected: boolean): void;
	/** Whether the sum of a round is decided, as far as this node knows. */
	isDecided?(round: number): boolean;
	/** Somebody says that this round is over for all: who is behind asks for it. */
	heardOfRound?(from: PeerId, round: number): void;
	/** What its protocol waits for at this moment. */
	wait?(): Wait | undefined;
	/** Why it cannot go on at present, as far as this node's links tell. */
	outOfReach?(): string | undefined;
	/** Whether it stands still until {@link agree} is called. */
	readonly awaitsAgreement?: boolean;
	/** People of this organization agree that the job goes on. @returns false when it does not wait for that */
	agree?(): boolean;
	/** When all rounds are over: what is left to be done for this organization alone. @returns whether anything was */
	finish?(): Promise<boolean>;
	/** What it came to in its last round, if the hash (hex) is of that: the disk may have lost it. */
	held?(hash: string): Uint8Array | undefined;
	/** What `job show` tells of it beside its rounds. */
	view(): RunView;
	/** Resolves when all that it promised is written. */
	stop(): Promise<void>;
}

export type RunView = Pick<
	JobDetail,
	"term" | "coordinator" | "neighbours" | "spectralGap" | "answer" | "keysQueried"
>;

/** What a run tells the node, in order, each taken up before the next. */
export type RunEvent =
	/** For whoever follows the job: what neither a round nor a change of the job's state says. */
	| { readonly kind: "told"; readonly event: JobEventData }
	/** What was tried came to nothing and is tried again; with a reason to look at, when it is not the first time. */
	| { readonly kind: "retry"; readonly reason?: string }
	/** A participant restarted, so an attempt at a computation was given up. */
	| {
			readonly kind: "restarted";
			readonly peer: PeerId;
			readonly round: number;
			readonly isAfterInputs: boolean;
	  }
	/** The job stands still, until the run says that it goes on. */
	| { readonly kind: "waits"; readonly reason: string }
	| { readonly kind: "continues" }
	/** This site contributes nothing to the round. */
	| { readonly kind: "withdrawn"; readonly code: string; readonly reason: string }
	/** Something left this site for good outside of a sum. */
	| { readonly kind: "paid"; readonly payment: Payment }
	| { readonly kind: "round"; readonly finished: FinishedRound }
	/** Taken up again after this round, whose consequences may not all have been recorded. */
	| { readonly kind: "restored"; readonly model: RoundModel }
	| { readonly kind: "done" };

/** What a round left behind. */
export interface RoundModel {
	readonly round: number;
	/** That all participants know: for the card of a model. */
	readonly commonMetrics: Readonly<Record<string, number>>;
	readonly stateHash: Uint8Array;
	readonly resultHash: Uint8Array;
}

export interface FinishedRound extends RoundModel {
	readonly attempt: number;
	readonly outcome: "released" | "void";
	/** Who was asked to contribute. */
	readonly invited: readonly PeerId[];
	/** Whose contributions are in the outcome. */
	readonly survivors: readonly PeerId[];
	readonly excluded?: readonly PeerId[] | undefined;
	readonly leftOut?: readonly PeerId[] | undefined;
	/** For this organization's own eyes. */
	readonly metrics: Readonly<Record<string, number>>;
	/** What it took at this node. */
	readonly usage: RoundUsage;
	readonly payment: Payment;
	/** Of the computation among all participants, for auditors; absent where there was none. */
	readonly session?: { readonly type: string; readonly parameters: object };
}

/** What this site's part cost its records. */
export interface Payment {
	/** That became final with it. */
	readonly charges: readonly ChargeView[];
	/** Parameters of the mechanism that ran, for auditors. */
	readonly mechanism: object;
}

/** What a journal proves of a round. */
export type ProvenRound = Pick<
	FinishedRound,
	"round" | "attempt" | "survivors" | "excluded" | "leftOut" | "metrics"
> & { readonly coordinator?: PeerId | undefined; readonly outcome?: FinishedRound["outcome"] };

/** Of a job, from its journal. */
export interface Recovered {
	/** That paid for what left this site, as far as their records may be missing. */
	readonly charges: readonly ChargeView[];
	/** That are proven to be over, in order, each with the attempt that had this site's part. */
	readonly rounds: readonly ProvenRound[];
}

/** What every run needs of the node around it. */
export interface RunSurroundings {
	readonly self: SigningKey;
	readonly network: Network;
	readonly log: Logger;
	readonly nowMs: () => number;
	/** The protocols' clock: without the time in which this node attended to nothing. */
	readonly attendedMs: () => number;
	/** The charter version that the job names. */
	readonly charter: Charter;
	readonly timing: LeaderTiming;
	/** From the federation's key, where there is a federation. */
	readonly beacons?: JobBeacons | undefined;
	/** Durable writes: the journal under a kind, and states by hash. */
	readonly journal: { append(kind: string, body: Uint8Array): Promise<unknown> };
	/** What the journal holds under a kind by now, in order. */
	readonly recordsOf: (kind: string) => Promise<readonly Uint8Array[]>;
	readonly blobs: {
		put(bytes: ByteParts): Promise<string>;
		get(hash: string): Promise<Uint8Array | undefined>;
		delete(hash: string): Promise<void>;
		hold(holder: string, hashes: readonly string[]): Promise<void>;
	};
	/** Of files with what this organization alone has learned. */
	readonly resultsDirectory: string;
	/** Whether a member that takes no part, as far as is known here, has accepted the job. */
	readonly mayHaveJoined: (peer: PeerId) => boolean;
	/** The others speak of participants that are not known here: this one is asked who they are. */
	readonly askWhoJoined: (holder: PeerId) => void;
	readonly onEvent: (event: RunEvent) => void | Promise<void>;
	readonly onFault: (fault: Fault) => void;
	/** The job cannot go on here, whatever the others do; nothing else is the matter. */
	readonly onFailed: (error: AlthingError) => void;
	/** A promise cannot be kept: the node stops before it says anything more. */
	readonly onFatal: (error: unknown) => void;
}

/** The participants of one generation of a job's start, and the plan for them. */
export interface Generation<Plan extends JobPlan = JobPlan> {
	readonly start: JobStart;
	/** In the order of the start. */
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
	/** It started under release 0.1. */
	readonly isOfOldRelease: boolean;
	/** Those that members have joined since. */
	readonly later: readonly Generation<Plan>[];
	/** Beacon of the start. */
	readonly seed: Uint8Array;
	/** The federation's key that gave that beacon; absent where the job began without one. */
	readonly beaconKey?: Uint8Array | undefined;
	/** Of the model that the job goes on from, where it names one. */
	readonly startingParameters: Float32Array | undefined;
	/** What earlier runs of the job promised here, in order. */
	readonly records: readonly Uint8Array[];
}

/** @param charges of the round that became final */
export function paymentOf(plan: JobPlan, round: number, charges: readonly ChargeView[]): Payment {
	return { charges, mechanism: charges.length === 0 ? {} : plan.mechanism(round, charges) };
}

/** What its machine needs of earlier runs beside the journal's records, as far as the disk has it. @param hashes hex */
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

/** Of these participants, this organization included. */
export function connectedAmong(
	participants: readonly PeerId[],
	{ network, self }: Pick<RunSurroundings, "network" | "self">,
): number {
	const linked = new Set(network.peers().flatMap(({ peer, connected }) => (connected ? [peer] : [])));
	return participants.filter((peer) => peer === self.peer || linked.has(peer)).length;
}

/** Channel and journal kind of a started job. */
export function channelOf({ name }: Pick<RunKind, "name">, jobId: string): string {
	return `${name}/${jobId}`;
}
