/** Follows a job at its recipient, a member without records, and fetches the result (protocols/training/delivery). */

import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { toHex } from "#crypto/encoding/cbor.ts";
import type { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JsonObject } from "#node/api/common.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import type { Packet } from "#node/network/port.ts";
import { findShortfall, type Shortfall, type SumTerms } from "#protocols/aggregation/index.ts";
import type { PersistedStep } from "#protocols/contract.ts";
import {
	blobsNeeded,
	encodeTrainingMessage,
	hashOfState,
	ResultReceiver,
	type RoundResult,
	type TrainingMessage,
	type TrainingOutput,
	type TrainingTask,
} from "#protocols/training/index.ts";
import type { Wait } from "#protocols/wait.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { ShownProgress } from "#src/jobs/progress.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { deriveSumTerms } from "../../admission/sumProtection.ts";
import { JobChannel } from "../jobChannel.ts";
import {
	awayAmong,
	type FollowedJob,
	type Generation,
	type OutOfReach,
	type Run,
	type RunSurroundings,
	type RunView,
	storedFor,
} from "../run.ts";
import { findFailure, modelAfter } from "./outcome.ts";
import { decodeWithin, maximumStateBytes } from "./stateSource.ts";

/** A bound on a state's bytes for each parameter, with the optimizer's moments. */
const STATE_BYTES_PER_PARAMETER = 32;

export class RecipientRun implements Run {
	readonly #job: FollowedJob<SumPlan>;
	readonly #generations: Generation<SumPlan>[];
	readonly #node: RunSurroundings;
	readonly #machine: ResultReceiver;
	readonly #channel: JobChannel<
		TrainingMessage,
		TrainingTask,
		never,
		TrainingOutput,
		PersistedStep<ByteParts>
	>;
	#isStopped = false;

	/**
	 * @param job of a technique that runs on secure aggregation, as `requireDeliverable` ensures
	 * @param channel the job's network channel, and the kind of its journal records
	 * @throws AlthingError `training.bad_record`
	 */
	static async open(job: FollowedJob, node: RunSurroundings, channel: RecordKind): Promise<Run> {
		const blobs = await storedFor(blobsNeeded(job.records), node);
		return new RecipientRun(job as FollowedJob<SumPlan>, node, channel, blobs);
	}

