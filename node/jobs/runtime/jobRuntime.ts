/** One job on this node: drives its agreement protocol and, once the job has started, its run. */

import { decodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import { randomBytes } from "../../../crypto/primitives/random.ts";
import {
	type AgreementMessage,
	type AgreementOutput,
	decodeAgreementMessage,
	encodeAgreementMessage,
	JobAgreement,
	type JobProposal,
	type JobStart,
} from "../../../protocols/agreement/index.ts";
import type { Fault } from "../../../protocols/contract.ts";
import { type Charter, corruptionOf, electorateOf } from "../../../protocols/federation/index.ts";
import {
	checkSignedJob,
	type ResolvedSpecification,
	resolveSpecification,
} from "../../../src/catalog/specification.ts";
import { traitsOf } from "../../../src/catalog/techniques.ts";
import type { Characteristics } from "../../../src/jobs/keys/selectionChoice.ts";
import type { Participation } from "../../../src/jobs/participation.ts";
import { MachineDriver } from "../../machineDriver.ts";
import type { Packet } from "../../network/port.ts";
import type { Planner } from "../admission/acceptance.ts";
import { largestDeclared } from "../admission/declaredSize.ts";
import { declaredFor, leastParticipants, participationOf } from "../admission/selection.ts";
import { channelOf, type Generation, type Run, type RunEvent, type RunSurroundings } from "../runs/run.ts";
import type { Runs } from "../runs/runs.ts";

/** What a job needs of the node around it. */
export interface JobSurroundings
	extends Omit<RunSurroundings, "mayHaveJoined" | "askWhoJoined" | "onEvent" | "onFault" | "onFailed"> {
	/** What this organization declares about itself. */
	readonly characteristics: Characteristics;
	readonly gatherMs: number;
	readonly plan: Planner;
	readonly runs: Runs;
	/** Beacon of a job's first start. @throws AlthingError as {@link StartBeacons.of} */
	readonly startBeacon: (start: JobStart) => Promise<Uint8Array>;
	/** Parameters that this job goes on from, where it names a model. @throws AlthingError `job.no_starting_model` */
	readonly startingParameters: (job: JobRuntime) => Promise<Float32Array | undefined>;
	/** Whether a started job may train at once; otherwise {@link JobRuntime.resume} comes when its turn does. */
	readonly admitted: (job: JobRuntime) => boolean;
	/** Whether nothing is left to do: it is taken up again for those alone who ask about it, {@link JobRuntime.wake}. */
	readonly isOver: (job: JobRuntime) => boolean;
	readonly onEvent: (job: JobRuntime, event: JobEvent) => void | Promise<void>;
}

export type JobEvent =
	| { readonly kind: "agreement"; readonly output: AgreementOutput }
	| RunEvent
	/** A run is about to begin, and to read records. */
	| { readonly kind: "takenUp" }
	| { readonly kind: "fault"; readonly fault: Fault }
	| { readonly kind: "failed"; readonly error: unknown };

function agreementKind(jobId: string): string {
	return `agreement/${jobId}`;
}

/** The resolved specification inside a proposal. @throws AlthingError `job.invalid`, `encoding.*` */
function specOf(proposal: JobProposal): ResolvedSpecification {
	return resolveSpecification(checkSignedJob(decodeCanonical(proposal.spec)));
}

export class JobRuntime {
	readonly jobId: string;
	readonly proposal: JobProposal;
	readonly spec: ResolvedSpecification;
	readonly agreement: JobAgreement;
	readonly #around: JobSurroundings;
	readonly #agreementDriver: MachineDriver<AgreementMessage, never, never, AgreementOutput, Uint8Array>;
	#run: Run | undefined;
	/** Of earlier runs: resolves when all that they promised is written. */
	#stopped: Promise<unknown> = Promise.resolve();
	/** Counts beginnings and stops: a run that was to begin before the last of them does not. */
	#turn = 0;
	/** What the journal held of runs when the process started; none once there was a run in it. */
	#records: readonly Uint8Array[] | undefined;
	/** By generation. */
	readonly #starts: JobStart[];
	/** The same, planned for their participants. */
	#generations: readonly Generation[] = [];
	#waking: Promise<void> | undefined;
	/** Training is stopped here by this organization, also for a start still to come. */
	#paused = false;

	constructor(
		proposal: JobProposal,
		around: JobSurroundings,
		records: { readonly agreement: readonly Uint8Array[]; readonly run: readonly Uint8Array[] },
		options: { readonly paused: boolean },
	) {
		this.#paused = options.paused;
		this.proposal = proposal;
		this.spec = specOf(proposal);
		this.#around = around;
		this.#records = records.run;
		this.agreement = new JobAgreement({
			self: around.self,
			proposal,
			electorate: electorateOf(around.charter),
			characteristics: declaredFor(traitsOf(this.spec).selection, around.characteristics),
			minimumCohort: leastParticipants(this.spec, around.charter),
			gatherMs: around.gatherMs,
			leaderTimeoutMs: 3000,
			joinable: traitsOf(this.spec).joinable,
			beaconKey: () => around.beacons?.keyAmong(new Set(electorateOf(around.charter).members)),
			random: randomBytes,
			promises: records.agreement,
		});
		this.#starts = this.agreement.starts.map(({ start }) => start);
		this.jobId = this.agreement.jobId;
		this.#agreementDriver = new MachineDriver(this.agreement, {
			persist: async (record) => {
				await around.journal.append(agreementKind(this.jobId), record);
			},
			send: (to, message) =>
				around.network.send(to, agreementKind(this.jobId), { body: encodeAgreementMessage(message) }),
			execute: () => Promise.reject(new Error("the agreement protocol has no tasks")),
			onOutput: (output) => this.#agreementOutput(output),
			onFault: (fault) => around.onEvent(this, { kind: "fault", fault }),
			onFatal: around.onFatal,
			onUndelivered: (to, error) =>
				around.log.debug({ peer: to, err: error }, "agreement message not delivered"),
			nowMs: around.attendedMs,
		});
	}

	get charter(): Charter {
		return this.#around.charter;
	}

	/** Certified participants, once the job has started, with all that have joined it since. */
	get participants(): readonly PeerId[] | undefined {
		return this.#starts.at(-1)?.participants.map(({ response }) => response.peer);
	}

	/** This organization. */
	get self(): PeerId {
		return this.#around.self.peer;
	}

	get participates(): boolean {
		return this.participants?.includes(this.#around.self.peer) ?? false;
	}

	/** Started under release 0.1, whose noise in shares did not cover that every member knows its own; it is kept. */
	get hasOldNoise(): boolean {
		return this.agreement.startedByOldRelease && corruptionOf(this.charter) === 0;
	}

	/** Of the present round. */
	get participation(): Participation | undefined {
		return this.#generations[this.#run?.generation ?? 0]?.participation;
	}

	/** Whether this organization has stopped its own part. */
	get paused(): boolean {
		return this.#paused;
	}

	/** While it is under way here, or served to others. */
	get run(): Run | undefined {
		return this.#run;
	}

	open(): void {
		this.#agreementDriver.step((nowMs) => this.agreement.start(nowMs));
	}

	/** @param publicSize declared with an acceptance, in records */
	respond(accept: boolean, reason: string, publicSize?: number): void {
		this.#agreementDriver.step((nowMs) => this.agreement.respond(accept, reason, nowMs, publicSize));
	}

	/** The submitter's abort: ends the job for everybody. */
	abort(reason: string): void {
		this.#agreementDriver.step(() => this.agreement.abort(reason));
	}

	/** Nobody joins the job any more. */
	endAgreement(): void {
		const told = this.agreement.end();
		this.#agreementDriver.step(() => told);
	}

	receiveAgreement(from: PeerId, packet: Packet): void {
		this.#decoded(
			from,
			() => decodeAgreementMessage(packet.body),
			(message) => {
				const taken = this.#agreementDriver.deliver(packet.body.length, (nowMs) =>
					this.agreement.receive(from, message, nowMs),
				);
				if (!taken) throw busy(this.jobId);
			},
		);
	}

	/** A message of the started job. */
	receive(from: PeerId, packet: Packet, channel: string): void {
		const run = this.#run;
		if (run === undefined) {
			// Its message is not kept: a run that begins asks everybody what they want.
			if (this.participants?.includes(from)) void this.wake();
			return;
		}
		this.#decoded(
			from,
			() => run.receive(from, packet, channel),
			(taken) => {
				if (!taken) throw busy(this.jobId);
			},
		);
	}

	/** Somebody says that this round is certified: if we are behind, ask it. */
	heardOfRound(from: PeerId, round: number): void {
		this.#run?.heardOfRound?.(from, round);
	}

	connectivity(peer: PeerId, connected: boolean): void {
		this.#agreementDriver.step(() => this.agreement.connectivity(peer, connected));
		this.#run?.connectivity(peer, connected);
	}

	/** Why no round can end at present, as far as this node's links tell. */
	outOfReach(): string | undefined {
		return this.#run?.outOfReach?.();
	}

	get awaitsAgreement(): boolean {
		return this.#run?.awaitsAgreement ?? false;
	}

	/** People of this organization agree that the job goes on. @returns false when it does not wait for that */
	agree(): boolean {
		return this.#run?.agree?.() ?? false;
	}

	/** Takes a job up again that is over, for somebody who asks about it. */
	async wake(): Promise<void> {
		if (this.#run !== undefined || this.#paused || !this.participates || !this.#around.isOver(this)) return;
		this.#waking ??= this.#begin()
			.catch((error: unknown) => this.#around.onEvent(this, { kind: "failed", error }))
			.finally(() => {
				this.#waking = undefined;
			});
		await this.#waking;
	}

	/** Stops training on this node; the job goes on elsewhere. {@link resume} takes it up again. */
	async pause(): Promise<void> {
		this.#paused = true;
		this.#turn++;
		const run = this.#run;
		this.#run = undefined;
		this.#stopped = Promise.all([this.#stopped, run?.stop()]);
		await this.#stopped;
	}

	/** Not stopped here any more: {@link resume} comes when the job's turn does. */
	unpause(): void {
		this.#paused = false;
	}

	/** Begins, or goes on from what the journal holds by now. */
	async resume(): Promise<void> {
		this.#paused = false;
		if (this.#starts.length > 0 && this.#run === undefined) await this.#begin();
	}

	async stop(): Promise<void> {
		await this.pause();
		await this.#agreementDriver.stop();
	}

	async #agreementOutput(output: AgreementOutput): Promise<void> {
		if (output.kind === "started") {
			this.#starts[output.generation] = output.start;
			await this.#around.onEvent(this, { kind: "agreement", output });
			if (!this.participates || this.#paused || !this.#around.admitted(this)) return;
			// Not waited for: it needs the others for its beacon, and they may need what this member says of the start.
			const takesPart = this.#run === undefined ? this.#begin() : this.#admitJoined();
			takesPart
				.catch((error: unknown) => this.#around.onEvent(this, { kind: "failed", error }))
				.catch(this.#around.onFatal);
			return;
		}
		if (output.kind === "aborted") await this.pause();
		await this.#around.onEvent(this, { kind: "agreement", output });
	}

	async #begin(): Promise<void> {
		const turn = ++this.#turn;
		try {
			await this.#openRun(turn);
		} catch (error) {
			// Whoever stops a job, or the node, ends what its beginning waits for: that is no failure of the job.
			if (this.#turn === turn) throw error;
		}
	}

	async #openRun(turn: number): Promise<void> {
		const { recordsOf, startingParameters, runs } = this.#around;
		const [start, ...laterStarts] = this.#starts as [JobStart, ...JobStart[]];
		const first = await this.#planned(start);
		const later = await this.#plannedAsFarAsPossible(laterStarts);
		this.#generations = [first, ...later];
		await this.#stopped;
		if (!this.#around.isOver(this)) await this.#around.onEvent(this, { kind: "takenUp" });
		const kind = runs.of(this.spec);
		const { submitter, federationId } = this.proposal;
		const run = await kind.open(
			{
				jobId: this.jobId,
				federationId,
				spec: this.spec,
				submitter,
				isOfOldRelease: this.agreement.startedByOldRelease,
				...first,
				later,
				seed: await this.#around.startBeacon(start),
				beaconKey: start.beaconKey,
				startingParameters: await startingParameters(this),
				records: this.#records ?? (await recordsOf(channelOf(kind, this.jobId))),
			},
			this.#runSurroundings(),
		);
		// Stopped, or stopped and taken up again, in the meantime.
		if (this.#turn !== turn) return;
		this.#run = run;
		this.#records = undefined;
		await run.start();
		await this.#admitJoined();
	}

	#runSurroundings(): RunSurroundings {
		const { onEvent, ...around } = this.#around;
		return {
			...around,
			mayHaveJoined: (peer) =>
				this.agreement.responses.some((response) => response.peer === peer && response.accept),
			askWhoJoined: (holder) => {
				this.#agreementDriver.step(() => this.agreement.ask(holder));
				// Known, but it could not be planned the first time.
				void this.#admitJoined();
			},
			onEvent: (event) => onEvent(this, event),
			onFault: (fault) => void onEvent(this, { kind: "fault", fault }),
			onFailed: (error) => this.endFor(error),
		};
	}

	async #planned(start: JobStart): Promise<Generation> {
		const { charter, plan: planner } = this.#around;
		const participants = start.participants.map(({ response }) => response.peer);
		const participation = {
			...participationOf(this.spec, charter, participants.length),
			...largestDeclared(this.spec, start),
			...(this.hasOldNoise ? { uncoveredOwnShare: true as const } : {}),
		};
		return { start, participants, participation, plan: await planner(this.spec, participation) };
	}

	/** A job that cannot be run with those who joined goes on without them: everybody finds the same. */
	async #plannedAsFarAsPossible(starts: readonly JobStart[]): Promise<Generation[]> {
		const planned: Generation[] = [];
		try {
			for (const start of starts) planned.push(await this.#planned(start));
		} catch (error) {
			this.#around.log.warn({ err: error }, "could not plan the job for all members that joined it");
		}
		return planned;
	}

	/** Members joined a job that runs here. */
	async #admitJoined(): Promise<void> {
		const run = this.#run;
		const joined = this.#starts.slice(this.#generations.length);
		if (run?.admit === undefined || joined.length === 0) return;
		const before = this.#generations;
		const planned = await this.#plannedAsFarAsPossible(joined);
		// Begun anew, or admitted by another call.
		if (this.#run !== run || this.#generations !== before) return;
		this.#generations = [...before, ...planned];
		for (const generation of planned) run.admit(generation);
	}

	/** Ends the job here, once what is under way is done: whatever the reason is, it would be there again. */
	endFor(error: AlthingError): void {
		const { onEvent, onFatal } = this.#around;
		this.pause()
			.then(() => onEvent(this, { kind: "failed", error }))
			.catch(onFatal);
	}

	/** A message that does not decode is the sender's fault and nothing else's. */
	#decoded<T>(from: PeerId, decode: () => T, use: (message: T) => void): void {
		let message: T;
		try {
			message = decode();
		} catch (error) {
			const fault: Fault = {
				peer: from,
				code: "job.malformed_message",
				message: error instanceof Error ? error.message : String(error),
				proof: false,
			};
			void this.#around.onEvent(this, { kind: "fault", fault });
			return;
		}
		use(message);
	}
}

/** Said to the sender, who repeats what matters: this job alone is behind with its work. */
function busy(jobId: string): AlthingError {
	return new AlthingError(
		"network.busy",
		`job ${jobId} has too many queued messages on this node; retry later`,
		{ job: jobId },
	);
}
