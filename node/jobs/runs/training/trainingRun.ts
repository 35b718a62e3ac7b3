/** Runs a job whose rounds use secure aggregation and BFT consensus (protocols/training). */

import { type ByteParts, joined } from "#crypto/encoding/byteParts.ts";
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { releaseMemory } from "#crypto/encoding/releaseMemory.ts";
import { AlthingError } from "#crypto/error.ts";
import { packedSize } from "#crypto/masking/ringPacking.ts";
import { hashInTurns, hashOf } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JsonObject } from "#node/api/common.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import type { Packet } from "#node/network/port.ts";
import type { Postpone } from "#node/postponedWork.ts";
import { findShortfall, type Shortfall, type SumTerms } from "#protocols/aggregation/index.ts";
import type { PersistedStep } from "#protocols/contract.ts";
import {
	blobsNamed,
	blobsNeeded,
	encodeTrainingMessage,
	hashOfState,
	type JobState,
	type RoundResult,
	type TrainingJob,
	type TrainingMessage,
	type TrainingOutput,
	type TrainingTask,
	type TrainingTaskResult,
} from "#protocols/training/index.ts";
import type { Wait } from "#protocols/wait.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { ProgressEstimator, type ShownProgress } from "#src/jobs/progress.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { float32AsBytes } from "#src/learning/littleEndian.ts";
import { cohortSecurityOf } from "../../admission/cohortSecurity.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import { JobChannel } from "../jobChannel.ts";
import {
	awayAmong,
	channelOf,
	type Generation,
	type OutOfReach,
	paymentOf,
	type RoundModel,
	type Run,
	type RunKind,
	type RunSurroundings,
	type RunView,
	type StartedJob,
	storedFor,
} from "../run.ts";
import { settlementOf } from "../settlement.ts";
import { findFailure, modelAfter } from "./outcome.ts";
import { RoundBlobs } from "./roundBlobs.ts";
import { explainShortfall, lackedForRounds } from "./roundMinimum.ts";
import { roundOverlap } from "./roundOverlap.ts";
import { decodeWithin, maximumStateBytes, StateSource } from "./stateSource.ts";
import { describeRingEvent, trainingEvent } from "./trainingEvents.ts";
import { isStored, machineOf, participantsOf } from "./trainingMachine.ts";
import { TrainingWork } from "./trainingWork.ts";

const NAME = defineRecordKind("training", "discard");
const SESSION_TYPE = "secure_aggregation";
/** The number of attempts at one round in which an aggregation task may fail, if no member is corrupt. */
const FAILED_AGGREGATIONS = 3;

export function trainingRuns(site: LocalWork): RunKind {
	const work = new TrainingWork(site);
	return {
		name: NAME,
		open(job, node) {
			site.charges.reopen(job.jobId);
			return TrainingRun.open(job as StartedJob<SumPlan>, node, work);
		},
		recover: (jobId, records, settlement) => work.recover(jobId, records, settlement),
		lacks: lackedForRounds,
		forget: (jobId) => work.forget(jobId),
	};
}

