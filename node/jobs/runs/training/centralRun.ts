/**
 * Runs single-organization training, with central differential privacy or without noise. Each round's charge is durable before
 * its result is recorded, so a restart never repeats a round that was released. A worker computes the next round's
 * contribution while a round is recorded, but that contribution is charged only afterwards.
 */

import { encodeCanonical, fromHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isDiskFull } from "#node/api/diskFull.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import { decodeReleased, type Released } from "#node/store/jobRecords/centralRounds.ts";
import type { Wait } from "#protocols/wait.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { ProgressEstimator, type ShownProgress } from "#src/jobs/progress.ts";
import type { RoundOutput, SumPlan } from "#src/jobs/sumRounds.ts";
import type { Noised } from "#src/privacy/kernel/opaque.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { awaitsRemedy } from "../failures.ts";
import { RoundMeter } from "../roundMeter.ts";
import {
	channelOf,
	paymentOf,
	type Recovered,
	type RoundModel,
	type Run,
	type RunKind,
	type RunSurroundings,
	type RunView,
	type StartedJob,
} from "../run.ts";
import { TrainerWait } from "./trainerWait.ts";
import { TrainingWork } from "./trainingWork.ts";

const NAME = defineRecordKind("alone", "discard");
/** A single organization certifies nothing, and settles each round's private state itself. */
const PROGRESS = { lastRound: undefined };

export function centralRuns(site: LocalWork): RunKind {
	const work = new TrainingWork(site);
	return {
		name: NAME,
		open: (job, node) => CentralRun.open(job as StartedJob<SumPlan>, node, work, site),
		recover: (jobId, records) => recover(jobId, records, site),
		forget: (jobId) => work.forget(jobId),
	};
}

/** Settles the recorded rounds, because a crash may have come between a round's record and its effects. */
async function recover(jobId: string, records: readonly Uint8Array[], site: LocalWork): Promise<Recovered> {
	const released = records.map(decodeReleased);
	const rounds = released.map(({ round, attempt, metrics }) => {
		return { round, attempt, metrics, survivors: [site.self] };
	});
	for (const round of rounds) await site.charges.settle(jobId, { ...round, outcome: "released" });
	const last = released.at(-1);
	const charges = last === undefined ? [] : site.charges.finalCharges(jobId, last.round);
	return { rounds, charges, model: last && modelAfter(last) };
}

class CentralRun implements Run {
	readonly #job: StartedJob<SumPlan>;
	readonly #node: RunSurroundings;
	readonly #work: TrainingWork;
	readonly #site: LocalWork;
	readonly #meter: RoundMeter;
	readonly #estimator = new ProgressEstimator();
	#last: Released | undefined;
	/** The model and optimizer state after the last round. */
	#state: Uint8Array;
	/** The next round's contribution, if it was started early. */
	#ahead: Promise<Noised<RoundOutput>> | undefined;
	#stopping = false;
	readonly #trainer: TrainerWait;
	#training: Promise<void> = Promise.resolve();

	/**
	 * @throws AlthingError `training.lost_state` if the model is missing on disk, since no other node has it
	 */
	static async open(
		job: StartedJob<SumPlan>,
		node: RunSurroundings,
		work: TrainingWork,
		site: LocalWork,
	): Promise<CentralRun> {
		const last = job.records.map(decodeReleased).at(-1);
		if (last === undefined) {
			const first = job.plan.initialState(job.jobId, job.seed, job.startingParameters);
			return new CentralRun(job, node, work, site, undefined, first);
		}
		const state = await node.blobs.get(last.state);
		if (state !== undefined) return new CentralRun(job, node, work, site, last, state);
		throw new AlthingError(
			"training.lost_state",
			`the model after round ${last.round + 1} is missing on disk, and no other node has it. Restore a backup, or submit the job again`,
			{ round: last.round },
		);
	}

	private constructor(
		job: StartedJob<SumPlan>,
		node: RunSurroundings,
		work: TrainingWork,
		site: LocalWork,
		last: Released | undefined,
		state: Uint8Array,
	) {
		this.#job = job;
		this.#node = node;
		this.#work = work;
		this.#site = site;
		this.#trainer = new TrainerWait(() => site.nextAttachment(job), node);
		this.#meter = new RoundMeter(node.nowMs);
		this.#last = last;
		this.#state = state;
	}

	get round(): number {
		return this.#last === undefined ? 0 : this.#last.round + 1;
	}