	private constructor(
		job: FollowedJob<SumPlan>,
		node: RunSurroundings,
		channel: RecordKind,
		blobs: ReadonlyMap<string, Uint8Array>,
	) {
		const { jobId, federationId, spec, plan, records } = job;
		const { fixedSet, promise, model } = traitsOf(spec);
		this.#job = job;
		this.#node = node;
		this.#generations = [job, ...job.later];
		this.#machine = new ResultReceiver({
			federationId,
			jobId,
			rounds: plan.rounds,
			fixedSet,
			hasNoise: promise !== undefined,
			generations: this.#generations.map((generation) => this.#deriveTerms(generation).electorate),
			writeAheads: records,
			blobs,
		});

		const stateBytes = maximumStateBytes(STATE_BYTES_PER_PARAMETER * (model?.parameters() ?? 0), plan);
		this.#channel = new JobChannel(this.#machine, node, {
			name: channel,
			encode: encodeTrainingMessage,
			decode: (body) => decodeWithin(stateBytes, body),
			execute: () => Promise.reject(new Error("a recipient has no tasks")),
			onOutput: (output) => this.#onOutput(output),
		});
	}

	get round(): number {
		return this.#machine.round;
	}

	get generation(): number {
		return this.#machine.generation;
	}

	async start(): Promise<void> {
		const { lastRound, state } = this.#machine;
		// A crash may have come between the last result and its records. Recording is idempotent.
		if (lastRound !== undefined && state !== undefined)
			await this.#node.onEvent({ kind: "restored", model: modelAfter(lastRound) });
		for (const { peer, connected } of this.#node.network.peers()) this.connectivity(peer, connected);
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
		this.#channel.step(() => this.#machine.admit(this.#deriveTerms(generation).electorate));
	}

	wait(): Wait | undefined {
		if (this.#machine.state !== undefined) return undefined;
		return { step: this.#machine.hasEnded ? "catch_up" : "computation", awaited: [], round: this.round };
	}

	outOfReach(): OutOfReach | undefined {
		if (this.#machine.state !== undefined) return undefined;
		const { participants } = this.#generations.at(-1) as Generation;
		const away = awayAmong(participants, this.#node);
		if (away.length === participants.length) {
			const reason =
				"this node can reach none of the participants. They do not need it, and it gets the result from any one of them";
			return { away, needed: 1, reason };
		}

		const shortfall = this.findShortfall([], []);
		if (shortfall === undefined) return undefined;
		const reason = `the rounds need ${shortfall.needed} participants, and this node can reach ${participants.length - away.length}. If only its own connections are down, the others continue`;
		return { away: awayAmong(shortfall.lacked, this.#node), needed: shortfall.needed, reason };
	}

	findShortfall(stopped: readonly PeerId[], idle: readonly PeerId[]): Shortfall | undefined {
		if (this.#machine.hasEnded) return undefined;
		const current = this.#generations[this.generation] as Generation;
		const away = awayAmong(current.participants, this.#node);
		return findShortfall(this.#deriveTerms(current), [...away, ...stopped], idle);
	}

	/** The job may have ended before they left. That is unknown while none of the remaining participants can be asked. */
	lacks(gone: readonly PeerId[]): readonly PeerId[] | undefined {
		const { participants } = this.#generations.at(-1) as Generation;
		const remaining = participants.filter((peer) => !gone.includes(peer));
		if (remaining.length === 0) return gone;
		const areAllAway = awayAmong(remaining, this.#node).length === remaining.length;
		return areAllAway || this.#machine.hasEnded ? [] : undefined;
	}

	held(hash: string): Uint8Array | undefined {
		const { lastRound, state } = this.#machine;
		return lastRound !== undefined && toHex(lastRound.stateHash) === hash ? state : undefined;
	}

	/** The phase is part of the state, which the recipient gets only at the end. */
	progress(): ShownProgress | undefined {
		return this.#job.plan.progressAt && { phase: "training at the participants" };
	}

	view(): RunView {
		const answer = this.#readAnswer();
		return answer === undefined ? {} : { answer: JSON.parse(JSON.stringify(answer)) as JsonObject };
	}

	stop(): Promise<void> {
		this.#isStopped = true;
		return this.#channel.stop();
	}

	#readAnswer(): object | undefined {
		const { state } = this.#machine;
		return state && this.#job.plan.answer?.(state);
	}

	#deriveTerms({ participants, participation }: Generation): SumTerms {
		return deriveSumTerms(this.#job.spec, this.#node.charter, participants, participation.minimumSurvivors);
	}

	async #onOutput(output: TrainingOutput): Promise<void> {
		if (output.kind === "generation_wanted") this.#node.askWhoJoined(output.holder);
		else if (output.kind === "round") await this.#onRound(output.content);
		// Not awaited, because drawing the job's seed may wait for other members, and stopping the run must not.
		else if (output.kind === "done")
			this.#reportEnd().catch((error) => this.#isStopped || this.#node.onFailed(error));
	}

	async #onRound(content: RoundResult): Promise<void> {
		const { round, attempt, outcome, survivors, excluded, leftOut, metrics, coordinator } = content;
		const { lastRound, state } = this.#machine;
		await this.#node.onEvent({ kind: "continues", round });
		await this.#node.onEvent({
			kind: "round",
			finished: {
				...modelAfter(content),
				lacksState: state === undefined || round !== lastRound?.round,
				attempt,
				outcome,
				invited: survivors,
				survivors,
				excluded,
				leftOut,
				endsJob: content.finished,
				metrics,
				usage: { ...this.#channel.usage(), ...(coordinator !== undefined && { coordinator }), term: attempt },
				payment: { charges: [], mechanism: {} },
			},
		});
	}

	async #reportEnd(): Promise<void> {
		const failure = await this.#findFailure();
		if (!this.#isStopped) await this.#node.onEvent({ kind: "done", failure });
	}

	/** The initial state needs the job's seed, so it is computed only if the last round was void. */
	async #findFailure(): Promise<AlthingError | undefined> {
		const { jobId, spec, plan, loadBeginning } = this.#job;
		const mayBeUntrained = this.#machine.lastRound?.outcome === "void" && !traitsOf(spec).fixedSet;
		const beginning = mayBeUntrained ? await loadBeginning() : undefined;
		const initialHash =
			beginning && hashOfState(plan.initialState(jobId, beginning.seed, beginning.startingParameters));
		const hasAnswer = this.#readAnswer() !== undefined;
		return findFailure(this.#job, this.#node.charter, this.#machine, { hasAnswer, initialHash });
	}
}
