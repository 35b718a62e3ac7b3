/**
 * Takes one job on this node from its proposal to its end, through two protocols.
 *
 * 1. In the *agreement* (protocols/agreement), the members accept or refuse the job, and then decide its
 *    *start* by consensus. The start lists the participants. If members join later, each enlarged list is a
 *    new *generation* of the start, with its own plan.
 * 2. Once the job has started and the node has capacity for it, the runtime plans the job and opens its *run*
 *    (../runs/run.ts), which executes the rounds. The run is seeded by a *beacon*, a random value that all
 *    participants share. It comes from the federation's threshold key, or from the participants' committed
 *    nonces if no key can be used. In the latter case, a leader can bias it.
 *
 * The agreement keeps running beside the run, so that later generations and aborts still arrive. The run can
 * be stopped and reopened from the journal at any time. The runtime keeps these invariants:
 *
 * - At most one run is open, and a new one opens only after the records of the previous one are durable.
 * - An abort or a pause cancels a run that is still opening.
 * - An error fails only this job, and leaves its charges in place. Only a failed store stops the node.
 */

import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError, codeOf } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	type AcceptanceFacts,
	type AgreementMessage,
	type AgreementOutput,
	decodeAgreementMessage,
	encodeAgreementMessage,
	type Hold,
	JobAgreement,
	type JobProposal,
	type JobStart,
	type Misfit,
} from "#protocols/agreement/index.ts";
import type { Fault } from "#protocols/contract.ts";
import { type Charter, corruptionOf, isLarge } from "#protocols/federation/index.ts";
import {
	checkSignedJob,
	type ResolvedSpecification,
	resolveSpecification,
} from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Characteristics } from "#src/jobs/keys/selectionChoice.ts";
import { expiryMsOf } from "#src/jobs/keys/waitingKeys.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { defineRecordKind, type RecordKind, subkindOf } from "../../api/restoreRules.ts";
import { MachineDriver } from "../../machineDriver.ts";
import { isExcused } from "../../network/excuses.ts";
import { messageIn, packetOf } from "../../network/longMessages.ts";
import { MAX_MESSAGE_BYTES, type Packet } from "../../network/port.ts";
import { isStoreFailure } from "../../store/index.ts";
import { largestDeclared } from "../admission/declaredSize.ts";
import type { Planner } from "../admission/judgement.ts";
import {
	deriveStartElectorate,
	listBystanders,
	refuseMarkedMember,
	requireOwnRecipient,
} from "../admission/recipient.ts";
import { declaredFor, minParticipantsOf, organizationsOf, participationOf } from "../admission/selection.ts";
import { waitForOf } from "../admission/waiting.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import {
	channelOf,
	type Generation,
	type OutOfReach,
	type RoundModel,
	type Run,
	type RunEvent,
	type RunSurroundings,
} from "../runs/run.ts";
import type { Runs } from "../runs/runs.ts";
import { RecipientRun } from "../runs/training/recipientRun.ts";
import { EarlyMessages } from "./earlyMessages.ts";
import { checkKeyHolders } from "./startBeacons.ts";