	async start(): Promise<void> {
		if (this.#last !== undefined)
			await this.#node.onEvent({ kind: "restored", model: modelAfter(this.#last) });
		if (this.#last !== undefined) await this.#holdUnrecorded([this.#last.state]);
		this.#training = this.#train()
			.catch((error: unknown) => this.#withdraw(error))
			.catch(this.#node.onFailed);
	}

	/** This job has no peers. */
	receive(): boolean {
		return true;
	}

	connectivity(): void {}

	wait(): Wait {
		return { step: "training", awaited: [this.#node.self.peer] };
	}

	progress(): ShownProgress | undefined {
		return this.#job.plan.progressAt && this.#estimator.shown;
	}

	held(hash: string): Uint8Array | undefined {
		return this.#last?.state === hash ? this.#state : undefined;
	}

	view(): RunView {
		return {};
	}

	async stop(): Promise<void> {
		this.#stopping = true;
		this.#trainer.stop();
		await this.#training;
		await this.#ahead?.catch(() => undefined);
	}

	async #train(): Promise<void> {
		const { plan } = this.#job;
		while (this.round < plan.rounds && this.#last?.finished === undefined) {
			if (this.#stopping) return;
			await this.#trainer.retry(() => this.#oneRound(this.round));
		}
		await this.#holdUnrecorded([]);
		await this.#node.onEvent({ kind: "done" });
	}

	async #oneRound(round: number): Promise<void> {
		const { jobId, plan } = this.#job;
		const { self, blobs, journal, onEvent } = this.#node;
		const state = this.#state;
		const contribution = this.#ahead ?? this.#contribute(round, state);
		this.#ahead = undefined;
		const output = await contribution;
		// An abort must not be followed by a charge or a release.
		if (this.#stopping) return;

		// An attempt that a crash interrupted released nothing, so settling the round refunds it.
		const attempt = this.#site.charges.attempts(jobId, round);
		const { vector } = await this.#work.release(this.#job, round, attempt, output);
		const sum = { kind: "apply", generation: 0, round, state, sum: vector, survivors: 1 } as const;
		const next = await this.#work.execute(this.#job, PROGRESS, sum);
		const { state: after, metrics, finished } = next as Extract<typeof next, { kind: "applied" }>;
		// Settling a repeated round may refund a charge, which the next contribution must see.
		if (!finished && round + 1 < plan.rounds && attempt === 0) await this.#startAhead(round + 1, after);

		const released = {
			round,
			attempt,
			state: await blobs.put(after),
			metrics: { ...metrics },
			...(finished && { finished }),
		};
		await journal.append(channelOf({ name: NAME }, jobId), encodeCanonical(released));
		this.#last = released;
		this.#state = after;
		await this.#holdUnrecorded([released.state]);
		const planned = plan.progressAt?.(after);
		if (planned !== undefined) this.#estimator.noteRound(planned, this.#node.nowMs());
		const survivors = [self.peer];
		const charges = await this.#site.charges.settle(jobId, {
			round,
			attempt,
			outcome: "released",
			survivors,
		});
		const model = modelAfter(released);
		await onEvent({ kind: "continues" });
		await onEvent({
			kind: "round",
			finished: {
				...model,
				modelHash: this.#work.modelHashOf(jobId, model.stateHash),
				attempt,
				outcome: "released",
				invited: survivors,
				survivors,
				endsJob: finished,
				metrics,
				usage: this.#meter.take(),
				payment: paymentOf(plan, round, charges),
			},
		});
	}

	async #contribute(round: number, state: Uint8Array): Promise<Noised<RoundOutput>> {
		const task = { kind: "contribute", generation: 0, round, state } as const;
		const result = await this.#work.execute(this.#job, PROGRESS, task);
		return (result as Extract<typeof result, { kind: "contribution" }>).output;
	}

	/** Starts a round's contribution before the previous round is recorded, unless discarding it could have a cost. */
	async #startAhead(round: number, state: Uint8Array): Promise<void> {
		const { siteState, hasNoiseHistory } = traitsOf(this.#job.spec);
		if (siteState !== "none" || hasNoiseHistory || this.#site.isHeldByTrainer(this.#job)) return;

		await this.#site.charges.accountAhead(this.#job);
		if (this.#stopping) return;
		this.#ahead = this.#contribute(round, state);
		// The round reports the failure, once the previous one is recorded.
		this.#ahead.catch(() => undefined);
	}

	/** A model's record deletes the earlier states, so a job that records only some of them deletes them here. */
	async #holdUnrecorded(states: readonly string[]): Promise<void> {
		const { jobId, spec } = this.#job;
		const { model } = traitsOf(spec);
		if (model?.isFinalOnly || model?.isRecordedAfter)
			await this.#node.blobs.hold(`rounds of ${jobId}`, states);
	}

	/** Leaves the job waiting for a budget or a dataset. Throws any other error again. */
	async #withdraw(error: unknown): Promise<void> {
		if (isDiskFull(error) || !(error instanceof AlthingError && awaitsRemedy(error.code))) throw error;
		await this.#node.onEvent({ kind: "withdrawn", code: error.code, reason: error.message });
	}
}

function modelAfter({ round, state, metrics }: Released): RoundModel {
	const stateHash = fromHex(state);
	return {
		round,
		commonMetrics: metrics,
		stateHash,
		resultHash: hashFields("althing/alone-round/1", round, stateHash),
	};
}
