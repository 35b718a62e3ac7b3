import { AlthingError, messageOf } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	type AcceptanceFacts,
	type AgreementMessage,
	type AgreementOutput,
	decodeAgreementMessage,
	encodeAgreementMessage,
	type Hold,
	isCurrentProposal,
	JobAgreement,
	type JobProposal,
	type Misfit,
} from "#protocols/agreement/index.ts";
import type { Fault } from "#protocols/contract.ts";
import { type Charter, isLarge } from "#protocols/federation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { expiryMsOf } from "#src/jobs/keys/waitingKeys.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { partOf } from "#src/techniques/study/held/studyPart.ts";
import { MachineDriver } from "../../machineDriver.ts";
import { messageIn, packetOf } from "../../network/longMessages.ts";
import type { Packet } from "../../network/port.ts";
import { isStoreFailure } from "../../store/index.ts";
import { deriveStartElectorate, refuseMarkedMember, requireOwnRecipient } from "../admission/recipient.ts";
import { declaredFor, minParticipantsOf } from "../admission/selection.ts";
import { waitForOf } from "../admission/waiting.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import type { Generation, OutOfReach, RoundModel, Run, RunSurroundings } from "../runs/run.ts";
import { agreementKind, specOf } from "./agreementRecords.ts";
import { Generations } from "./generations.ts";
import { RunHost } from "./runHost.ts";
import type { JobSurroundings } from "./surroundings.ts";

export class JobRuntime {
	readonly jobId: string;
	readonly proposal: JobProposal;
	/** Whether an admin of this node submitted the job, or the study that it is a part of. */
	readonly isFromAdmin: boolean;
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
	readonly #around: JobSurroundings<JobRuntime>;
	readonly #agreementDriver: MachineDriver<AgreementMessage, never, never, AgreementOutput, Uint8Array>;
	readonly #generations: Generations;
	readonly #host: RunHost<JobRuntime>;
	#departed: { readonly from: Charter; readonly peers: readonly PeerId[] } | undefined;
	#waking: Promise<void> | undefined;
	/** Whether this organization has paused the job. This also blocks a future start. */
	#paused = false;
	/** Set while a failure of the job is being recorded. */
	#failing: Promise<void> | undefined;
	#needsRestart = false;
	#lastError: unknown;

	/**
	 * @param records the job's write-ahead records from the journal, in order. A new job has none.
	 * @throws AlthingError if the proposal is invalid, or if this member or the submitter has no role in the
	 *   job
	 */
	constructor(
		proposal: JobProposal,
		around: JobSurroundings<JobRuntime>,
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
		this.#generations = new Generations(
			{ ...around, spec: this.spec, agreement: this.agreement },
			this.agreement.starts.map(({ start }) => start),
		);
		this.#host = new RunHost<JobRuntime>(
			this,
			around,
			{ generations: this.#generations, records: records.run },
			{
				connect: () => this.#runSurroundings(),
				onOpened: () => {
					this.#lastError = undefined;
				},
				deliver: (run, from, packet, channel) =>
					this.#decodeAndUse(
						from,
						() => run.receive(from, packet, channel),
						() => {},
					),
				onUncleanStop: (error) => {
					this.#needsRestart = true;
					this.#report(error, "the job did not stop cleanly");
				},
			},
		);
		this.jobId = this.agreement.jobId;
		this.isFromAdmin =
			proposal.submitter === around.self.peer && around.isFromAdmin(partOf(this.spec)?.job ?? this.jobId);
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
		return this.#generations.starts.at(-1)?.participants.map(({ response }) => response.peer);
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
	 * The numbers that the current round's noise is calibrated for: its participants, how many of them may be
	 * corrupt, and the fewest contributions in a sum.
	 */
	get participation(): Participation | undefined {
		return this.#generations.find(this.run)?.participation;
	}

	/**
	 * For a large model, the number of bits per value in its sums and the reason for it. Undefined until the
	 * job is planned.
	 */
	get ring(): Generation["plan"]["ring"] {
		return this.#generations.find(this.run)?.plan.ring;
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
		return this.#host.run;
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
		if (!isCurrentProposal(this.proposal)) return;
		const run = this.run;
		if (run === undefined) {
			if (this.#expectsEarly(from)) this.#host.early.keep(from, packet, channel);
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
		void this.guard(() => this.run?.catchUpToRound?.(from, round));
	}

	connectivity(peer: PeerId, connected: boolean): void {
		if (connected) this.#host.noteConnection();
		this.#agreementDriver.step(() => this.agreement.connectivity(peer, connected));
		void this.guard(() => this.run?.connectivity(peer, connected));
	}

	/** See {@link RunHost.outOfReach}. */
	outOfReach(): OutOfReach | undefined {
		return this.#host.outOfReach();
	}

	get awaitsAgreement(): boolean {
		return this.run?.awaitsAgreement ?? false;
	}

	/**
	 * Records this organization's consent to continue.
	 * @returns false if the job was not waiting for it
	 */
	agree(): boolean {
		return this.run?.agree?.() ?? false;
	}

	/** Reopens the run of a finished job to answer a request, for example from a participant that is behind. */
	async wake(): Promise<void> {
		if (this.run !== undefined || this.#paused || !this.isInvolved || !this.#around.isOver(this)) return;
		this.#waking ??= this.guard(() => this.#host.begin()).finally(() => {
			this.#waking = undefined;
		});
		await this.#waking;
		await this.#failing;
	}

	/** Stops the run on this node only. The other participants continue if they can. Never rejects. */
	async pause(): Promise<void> {
		this.#paused = true;
		await this.#host.stop();
	}

	/** See {@link RunHost.uncertifiedModel}. */
	get uncertifiedModel(): RoundModel | undefined {
		return this.#host.uncertifiedModel;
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
		if (!this.#paused && this.#generations.starts.length > 0 && this.run === undefined)
			await this.#host.begin();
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
			this.#generations.starts[output.generation] = output.start;
			await this.#around.onEvent(this, { kind: "agreement", output });
			if (!this.isInvolved || this.#paused || !this.#around.admitted(this)) return;
			// Awaiting this could deadlock. The beacon needs the other members, who may in turn be waiting for this
			// node's agreement messages.
			void this.guard(() => (this.run === undefined ? this.#host.begin() : this.#host.admitJoined()));
			return;
		}
		// A completed job keeps its result, even if a lagging member aborts.
		if (output.kind === "aborted" && !this.#around.isOver(this)) await this.pause();
		await this.#around.onEvent(this, { kind: "agreement", output });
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
				void this.guard(() => this.#host.admitJoined());
			},
			onEvent: (event) => onEvent(this, event),
			onFault: (fault) => this.#reportFault(fault),
			onFailed: (error) => void this.fail(error),
		};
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
	 * sender's fault.
	 */
	#decodeAndUse<T>(from: PeerId, decode: () => T, use: (message: T) => void): void {
		let message: T;
		try {
			message = decode();
		} catch (error) {
			const fault: Fault = {
				peer: from,
				code: "job.malformed_message",
				message: messageOf(error),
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