/** The node's services that a job uses. */
export interface JobSurroundings
	extends Omit<RunSurroundings, "mayHaveJoined" | "askWhoJoined" | "onEvent" | "onFault" | "onFailed"> {
	/** What this organization declares about itself, for jobs that select their contributors by such facts. */
	readonly characteristics: Characteristics;
	/** How long the agreement's leader waits for further answers once enough members have accepted. */
	readonly gatherMs: number;
	/** The charter in force, which may be later than the job's. */
	readonly currentCharter: () => Charter;
	readonly plan: Planner;
	readonly runs: Runs;
	/**
	 * Returns a stand-in for the run if the job's stored data has been removed.
	 * @throws AlthingError `job.removed`
	 */
	readonly removedRun: () => Promise<Run | undefined>;
	/**
	 * Returns the beacon of a job's first start.
	 * @throws AlthingError as {@link StartBeacons.draw}
	 */
	readonly startBeacon: (start: JobStart) => Promise<Uint8Array>;
	/**
	 * Returns the parameters of the job's starting model, if it names one.
	 * @throws AlthingError `job.no_starting_model`
	 */
	readonly startingParameters: (job: JobRuntime) => Promise<Float32Array | undefined>;
	/**
	 * If some analyses of this study were split off to run as a linked job, called a *part*, returns the part's
	 * participants. The study may then start only with exactly those.
	 */
	readonly boundTo: () => readonly PeerId[] | undefined;
	/** Returns the analyses that this organization left out when it approved the study in part. */
	readonly declinedAnalyses: () => readonly number[] | undefined;
	/**
	 * Checks this organization's records before a run opens.
	 * @throws AlthingError `policy.few_records`, `study.other_records`
	 */
	readonly requireRecords: (job: JobRuntime) => Promise<void>;
	/**
	 * Whether a started job may run immediately. The node limits how many jobs run at once, and otherwise calls
	 * {@link JobRuntime.resume} when the job gets a slot.
	 */
	readonly admitted: (job: JobRuntime) => boolean;
	/**
	 * Whether the job has nothing left to do. Its run is then reopened only on request: see
	 * {@link JobRuntime.wake}.
	 */
	readonly isOver: (job: JobRuntime) => boolean;
	readonly onEvent: (job: JobRuntime, event: JobEvent) => void | Promise<void>;
	/** Stops the node, because its store has failed. */
	readonly onFatal: (error: unknown) => void;
}

export type JobEvent =
	| { readonly kind: "agreement"; readonly output: AgreementOutput }
	| RunEvent
	/** A run is about to start and read records. */
	| { readonly kind: "takenUp" }
	| { readonly kind: "fault"; readonly fault: Fault }
	| { readonly kind: "failed"; readonly error: unknown };

/**
 * The kind of the agreement's journal records. A node that is restored from a backup has a new identity, so
 * it discards them.
 */
export const AGREEMENT = defineRecordKind("agreement", "discard");

/** Returns the journal record kind of one job's agreement, which is also the name of its network channel. */
export function agreementKind(jobId: string): RecordKind {
	return subkindOf(AGREEMENT, jobId);
}

/**
 * Decodes and resolves the specification inside a proposal.
 * @throws AlthingError `job.invalid`, `encoding.*`
 */
export function specOf(proposal: Pick<JobProposal, "spec">): ResolvedSpecification {
	return resolveSpecification(checkSignedJob(decodeCanonical(proposal.spec)));
}

export class JobRuntime {
	readonly jobId: string;
	readonly proposal: JobProposal;
	readonly spec: ResolvedSpecification;
	readonly agreement: JobAgreement;
	/** The members that are asked to take part: those of the job's charter version, except any without records. */
	readonly askedMembers: readonly PeerId[];
	/** Whether this organization has no records for the job, and only receives its result. */
	readonly isRecipient: boolean;
	/** The Unix time in ms at which the proposal expires, if it does. */
	readonly expiryMs: number | undefined;
	/** When the proposal arrived, on the monotonic clock. Undefined if that was before this process started. */
	readonly arrivedMs: number | undefined;
	readonly #around: JobSurroundings;
	readonly #agreementDriver: MachineDriver<AgreementMessage, never, never, AgreementOutput, Uint8Array>;
	readonly #early = new EarlyMessages();
	#run: Run | undefined;
	/** Withdraws the network's permission for participants to send the run's large payloads. */
	#disallowPayloads: (() => void) | undefined;
	/** Resolves when the write-ahead records of all earlier runs are durable. */
	#stopped: Promise<unknown> = Promise.resolve();
	/**
	 * Incremented whenever a run starts or stops. Opening a run takes several asynchronous steps, and it is
	 * abandoned if this number changes in between.
	 */
	#turn = 0;
	/** Set while a run that is opening waits for the start's beacon from the threshold key. */
	#drawing: { readonly turn: number; readonly sinceMs: number } | undefined;
	/** When a member last connected, on the monotonic clock. */
	#linkedMs = -Infinity;
	/**
	 * The run's write-ahead records, if they were read at startup. They are dropped once a run has opened,
	 * because it appends more.
	 */
	#records: readonly Uint8Array[] | undefined;
	/** The job's starts, by generation. */
	readonly #starts: JobStart[];
	/** The same starts, each with its plan. */
	#generations: readonly Generation[] = [];
	#departed: { readonly from: Charter; readonly peers: readonly PeerId[] } | undefined;
	#waking: Promise<void> | undefined;
	/** Whether this organization has paused the job. This also blocks a future start. */
	#paused = false;
	/** Set while a failure of the job is being recorded. */
	#failing: Promise<void> | undefined;
	#needsRestart = false;
	#uncertified: RoundModel | undefined;
	#lastError: unknown;

