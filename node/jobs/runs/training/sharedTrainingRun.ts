/** Runs federated training under MPC on this node: participants secret-share their updates. */

import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, unlessRefused } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import type { PersistedStep } from "#protocols/contract.ts";
import { type Charter, charterHash } from "#protocols/federation/index.ts";
import {
	type AppliedRound,
	decodeRoundMessage,
	encodeRoundMessage,
	type Gone,
	MpcRounds,
	type RoundMessage,
	type RoundOutput,
	type RoundSetting,
	type RoundTask,
	type RoundTaskResult,
	roundBytesNeeded,
} from "#protocols/mpc/index.ts";
import type { Wait } from "#protocols/wait.ts";
import {
	participantOrderFor,
	type SharedPlan,
	withoutParticipants,
} from "#src/techniques/training/plan/sharedRounds.ts";
import type { SettledRound } from "../../tasks/localStates.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { ChannelRun } from "../channelRun.ts";
import { released, reportOutput } from "../computationEvents.ts";
import { JobChannel } from "../jobChannel.ts";
import { type JobEventData, organizationOf } from "../jobEvents.ts";
import { ownShares } from "../mpc/mpcWork.ts";
import {
	channelOf,
	type RoundModel,
	type RunKind,
	type RunSurroundings,
	type StartedJob,
	storedFor,
} from "../run.ts";
import { SharedTrainingWork } from "./sharedTrainingWork.ts";
import { TrainerWait } from "./trainerWait.ts";

const NAME = defineRecordKind("training_on_shares", "discard");
const SESSION_TYPE = "secret_sharing";
const WHY_GONE: Readonly<Record<Gone["why"], string>> = {
	cheated: "violated the protocol",
	restarted: "restarted too often",
	left: "cannot continue",
};

export function sharedTrainingRuns(site: LocalWork): RunKind {
	const work = new SharedTrainingWork(site);
	return {
		name: NAME,
		open: (job, node) =>
			SharedTrainingRun.open(
				job as StartedJob<SharedPlan>,
				node,
				work,
				new TrainerWait(() => site.nextAttachment(job), node),
			),
		recover: (jobId, records, { participants }) => work.recover(jobId, records, participants),
		// Only the plan knows how many may leave, so the run decides.
		lacks: () => [],
		forget: (jobId) => work.forget(jobId),
	};
}

class SharedTrainingRun extends ChannelRun<SharedPlan> {
	readonly #work: SharedTrainingWork;
	readonly #trainer: TrainerWait;
	readonly #machine: MpcRounds;
	protected readonly channel: JobChannel<
		RoundMessage,
		RoundTask,
		RoundTaskResult,
		RoundOutput,
		PersistedStep
	>;
	/** The organizations that this node has seen violate the protocol. */
	readonly #faulty = new Set<string>();
	/** The pending outputs of the current round, by stage. */
	readonly #waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();
	/** The job's plan for each count of departed participants; undefined if too few remain. */
	readonly #plans = new Map<string, SharedPlan | undefined>();

	/** @throws AlthingError `mpc.bad_record`, `mpc.lost_state` */
	static async open(
		job: StartedJob<SharedPlan>,
		node: RunSurroundings,
		work: SharedTrainingWork,
		trainer: TrainerWait,
	): Promise<SharedTrainingRun> {
		return new SharedTrainingRun(
			job,
			node,
			work,
			trainer,
			await storedFor(roundBytesNeeded(job.records), node),
		);
	}