class TrainingRun implements Run {
	readonly #started: Omit<StartedJob<SumPlan>, "startingParameters" | "records">;
	readonly #generations: Generation<SumPlan>[];
	readonly #node: RunSurroundings;
	readonly #work: TrainingWork;
	readonly #machine: TrainingJob;
	readonly #initialHash: Uint8Array;
	readonly #roundBlobs: RoundBlobs;
	readonly #estimator = new ProgressEstimator();
	readonly #stopping = new AbortController();
	#failedAggregations = { round: 0, iterations: new Set<number>() };
	/** The answer of a last state that is kept on disk. */
	#storedAnswer: object | undefined;
	/** The large state that was stored last, until a task takes it. Training would otherwise read it back at once. */
	#justStored: Uint8Array | undefined;
	readonly #source = new StateSource({
		read: async (state) => (await this.#read(state)).state,
		send: (to, message, blob): Promise<void> => this.#channel.send(to, message, blob),
	});
	readonly #channel: JobChannel<
		TrainingMessage,
		TrainingTask,
		TrainingTaskResult,
		TrainingOutput,
		PersistedStep<ByteParts>
	>;

	/** @throws AlthingError if the journal's records are inconsistent */
	static async open(
		job: StartedJob<SumPlan>,
		node: RunSurroundings,
		work: TrainingWork,
	): Promise<TrainingRun> {
		const { plan, jobId, seed, startingParameters } = job;
		const initialState = plan.initialState(jobId, seed, startingParameters);
		// This run owns this copy, which is as large as the model.
		if (startingParameters !== undefined) releaseMemory(float32AsBytes(startingParameters));
		await hashInTurns(initialState);
		const stored = new Map(await storedFor(blobsNeeded(job.records), node));
		const run = new TrainingRun(job, node, work, initialState, stored);
		// The machine has kept what it needs.
		stored.clear();
		await run.#keepInitial(initialState);
		await run.#loadAnswer();
		return run;
	}

	private constructor(
		job: StartedJob<SumPlan>,
		node: RunSurroundings,
		work: TrainingWork,
		initialState: Uint8Array,
		blobs: ReadonlyMap<string, Uint8Array>,
	) {
		const { startingParameters: _, records: __, ...started } = job;
		this.#started = started;
		this.#generations = [job, ...job.later];
		this.#node = node;
		this.#work = work;
		this.#initialHash = hashOfState(initialState);
		this.#roundBlobs = new RoundBlobs(node.blobs, job.jobId, traitsOf(job.spec).model !== undefined);
		for (const blob of blobsNamed(job.records)) this.#roundBlobs.note(blob);
		this.#machine = machineOf(job, node, initialState, blobs);
		this.#channel = this.#open(maximumStateBytes(initialState.length, job.plan));
	}

	get round(): number {
		return this.#machine.round;
	}

	get roundInFlight(): number {
		return this.#machine.roundInFlight;
	}

	get generation(): number {
		return this.#machine.generation;
	}

	async start(): Promise<void> {
		const { network } = this.#node;
		const { lastRound } = this.#machine;
		if (lastRound !== undefined) await this.#reportRestored(lastRound);
		for (const { peer, connected } of network.peers()) this.connectivity(peer, connected);
		this.#channel.start();
	}

	receive(from: PeerId, packet: Packet): boolean {
		return this.#channel.receive(from, packet);
	}

	connectivity(peer: PeerId, connected: boolean): void {
		this.#channel.connectivity(peer, connected);
	}

	admit(generation: Generation<SumPlan>): void {
		this.#generations.push(generation);
		const participants = participantsOf(this.#started.spec, this.#node.charter, generation);
		this.#channel.step((nowMs) => this.#machine.admit(participants, nowMs));
	}

	get awaitsAgreement(): boolean {
		return this.#machine.waits;
	}

	agree(): boolean {
		if (!this.#machine.waits) return false;
		this.#channel.step((nowMs) => this.#machine.agree(nowMs));
		return true;
	}

	isDecided(round: number): boolean {
		return this.#machine.isDecided(round);
	}

	catchUpToRound(from: PeerId, round: number): void {
		if (this.round > round || !this.#generations.at(-1)?.participants.includes(from)) return;
		this.#channel.step(() => this.#machine.heardOf(from));
	}

	outOfReach(): OutOfReach | undefined {
		const shortfall = this.findShortfall([], []);
		if (shortfall === undefined) return undefined;
		return explainShortfall(this.#started.spec, this.#node, this.#termsWithKey, shortfall);
	}

	lacks(gone: readonly PeerId[]): readonly PeerId[] {
		const lacked = findShortfall(this.#machine.terms, gone)?.lacked ?? [];
		return lacked.filter((peer) => gone.includes(peer));
	}

	findShortfall(stopped: readonly PeerId[], idle: readonly PeerId[]): Shortfall | undefined {
		if (this.#machine.done) return undefined;
		const away = awayAmong(this.#plannedFor(this.generation).participants, this.#node);
		return findShortfall(this.#termsWithKey, [...away, ...stopped], idle);
	}

	/** {@link lacks} ignores the key, which is reshared after a departure. */
	get #termsWithKey(): SumTerms {
		return { ...this.#machine.terms, key: this.#node.beacons?.holding };
	}

	held(hash: string): Uint8Array | undefined {
		const { lastRound, state } = this.#machine;
		const isAsked = lastRound !== undefined && toHex(lastRound.stateHash) === hash;
		return isAsked && state instanceof Uint8Array ? state : undefined;
	}

	uncertifiedModel(): RoundModel | undefined {
		const result = this.#machine.uncertifiedResult;
		return result?.outcome === "released" ? { ...modelAfter(result), isUncertified: true } : undefined;
	}

	finish(): Promise<boolean> {
		const readState = async () => (await this.#read(this.#machine.state)).state;
		return this.#work.personalize(this.#jobOf(this.generation), this.#machine, readState);
	}

	wait(): Wait | undefined {
		return this.#machine.wait;
	}

	progress(): ShownProgress | undefined {
		return this.#started.plan.progressAt && this.#estimator.shown;
	}

	view(): RunView {
		const { iteration: term, coordinator } = this.#machine;
		const answer = this.#answer();
		return {
			term,
			coordinator,
			...(answer === undefined ? {} : { answer: JSON.parse(JSON.stringify(answer)) as JsonObject }),
		};
	}

	#answer(): object | undefined {
		const { state } = this.#machine;
		return state instanceof Uint8Array ? this.#started.plan.answer?.(state) : this.#storedAnswer;
	}

	/** A state that is missing on disk is fetched from another participant, and read again then. */
	async #loadAnswer(): Promise<void> {
		const { state, lastRound } = this.#machine;
		const { plan } = this.#started;
		if (state instanceof Uint8Array || plan.answer === undefined || !lastRound?.finished) return;
		const bytes = await this.#node.blobs.get(toHex(state.hash));
		this.#storedAnswer = bytes && plan.answer(bytes);
	}

	/** Returns why a job that is done has no result. */
	#failure(): AlthingError | undefined {
		const final = { hasAnswer: this.#answer() !== undefined, initialHash: this.#initialHash };
		return findFailure(this.#started, this.#node.charter, this.#machine, final);
	}

	async stop(): Promise<void> {
		this.#stopping.abort(new AlthingError("job.stopped", "the job has stopped on this node"));
		await this.#channel.stop();
		this.#source.stop();
		this.#keepJustStored(undefined);
		// The next run can recompute the initial state, unless a void first round made it that round's result.
		if (this.#machine.lastRound !== undefined || !this.#machine.isDecided(0)) await this.#forgetInitial();
	}

	/**
	 * Stores a large initial state on disk, like later states. Jobs with identical initial states share one
	 * copy.
	 */
	async #keepInitial(state: Uint8Array): Promise<void> {
		if (!isStored(state, this.#started.plan)) return;
		if (this.#machine.lastRound === undefined) {
			const { blobs } = this.#node;
			await blobs.hold(this.#holder, [toHex(hashOfState(this.#machine.state))]);
			await blobs.put(state);
		}
		releaseMemory(state);
	}

	async #forgetInitial(): Promise<void> {
		await this.#node.blobs.hold(this.#holder, []);
	}

	get #holder(): string {
		return `start of ${this.#started.jobId}`;
	}

	/** @throws AlthingError `training.lost_state` */
	async #read(state: JobState): Promise<{ readonly state: Uint8Array; readonly ownsState: boolean }> {
		if (state instanceof Uint8Array) return { state, ownsState: false };
		const bytes = this.#takeJustStored(state.hash) ?? (await this.#node.blobs.get(toHex(state.hash)));
		if (bytes !== undefined) return { state: bytes, ownsState: true };
		throw new AlthingError(
			"training.lost_state",
			"the global model is damaged or missing on disk. Resume the job to fetch it from another participant",
		);
	}

	#keepJustStored(state: Uint8Array | undefined): void {
		if (this.#justStored !== undefined) releaseMemory(this.#justStored);
		this.#justStored = state;
	}

	#takeJustStored(hash: Uint8Array): Uint8Array | undefined {
		const state = this.#justStored;
		if (state === undefined || !equalBytes(hashOf(state), hash)) return undefined;
		this.#justStored = undefined;
		// The task may overwrite the bytes, so it gets a view whose hash is not remembered.
		return state.subarray();
	}

	#open(stateBytes: number) {
		return new JobChannel<
			TrainingMessage,
			TrainingTask,
			TrainingTaskResult,
			TrainingOutput,
			PersistedStep<ByteParts>
		>(this.#machine, this.#node, {
			name: channelOf({ name: NAME }, this.#started.jobId),
			// A coordinator's messages must get through while it sends a large model.
			anyOrder: true,
			takeSpent: (state) => this.#keepJustStored(joined(state)),
			encode: encodeTrainingMessage,
			decode: (body) => decodeWithin(stateBytes, body),
			execute: async (task) => {
				if (task.kind === "beacon") return await this.#draw(task);
				const job = this.#jobOf("generation" in task ? task.generation : 0);
				const onAway = () =>
					this.#channel.step((nowMs) => ("round" in task ? this.#machine.absent(task.round, nowMs) : {}));
				const read = "state" in task ? { ...task, ...(await this.#read(task.state)) } : task;
				try {
					const result = await this.#work.execute(job, this.#machine, read, onAway);
					if (task.kind === "apply" && result.kind === "applied") {
						this.#noteState(task.round, hashOf(result.state));
						const planned = this.#started.plan.progressAt?.(result.state);
						if (planned !== undefined) this.#estimator.noteRound(planned, this.#node.nowMs());
						this.#channel.endRound(task.round);
						if (result.isCoarse) await this.#reportRing(task.round, "coarse");
					}
					if (task.kind === "charge") await this.#node.onEvent({ kind: "rejoined", round: task.round });
					return result;
				} catch (error) {
					if (task.kind === "aggregate") this.#countFailedAggregation(error);
					throw error;
				}
			},
			onOutput: (output, postpone) => this.#onOutput(output, postpone),
			overlap: roundOverlap(this.#started.spec),
		});
	}

	/**
	 * Ends the job if its aggregation keeps failing here, which the protocol would retry for ever. The limit grows
	 * with f, because each corrupt coordinator can spoil an attempt.
	 */
	#countFailedAggregation(error: unknown): void {
		const { roundInFlight: round, iteration } = this.#machine;
		if (this.#failedAggregations.round !== round) this.#failedAggregations = { round, iterations: new Set() };

		const { corruption } = this.#plannedFor(this.generation).participation;
		const { size } = this.#failedAggregations.iterations.add(iteration);
		if (size >= corruption + FAILED_AGGREGATIONS && !this.#stopping.signal.aborted)
			this.#node.onFailed(error);
	}

	async #draw({ round, key }: Extract<TrainingTask, { kind: "beacon" }>): Promise<TrainingTaskResult> {
		const { beacons, log } = this.#node;
		try {
			const occasion = { jobId: this.#started.jobId, round };
			const beacon = await beacons?.draw(occasion, key, this.#stopping.signal);
			if (beacon !== undefined) return { kind: "drawn", beacon };
			throw new AlthingError("keys.none", "a beacon requires a federation key, and this node has none");
		} catch (error) {
			if (!this.#stopping.signal.aborted)
				log.warn({ err: error, round }, "could not draw the round's beacon");
			throw error;
		}
	}

	#plannedFor(generation: number): Generation<SumPlan> {
		return this.#generations[generation] as Generation<SumPlan>;
	}

	/**
	 * Returns the job as one generation runs it. Each contribution is checked against the planned size in
	 * `participation`.
	 */
	#jobOf(generation: number): ChargedJob & Pick<StartedJob, "participation"> {
		const { jobId, spec, submitter, minimumRecords } = this.#started;
		const { plan, participation } = this.#plannedFor(generation);
		return { jobId, spec, submitter, plan, participation, minimumRecords };
	}

	async #onOutput(output: TrainingOutput, postpone: Postpone): Promise<void> {
		const { onEvent, charter, blobs, log, askWhoJoined } = this.#node;
		const event = trainingEvent(charter, output, traitsOf(this.#started.spec).rounds);
		if (event !== undefined) await onEvent({ kind: "told", event });
		switch (output.kind) {
			case "round":
				await this.#onRound(output, postpone);
				return;
			case "retry": {
				const { round, attempt, reason } = output;
				// One failed attempt can be a dropout. Two in a row are reported as a reason to wait.
				const again = { reason: `attempt ${attempt + 1} at round ${round + 1} ended: ${reason}` };
				await onEvent({ kind: "retry", ...(attempt > 0 ? again : {}) });
				return;
			}
			case "waits": {
				const reason = `${output.reason}. To continue anyway, run \`althing job continue ${this.#started.jobId}\``;
				await onEvent({ kind: "waits", reason });
				return;
			}
			case "lost": {
				const reason = `the model after round ${output.round + 1} is damaged or missing on disk; this node will fetch it from another participant`;
				log.warn(reason);
				await onEvent({ kind: "waits", reason });
				return;
			}
			case "recovered":
				log.info("recovered the missing model from another participant");
				await this.#loadAnswer();
				await this.#reportRestored(output.content);
				return;
			case "withdrawn":
			case "split":
				await onEvent(output);
				return;
			case "generation_wanted":
				askWhoJoined(output.holder);
				return;
			case "state_wanted":
				this.#source
					.give(output)
					.catch((error: unknown) =>
						log.debug({ err: error, peer: output.to }, "could not send the global state"),
					);
				return;
			case "obsolete":
				for (const hash of output.blobs) postpone(() => blobs.delete(hash));
				return;
			case "spent":
				this.#channel.release(output.vectors);
				return;
			case "done":
				this.#keepJustStored(undefined);
				await this.#loadAnswer();
				await onEvent({ kind: "done", failure: this.#failure() });
				return;
		}
	}

	/** A crash may have come between a certificate and its records. Recording is idempotent. */
	async #reportRestored(lastRound: RoundResult): Promise<void> {
		const { onEvent } = this.#node;
		const session = { type: SESSION_TYPE, outcome: lastRound.outcome };
		await onEvent({ kind: "restored", model: modelAfter(lastRound), session });
		await onEvent({ kind: "continues" });
	}

	async #onRound(round: Extract<TrainingOutput, { kind: "round" }>, postpone: Postpone): Promise<void> {
		const { content, generation, invited } = round;
		const { onEvent } = this.#node;
		const { spec, jobId } = this.#started;
		const { participation, plan } = this.#plannedFor(generation);
		const { coordinator = this.#machine.coordinator, attempt, outcome, survivors } = content;
		const usage = { ...this.#channel.usage(content.round), coordinator, term: attempt };
		const charges = await this.#work.settle(jobId, round, settlementOf(spec));
		const { length, modulusBits, wrapProbability } = { ...plan, ...round.narrow };
		await onEvent({ kind: "continues", round: content.round });
		// A round that was given up has no sum, whatever its ring.
		if (round.narrow !== undefined && content.lost !== undefined)
			await this.#reportRing(content.round, "void");
		await onEvent({
			kind: "round",
			postpone,
			finished: {
				...modelAfter(content),
				modelHash: this.#work.modelHashOf(jobId, content.stateHash),
				attempt,
				outcome,
				invited,
				isFast: round.isFast,
				survivors,
				excluded: content.excluded,
				leftOut: content.leftOut,
				endsJob: content.finished,
				metrics: content.metrics,
				usage,
				payment: paymentOf(plan, content.round, charges),
				session: {
					type: SESSION_TYPE,
					parameters: {
						...cohortSecurityOf(spec, participation),
						modulusBits,
						length,
						vectorBytes: packedSize(length, modulusBits),
						wrapProbability,
					},
				},
			},
		});
		// If the initial state is still the model, the model record holds it by this point.
		if (content.round > 0 || this.#machine.done) postpone(() => this.#forgetInitial());

		const isLast = this.#machine.done && content.round + 1 === this.round;
		this.#noteState(content.round, content.stateHash);
		postpone(() => this.#roundBlobs.releaseBefore(content.round, isLast));
	}

	async #reportRing(round: number, harm: "void" | "coarse"): Promise<void> {
		const event = describeRingEvent(round, harm);
		this.#node.log.warn({ round }, String(event.data.message));
		await this.#node.onEvent({ kind: "told", event });
	}

	/** Notes the state that a round has produced. */
	#noteState(round: number, hash: Uint8Array): void {
		this.#roundBlobs.note({ kind: "state", round: round + 1, hash: toHex(hash) });
	}
}