	/**
	 * @param records the job's write-ahead records from the journal, in order. A new job has none.
	 * @throws AlthingError if the proposal is invalid, or if this member or the submitter has no role in the
	 *   job
	 */
	constructor(
		proposal: JobProposal,
		around: JobSurroundings,
		records: { readonly agreement: readonly Uint8Array[]; readonly run: readonly Uint8Array[] | undefined },
		options: { readonly paused: boolean },
	) {
		this.#paused = options.paused;
		this.proposal = proposal;
		this.spec = specOf(proposal);
		requireOwnRecipient(this.spec, proposal.submitter);
		// A member that the charter marks as having no records, and that has no other role in the job, can
		// neither propose the job nor be asked to take part.
		for (const peer of [proposal.submitter, around.self.peer]) {
			const refusal = refuseMarkedMember(this.spec, around.charter, peer);
			if (refusal !== undefined) throw refusal;
		}
		const electorate = deriveStartElectorate(this.spec, around.charter);
		this.askedMembers = electorate.members;
		this.isRecipient = this.spec.recipient === around.self.peer;
		this.expiryMs = expiryMsOf(this.spec.expires, proposal.createdAt);
		this.arrivedMs = records.agreement.length === 0 ? around.nowMs() : undefined;
		this.#around = around;
		this.#records = records.run;
		this.agreement = new JobAgreement({
			self: around.self,
			proposal,
			electorate,
			recipient: this.spec.recipient,
			characteristics: declaredFor(traitsOf(this.spec).selection, around.characteristics),
			minimumCohort: minParticipantsOf(this.spec, around.charter),
			gatherMs: around.gatherMs,
			needsAll: traitsOf(this.spec).fixedSet,
			waitFor: waitForOf(this.spec),
			boundTo: around.boundTo,
			declinedAnalyses: around.declinedAnalyses,
			// A recipient does not rely on its own clock, because the others may have started the job in time while
			// it was offline.
			hasExpired: () => this.hasExpired && !this.isRecipient,
			hasLeft: (peer) => this.departed.includes(peer),
			nameOf: (peer) => organizationOf(around.charter, peer),
			leaderTimeoutMs: 3000,
			isLarge: isLarge(around.charter.rules),
			joinable: traitsOf(this.spec).joinable,
			beaconKey: () => around.beacons?.keyAmong(new Set(electorate.members)),
			random: randomBytes,
			writeAheads: records.agreement,
		});
		this.#starts = this.agreement.starts.map(({ start }) => start);
		this.jobId = this.agreement.jobId;
		this.#agreementDriver = new MachineDriver(this.agreement, {
			persist: async (record) => {
				await around.journal.append(agreementKind(this.jobId), record);
			},
			send: (to, message) =>
				around.network.send(to, agreementKind(this.jobId), packetOf(encodeAgreementMessage(message))),
			execute: () => Promise.reject(new Error("the agreement protocol has no tasks")),
			// The guard keeps the agreement's driver running after the job has failed, so that an abort still
			// arrives.
			onOutput: (output) => this.guard(() => this.#onAgreementOutput(output)),
			onFault: (fault) => this.#reportFault(fault),
			onError: (error) => void this.failUntilRestart(error),
			onUndelivered: (to, error) => this.#noteUndelivered(to, error),
			nowMs: around.attendedMs,
		});
	}

	get charter(): Charter {
		return this.#around.charter;
	}

	/** Whether the time to accept and start the job is over, by this node's clock. */
	get hasExpired(): boolean {
		return this.expiryMs !== undefined && Date.now() >= this.expiryMs;
	}

	/** The members of the job's charter version that have since left or were expelled. */
	get departed(): readonly PeerId[] {
		const current = this.#around.currentCharter();
		if (current.version <= this.charter.version) return [];
		// The list is cached, because the agreement asks about every member on every message.
		if (this.#departed?.from !== current) {
			const present = new Set(current.members.map(({ peer }) => peer));
			const peers = this.charter.members.map(({ peer }) => peer).filter((peer) => !present.has(peer));
			this.#departed = { from: current, peers };
		}
		return this.#departed.peers;
	}

	/** Whether some of the other asked members remain in the federation, and this node is connected to none of them. */
	get isCutOff(): boolean {
		const others = this.askedMembers.filter((peer) => peer !== this.self && !this.departed.includes(peer));
		const linked = this.#around.network.peers().filter(({ connected }) => connected);
		return others.length > 0 && !linked.some(({ peer }) => others.includes(peer));
	}

	/** The certified participants, including later joiners. Undefined before the start. */
	get participants(): readonly PeerId[] | undefined {
		return this.#starts.at(-1)?.participants.map(({ response }) => response.peer);
	}

	/** This node's peer id. */
	get self(): PeerId {
		return this.#around.self.peer;
	}

	get participates(): boolean {
		return this.participants?.includes(this.#around.self.peer) ?? false;
	}

	/** The participants, and the recipient of their result. Undefined before the start. */
	get involved(): readonly PeerId[] | undefined {
		const { participants } = this;
		const { recipient } = this.spec;
		return participants && recipient !== undefined ? [...participants, recipient] : participants;
	}

	/** Whether the job has started, and this node has a run of it: as a participant or as its recipient. */
	get isInvolved(): boolean {
		return this.involved?.includes(this.self) ?? false;
	}

	/**
	 * Whether the job started under release 0.1, with a charter that assumes no corrupt member. That release
	 * sized the noise shares without allowing for the fact that each participant knows its own. Such a job
	 * keeps its original noise.
	 */
	get hasOldNoise(): boolean {
		return this.agreement.startedByOldRelease && corruptionOf(this.charter) === 0;
	}

	/**
	 * The numbers that the current round's noise is calibrated for: its participants, how many of them may be
	 * corrupt, and the fewest contributions in a sum.
	 */
	get participation(): Participation | undefined {
		return this.#generations[this.#run?.generation ?? 0]?.participation;
	}

	/**
	 * For a large model, the number of bits per value in its sums and the reason for it. Undefined until the
	 * job is planned.
	 */
	get ring(): Generation["plan"]["ring"] {
		return this.#generations[this.#run?.generation ?? 0]?.plan.ring;
	}

	/** Whether this organization has paused its part of the job. */
	get paused(): boolean {
		return this.#paused;
	}

	/** Whether the job's state in memory may differ from its journal, so that only a restart can resume it. */
	get needsRestart(): boolean {
		return this.#needsRestart;
	}

	/** The error that last stopped the job, unless its run has opened since. */
	get lastError(): unknown {
		return this.#lastError;
	}

	/** The run, while the job is running or while a finished job is answering its peers' requests. */
	get run(): Run | undefined {
		return this.#run;
	}

	/** Starts the agreement, or resumes it from its records. */
	open(): void {
		this.#agreementDriver.step((nowMs) => this.agreement.start(nowMs));
	}

	/** Replaces {@link open} for an ended job that was unloaded from memory. Its events are not repeated. */
	reopen(): void {
		this.#agreementDriver.step((nowMs) => this.agreement.reopen(nowMs));
	}

	/**
	 * Sends this organization's signed acceptance or refusal.
	 * @param publicSize the dataset's *public size* in records, which an acceptance declares. It is the
	 *   dataset's stated capacity or its rounded count.
	 */
	respond(accept: boolean, reason: string, publicSize?: number, facts?: AcceptanceFacts): void {
		this.#agreementDriver.step((nowMs) => this.agreement.respond(accept, reason, nowMs, publicSize, facts));
	}

	/** Reports which analyses of a study keep this member from accepting it. See {@link JobAgreement.hold}. */
	hold(hold: Hold): void {
		this.#agreementDriver.step(() => this.agreement.hold(hold));
	}

	/** Reports to the submitter that this member's file does not fit. See {@link JobAgreement.reportMisfit}. */
	reportMisfit(misfit: Misfit | undefined): void {
		this.#agreementDriver.step(() => this.agreement.reportMisfit(misfit));
	}

	/**
	 * Aborts the job for all participants. Only the submitter may do so or, if the job needs all participants,
	 * any one of them. At another node this does nothing.
	 */
	abort(reason: string): void {
		this.#agreementDriver.step(() => this.agreement.abort(reason));
	}

	/** Closes the job to new participants. */
	endAgreement(): void {
		const told = this.agreement.end();
		this.#agreementDriver.step(() => told);
	}

	/** Repeats the proposal to the members that seem to have dropped it. */
	offerAgain(): void {
		this.#agreementDriver.step(() => this.agreement.offerAgain());
	}

	/** Call this when members have left the federation, or when a part of the study has been split off. */
	reconsiderStart(): void {
		this.#agreementDriver.step((nowMs) => this.agreement.reconsider(nowMs));
	}

	/**
	 * Delivers a message to the job's agreement.
	 * @throws AlthingError `network.busy` if too many messages are queued
	 */
	receiveAgreement(from: PeerId, packet: Packet): void {
		const encoded = messageIn(packet);
		this.#decodeAndUse(
			from,
			() => decodeAgreementMessage(encoded),
			(message) => {
				const taken = this.#agreementDriver.deliver(encoded.length, (nowMs) =>
					this.agreement.receive(from, message, nowMs),
				);
				if (!taken) throw busy(this.jobId);
			},
		);
	}

	/**
	 * Whether to keep a peer's messages until this node's run opens. This applies to a new job that has a fixed
	 * set, such as a study, or of which this node is the recipient. Only participants and members that have
	 * accepted may use the limited buffer.
	 */
	#expectsEarly(from: PeerId): boolean {
		const { ownResponse, responses, isOpen } = this.agreement;
		const isDue = this.isRecipient || (traitsOf(this.spec).fixedSet && ownResponse?.accept);
		if (this.arrivedMs === undefined || !isDue) return false;
		return (
			this.participants?.includes(from) ??
			(isOpen && responses.some(({ peer, accept }) => accept && peer === from))
		);
	}

	/**
	 * Delivers a message to the job's run.
	 * @throws AlthingError `network.busy` if too many messages are queued
	 */
	receive(from: PeerId, packet: Packet, channel: string): void {
		const run = this.#run;
		if (run === undefined) {
			if (this.#expectsEarly(from)) this.#early.keep(from, packet, channel);
			// Any other message can be dropped, because a starting run asks all peers to resend.
			if (this.involved?.includes(from)) void this.wake();
			return;
		}
		this.#decodeAndUse(
			from,
			() => run.receive(from, packet, channel),
			(taken) => {
				if (!taken) throw busy(this.jobId);
			},
		);
	}

	/** Handles a peer's announcement that a round is certified. A run that is behind requests the result. */
	catchUpToRound(from: PeerId, round: number): void {
		void this.guard(() => this.#run?.catchUpToRound?.(from, round));
	}

	connectivity(peer: PeerId, connected: boolean): void {
		if (connected) this.#linkedMs = this.#around.nowMs();
		this.#agreementDriver.step(() => this.agreement.connectivity(peer, connected));
		void this.guard(() => this.#run?.connectivity(peer, connected));
	}

	/** Returns why no round can complete with the current connections, if none can. */
	outOfReach(): OutOfReach | undefined {
		if (this.#drawing?.turn !== this.#turn) return this.#run?.outOfReach?.();
		const nowMs = this.#around.nowMs();
		return checkKeyHolders(this.#around, {
			elapsedMs: nowMs - this.#drawing.sinceMs,
			linkedForMs: nowMs - this.#linkedMs,
			members: this.#around.currentCharter().members.map(({ peer }) => peer),
			bystanders: listBystanders(this.spec, this.charter),
		});
	}

	get awaitsAgreement(): boolean {
		return this.#run?.awaitsAgreement ?? false;
	}

	/**
	 * Records this organization's consent to continue.
	 * @returns false if the job was not waiting for it
	 */
	agree(): boolean {
		return this.#run?.agree?.() ?? false;
	}

	/** Reopens the run of a finished job to answer a request, for example from a participant that is behind. */
	async wake(): Promise<void> {
		if (this.#run !== undefined || this.#paused || !this.isInvolved || !this.#around.isOver(this)) return;
		this.#waking ??= this.guard(() => this.#begin()).finally(() => {
			this.#waking = undefined;
		});
		await this.#waking;
		await this.#failing;
	}

	/** Stops the run on this node only. The other participants continue if they can. Never rejects. */
	async pause(): Promise<void> {
		this.#paused = true;
		this.#turn++;
		this.#early.close();
		const run = this.#run;
		this.#run = undefined;
		this.#disallowPayloads?.();
		this.#stopped = Promise.all([this.#stopped, this.#stopRun(run)]);
		await this.#stopped;
	}

	async #stopRun(run: Run | undefined): Promise<void> {
		try {
			await run?.stop();
			if (run !== undefined) this.#uncertified = run.uncertifiedModel?.();
		} catch (error) {
			this.#needsRestart = true;
			this.#report(error, "the job did not stop cleanly");
		}
	}

	/** The model that the last run had computed when it stopped, if that round was not certified. */
	get uncertifiedModel(): RoundModel | undefined {
		return this.#uncertified;
	}

	/** Resolves when a failure that is under way has been recorded. */
	async settled(): Promise<void> {
		await this.#failing;
	}

	/** Clears the pause. {@link resume} is called when the job gets a slot. */
	unpause(): void {
		this.#paused = false;
	}

	/** Starts the run, or resumes it from the journal, unless the job has been paused since it got its slot. */
	async resume(): Promise<void> {
		if (!this.#paused && this.#starts.length > 0 && this.#run === undefined) await this.#begin();
	}

	async stop(): Promise<void> {
		await this.pause();
		await this.#agreementDriver.stop();
		await this.#failing;
	}

	/**
	 * Reports a lost message to the agreement. A disconnected member is sent everything again when it returns.
	 */
	#noteUndelivered(to: PeerId, error: unknown): void {
		const { log, network } = this.#around;
		log.debug({ peer: to, err: error }, "agreement message not delivered");

		const isConnected = network.peers().some(({ peer, connected }) => peer === to && connected);
		this.#agreementDriver.step(() =>
			isConnected ? this.agreement.undelivered(to) : this.agreement.connectivity(to, false),
		);
	}

	async #onAgreementOutput(output: AgreementOutput): Promise<void> {
		if (output.kind === "started") {
			this.#starts[output.generation] = output.start;
			await this.#around.onEvent(this, { kind: "agreement", output });
			if (!this.isInvolved || this.#paused || !this.#around.admitted(this)) return;
			// Awaiting this could deadlock. The beacon needs the other members, who may in turn be waiting for this
			// node's agreement messages.
			void this.guard(() => (this.#run === undefined ? this.#begin() : this.#admitJoined()));
			return;
		}
		// A completed job keeps its result, even if a lagging member aborts.
		if (output.kind === "aborted" && !this.#around.isOver(this)) await this.pause();
		await this.#around.onEvent(this, { kind: "agreement", output });
	}

	async #begin(): Promise<void> {
		const turn = ++this.#turn;
		try {
			await this.#openRun(turn);
		} catch (error) {
			// Stopping the job or the node interrupts a run that is opening. That is not a job failure.
			if (this.#turn !== turn) return;
			// These errors are permanent, because the job's selection of rows cannot grow. With a fixed set, the
			// others would wait for this organization forever, so it aborts the job.
			const isForGood = codeOf(error) === "policy.few_records" || codeOf(error) === "study.other_records";
			if (!isForGood || !traitsOf(this.spec).fixedSet) throw error;
			this.abort((error as Error).message);
		}
	}

	async #openRun(turn: number): Promise<void> {
		const { recordsOf, startingParameters, runs } = this.#around;
		const [start, ...laterStarts] = this.#starts as [JobStart, ...JobStart[]];
		const first = await this.#planGeneration(start);
		const later = await this.#planAsFarAsPossible(laterStarts);
		this.#generations = [first, ...later];
		await this.#stopped;
		const removed = await this.#around.removedRun();
		// If the job was aborted or refused in the meantime, it must stop here, before any record is read.
		if (this.#turn !== turn) return;
		if (removed !== undefined) {
			this.#run = removed;
			this.#lastError = undefined;
			this.#records = undefined;
			return;
		}
		if (!this.#around.isOver(this) && !this.isRecipient) {
			await this.#around.onEvent(this, { kind: "takenUp" });
			if (this.#turn !== turn) return;
			await this.#around.requireRecords(this);
		}

		const kind = runs.of(this.spec);
		const { submitter, federationId } = this.proposal;
		const loadBeginning = async () => ({
			seed: await this.#drawSeed(start, turn),
			startingParameters: await startingParameters(this),
		});
		const beginning = this.isRecipient ? undefined : await loadBeginning();
		const channel = channelOf(kind, this.jobId);
		const started = {
			jobId: this.jobId,
			federationId,
			spec: this.spec,
			submitter,
			isOfOldRelease: this.agreement.startedByOldRelease,
			minimumRecords: this.charter.rules.dataRequirements.minimumRecords,
			...first,
			later,
			beaconKey: start.beaconKey,
			records: this.#records ?? (await recordsOf(channel)),
		};
		if (this.#turn !== turn) return;

		const node = this.#runSurroundings();
		const run = await (beginning === undefined
			? RecipientRun.open({ ...started, loadBeginning }, node, channel)
			: kind.open({ ...started, ...beginning }, node));
		// The job was stopped, and perhaps resumed, in the meantime.
		if (this.#turn !== turn) return;
		this.#run = run;
		this.#disallowPayloads = this.#around.network.allowPayloads?.(channel, (peer) =>
			this.#payloadBytesOf(peer),
		);
		this.#lastError = undefined;
		this.#records = undefined;
		await run.start();
		for (const [from, packet, arrivedOn] of this.#early.close())
			this.#decodeAndUse(
				from,
				() => run.receive(from, packet, arrivedOn),
				() => {},
			);
		await this.#admitJoined();
	}

	async #drawSeed(start: JobStart, turn: number): Promise<Uint8Array> {
		if (start.beaconKey !== undefined && this.#turn === turn)
			this.#drawing = { turn, sinceMs: this.#around.nowMs() };
		try {
			return await this.#around.startBeacon(start);
		} finally {
			if (this.#drawing?.turn === turn) this.#drawing = undefined;
		}
	}

	/**
	 * Returns the largest payload that a peer may send: the largest message in the plans of its generations,
	 * plus room for framing. It is 0 for a peer that is not a participant.
	 */
	#payloadBytesOf(peer: PeerId): number {
		const own = this.#generations.filter(({ participants }) => participants.includes(peer));
		return Math.max(0, ...own.map(({ plan }) => plan.messageBytes + MAX_MESSAGE_BYTES));
	}

	#runSurroundings(): RunSurroundings {
		const { onEvent, onFatal: _, ...around } = this.#around;
		return {
			...around,
			mayHaveJoined: (peer) =>
				this.agreement.responses.some((response) => response.peer === peer && response.accept),
			askWhoJoined: (holder) => {
				this.#agreementDriver.step(() => this.agreement.ask(holder));
				// This node may already know the generation, and have failed to plan it.
				void this.guard(() => this.#admitJoined());
			},
			onEvent: (event) => onEvent(this, event),
			onFault: (fault) => this.#reportFault(fault),
			onFailed: (error) => void this.fail(error),
		};
	}

	async #planGeneration(start: JobStart): Promise<Generation> {
		const { charter, plan: planner } = this.#around;
		const participants = start.participants.map(({ response }) => response.peer);
		const participation = {
			...participationOf(this.spec, charter, participants.length),
			...largestDeclared(this.spec, start),
			...organizationsOf(this.spec, participants),
			...(this.hasOldNoise ? { uncoveredOwnShare: true as const } : {}),
		};
		return { start, participants, participation, plan: await planner(this.spec, participation) };
	}

	/**
	 * Plans generations in order until one fails. The job continues without the rest. Planning is
	 * deterministic, so every node reaches the same conclusion.
	 */
	async #planAsFarAsPossible(starts: readonly JobStart[]): Promise<Generation[]> {
		const planned: Generation[] = [];
		try {
			for (const start of starts) planned.push(await this.#planGeneration(start));
		} catch (error) {
			this.#around.log.warn({ err: error }, "could not plan the job for all members that joined it");
		}
		return planned;
	}

	/** Admits new generations to the current run. */
	async #admitJoined(): Promise<void> {
		const run = this.#run;
		const joined = this.#starts.slice(this.#generations.length);
		if (run?.admit === undefined || joined.length === 0) return;
		const before = this.#generations;
		const planned = await this.#planAsFarAsPossible(joined);
		// During planning, the run restarted or another call admitted these generations.
		if (this.#run !== run || this.#generations !== before) return;
		this.#generations = [...before, ...planned];
		for (const generation of planned) run.admit(generation);
	}

	/** Runs work on behalf of the job. It never rejects, because an error fails the job instead. */
	async guard(work: () => void | Promise<void>): Promise<void> {
		try {
			await work();
		} catch (error) {
			void this.fail(error);
		}
	}

	/**
	 * Stops the run and then records the job as failed on this node. Its charges remain spent. Every error of a
	 * job arrives here, and only a failed store stops the node.
	 *
	 * This never rejects. It waits for the run to stop, so a run that awaited it would deadlock.
	 */
	async fail(error: unknown): Promise<void> {
		const stopped = this.pause();
		if (isStoreFailure(error)) return this.#around.onFatal(error);

		// Only the first error is reported, because later ones follow from it.
		if (this.#failing === undefined) this.#lastError = error;
		this.#failing ??= stopped
			.then(() => this.#around.onEvent(this, { kind: "failed", error }))
			.catch((cause: unknown) => this.#report(cause, "could not record the job's failure"))
			.finally(() => {
				this.#failing = undefined;
				// A completed job has not failed, and the next request may open it again.
				if (this.#around.isOver(this) && !this.#needsRestart) this.unpause();
			});
		await this.#failing;
	}

	/** Like {@link fail}, for an error after which the job {@link needsRestart}. */
	failUntilRestart(error: unknown): Promise<void> {
		this.#needsRestart = true;
		return this.fail(error);
	}

	#report(error: unknown, message: string): void {
		if (isStoreFailure(error)) this.#around.onFatal(error);
		else this.#around.log.error({ err: error }, message);
	}

	#reportFault(fault: Fault): void {
		void this.guard(() => this.#around.onEvent(this, { kind: "fault", fault }));
	}

	/**
	 * Decodes a message and passes it on. A decoding error does not affect the job. It is reported as the
	 * sender's fault, unless a newer build could have sent the message in good faith.
	 */
	#decodeAndUse<T>(from: PeerId, decode: () => T, use: (message: T) => void): void {
		let message: T;
		try {
			message = decode();
		} catch (error) {
			if (isExcused(this.#around.network, from, error)) return;
			const fault: Fault = {
				peer: from,
				code: "job.malformed_message",
				message: error instanceof Error ? error.message : String(error),
				proof: false,
			};
			this.#reportFault(fault);
			return;
		}
		use(message);
	}
}

/** Returns the backpressure error for one overloaded job. The sender retries the messages that matter. */
function busy(jobId: string): AlthingError {
	return new AlthingError(
		"network.busy",
		`job ${jobId} has too many queued messages on this node; retry later`,
		{ job: jobId },
	);
}