	private constructor(
		job: StartedJob<SharedPlan>,
		node: RunSurroundings,
		work: SharedTrainingWork,
		trainer: TrainerWait,
		stored: ReadonlyMap<string, Uint8Array>,
	) {
		super(job, node);
		const { self, charter } = node;
		const { jobId, spec, participants, participation, seed, plan } = job;
		this.#work = work;
		this.#trainer = trainer;
		this.#machine = new MpcRounds({
			self,
			federationId: job.federationId,
			jobId,
			participants,
			corruption: participation.corruption,
			settingWithout: (gone) => this.#settingWithout(gone),
			rounds: plan.rounds,
			initialState: plan.initialState(jobId, seed, job.startingParameters),
			phaseTimeoutMs: spec.aggregation.phaseTimeoutMs,
			random: randomBytes,
			writeAheads: job.records,
			stored,
		});
		this.channel = new JobChannel(this.#machine, node, {
			name: channelOf({ name: NAME }, jobId),
			encode: encodeRoundMessage,
			decode: decodeRoundMessage,
			execute: (task) =>
				work.execute(
					{ ...job, plan: this.#planWithout(task.gone) as SharedPlan, whole: plan },
					{
						lastRound: this.#lastRound,
						opened: { stage: (stage) => this.#openedIn(stage) },
						trainer,
						load: (hash) => ownShares(hash, node),
					},
					task,
				),
			onOutput: (output) => this.#onOutput(output),
			onFault: (fault) => {
				this.#faulty.add(organizationOf(charter, fault.peer));
				node.onFault(fault);
			},
		});
	}

	get round(): number {
		return this.#machine.round;
	}

	override async start(): Promise<void> {
		const { last } = this.#machine;
		const { onEvent } = this.node;
		if (last !== undefined) {
			// A crash may have come between a round and its records. Recording is idempotent.
			const session = { type: SESSION_TYPE, outcome: "released" } as const;
			await onEvent({ kind: "restored", model: modelAfter(last, this.job.jobId), session });
			await onEvent({ kind: "continues" });
		}
		this.channel.start();
	}

	held(hash: string): Uint8Array | undefined {
		const { last, state } = this.#machine;
		return last !== undefined && toHex(last.state) === hash ? state : undefined;
	}

	finish(): Promise<boolean> {
		const { round, state } = this.#machine;
		return this.#work.personalize(this.job, { round, state, lastRound: this.#lastRound });
	}

	lacks(gone: readonly PeerId[]): readonly PeerId[] {
		return this.#machine.lacks(gone);
	}

	leaveOut(departed: readonly PeerId[]): void {
		this.channel.step((nowMs) => this.#machine.leaveOut(departed, nowMs));
	}

	wait(): Wait | undefined {
		return this.#machine.wait;
	}

	override async stop(): Promise<void> {
		await this.channel.stop();
		this.#trainer.stop();
		await this.#work.stop(this.job.jobId);
	}

	get #lastRound(): SettledRound | undefined {
		const { last } = this.#machine;
		return last && { ...last, outcome: "released", survivors: [...this.job.participants] };
	}

	#planWithout(gone: readonly Gone[]): SharedPlan | undefined {
		const cheated = gone.filter(({ why }) => why === "cheated").length;
		const left = gone.length - cheated;
		const name = `${cheated}/${left}`;
		return this.#plans.getOrInsertComputed(name, () =>
			unlessRefused(() => withoutParticipants(this.job.plan, { cheated, left })),
		);
	}

	#settingWithout(gone: readonly Gone[]): RoundSetting | undefined {
		const plan = this.#planWithout(gone);
		if (plan === undefined) return undefined;
		const { participants, seed } = this.job;
		const left = participants.filter((peer) => !gone.some((one) => one.peer === peer));
		const { onShares, hash } = plan;
		return {
			placesIn: (round, from, trial) => {
				const again = trial === 0 ? [] : [trial];
				const draw = hashFields("althing/round-draw/1", seed, round, from, ...again);
				return participantOrderFor(onShares, left, draw, trial === 0);
			},
			computing: onShares.shape.parties,
			threshold: onShares.threshold,
			stages: onShares.circuits.length,
			planHash: hashFields("althing/mpc-parties/1", hash, charterHash(this.node.charter), seed, ...left),
		};
	}

	/** Resolves with the revealed output of a stage of the current round. */
	#openedIn(stage: number): Promise<Uint8Array> {
		const known = this.#machine.opened.get(stage);
		if (known !== undefined) return Promise.resolve(known);
		const waiting = this.#waiting.getOrInsertComputed(stage, () => Promise.withResolvers<Uint8Array>());
		return waiting.promise;
	}

	async #onOutput(output: RoundOutput): Promise<void> {
		const { onEvent, blobs } = this.node;
		switch (output.kind) {
			case "opened":
				this.#waiting.get(output.stage)?.resolve(output.result);
				this.#waiting.delete(output.stage);
				return;
			case "round":
				await this.#onRound(output);
				return;
			case "failed":
				for (const waiting of this.#waiting.values()) waiting.reject(begunAgain());
				this.#waiting.clear();
				await onEvent({ kind: "told", event: failedEvent(this.node.charter, output) });
				await onEvent({ kind: "retry" });
				return;
			case "again": {
				const { because: peer, round, isAfterInputs } = output;
				await onEvent({ kind: "restarted", peer, round, isAfterInputs });
				return;
			}
			case "obsolete":
				for (const hash of output.blobs) await blobs.delete(hash);
				return;
			case "ended": {
				const whose = this.#faulty.size === 0 ? "" : ` At fault: ${[...this.#faulty].join(", ")}.`;
				await reportOutput({ ...output, reason: `${output.reason}${whose}` }, this.node, "computation");
				return;
			}
			case "done":
				await onEvent({ kind: "done" });
				return;
			default:
				await reportOutput(output, this.node, "computation");
		}
	}

	async #onRound({ applied, gone }: Extract<RoundOutput, { kind: "round" }>): Promise<void> {
		const { jobId, participants, plan } = this.job;
		const { round, attempt, metrics } = applied;
		const survivors = participants.filter((peer) => !gone.some((one) => one.peer === peer));
		const excluded = gone.map(({ peer }) => peer);
		const settled = { round, attempt, outcome: "released", survivors } as const;
		const charges = await this.#work.settle(jobId, settled);
		const { threshold, circuits, shape } = (this.#planWithout(gone) as SharedPlan).onShares;
		const event = released(plan, charges, {
			...modelAfter(applied, jobId),
			attempt,
			survivors,
			...(excluded.length === 0 ? {} : { excluded }),
			metrics,
			usage: this.channel.usage(),
			session: { type: SESSION_TYPE, parameters: { parties: shape.parties, threshold, circuits } },
		});
		await this.node.onEvent(event);
	}
}

function begunAgain(): AlthingError {
	return new AlthingError("mpc.interrupted", "the round has restarted");
}

/** Returns the event for a failed attempt at a round. */
function failedEvent(
	charter: Charter,
	{ round, gone }: Extract<RoundOutput, { kind: "failed" }>,
): JobEventData {
	const organization = gone && organizationOf(charter, gone.peer);
	const reason =
		gone === undefined
			? "the computation failed"
			: `${organization} ${WHY_GONE[gone.why]} and is excluded from the job`;
	const message = `round ${round + 1} restarts: ${reason}`;
	return {
		type: "job.retry",
		data: { message, round, reason, ...(gone === undefined ? {} : { peer: gone.peer }) },
	};
}

function modelAfter({ round, metrics, state }: AppliedRound, jobId: string): RoundModel {
	const resultHash = hashFields("althing/shared-round/1", jobId, round, state);
	return { round, commonMetrics: metrics, stateHash: state, resultHash };
}
