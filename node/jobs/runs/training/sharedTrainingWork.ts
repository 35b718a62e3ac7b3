/**
 * Executes the tasks of training under MPC: runs the party in a dedicated thread, trains locally and charges
 * the budget.
 */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { WorkerPool } from "#node/workers/workerPool.ts";
import { type MpcTaskResult, type RoundTask, type RoundTaskResult, roundsIn } from "#protocols/mpc/index.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import type { SharedPlan, SharedTasks } from "#src/techniques/training/plan/sharedRounds.ts";
import type { SettledRound } from "../../tasks/localStates.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import { partyThread } from "../mpc/mpcWork.ts";
import type { PartyAnswer, PartyTask } from "../mpc/partyWorker.ts";
import type { ProvenRound, Recovered } from "../run.ts";
import type { TrainerWait } from "./trainerWait.ts";
import { type Progress, TrainingWork } from "./trainingWork.ts";

/**
 * This node's contribution to a round. It is trained and charged once, however many attempts the round takes.
 */
interface Contribution {
	readonly vector: Uint32Array;
	readonly publicPart: Uint8Array;
	/** The ledger's attempt number. */
	readonly attempt: number;
}

interface Training {
	readonly thread: WorkerPool<PartyTask, PartyAnswer>;
	readonly contributions: Map<number, Promise<Contribution>>;
}

/** The revealed outputs of a round's stages. Later stages derive their inputs from them. */
interface OpenedStages {
	/** Rejects if the round restarts. */
	stage(stage: number): Promise<Uint8Array>;
}

export interface SharedProgress extends Progress {
	readonly opened: OpenedStages;
	readonly trainer: Pick<TrainerWait, "retry">;
	/** Reads a blob that the protocol stored, by hash. */
	load(hash: Uint8Array): Promise<Uint8Array>;
}

type SharedJob = ChargedJob & {
	readonly plan: SharedPlan;
	/** The original plan. A participant's contribution does not change when others leave. */
	readonly whole: SharedPlan;
};

export class SharedTrainingWork {
	readonly #site: LocalWork;
	readonly #training: TrainingWork;
	readonly #atSite: WorkerTasks<SharedTasks>;
	readonly #trainings = new Map<string, Training>();

	constructor(site: LocalWork) {
		this.#site = site;
		this.#training = new TrainingWork(site);
		this.#atSite = site.tasks<SharedTasks>();
	}

	async execute(job: SharedJob, progress: SharedProgress, task: RoundTask): Promise<RoundTaskResult> {
		const { round, state } = task;
		if (task.kind === "apply") {
			const { opened } = task;
			return { kind: "applied", ...(await this.#atSite(job, "applyShared", { round, state, opened })) };
		}
		return this.#compute(job, progress, task);
	}

	async #compute(
		job: SharedJob,
		progress: SharedProgress,
		of: Extract<RoundTask, { kind: "compute" }>,
	): Promise<MpcTaskResult> {
		const { thread } = this.#trainingOf(job.jobId);
		const setting = { onShares: job.plan.onShares, party: of.place };
		const { task } = of;
		const session = "session" in task ? { session: task.session } : {};
		const run = (asked: Omit<PartyTask, "setting">) =>
			thread.run({ setting, ...session, ...asked } as PartyTask);
		switch (task.kind) {
			case "begin": {
				const { kind, stage, session } = task;
				// A round's circuits share no state.
				return this.#chargeAndAnswer(
					job,
					progress,
					of,
					stage,
					await run({ kind, stage, session } as never),
					run,
				);
			}
			case "turn": {
				const answer = await run({ kind: "hear", received: task.received } as never);
				return this.#chargeAndAnswer(job, progress, of, task.stage, answer, run);
			}
			case "disclose":
			case "open": {
				// A non-computing party has no state for the stage.
				const state =
					of.place < job.plan.onShares.shape.parties ? await progress.load(task.state) : undefined;
				return (await run({ ...task, state } as never)) as MpcTaskResult;
			}
		}
	}

	/** Charges for the contribution, durably, before any message that depends on it is sent. */
	async #chargeAndAnswer(
		job: SharedJob,
		progress: SharedProgress,
		{ round, state }: Pick<RoundTask, "round" | "state">,
		stage: number,
		answer: PartyAnswer,
		run: (task: never) => Promise<PartyAnswer>,
	): Promise<MpcTaskResult> {
		if (answer.kind === "speak" || answer.kind === "listen") return answer;
		const { attempt, ...sent } = await this.#contribution(job, progress, round, state);
		if (answer.kind !== "inputs") return { ...answer, attempt } as MpcTaskResult;
		const opened = await Promise.all(
			Array.from({ length: stage }, (_, earlier) => progress.opened.stage(earlier)),
		);
		const inputs = await this.#atSite(job, "shareUpdate", { ...sent, state, opened });
		return this.#chargeAndAnswer(
			job,
			progress,
			{ round, state },
			stage,
			await run({ kind: "share", inputs } as never),
			run,
		);
	}

	#contribution(
		job: SharedJob,
		progress: SharedProgress,
		round: number,
		state: Uint8Array,
	): Promise<Contribution> {
		const { contributions } = this.#trainingOf(job.jobId);
		const known = contributions.get(round);
		if (known !== undefined) return known;
		const contributing = this.#contribute(job, progress, round, state);
		contributions.set(round, contributing);
		contributing.catch(() => contributions.delete(round));
		return contributing;
	}

	async #contribute(
		job: SharedJob,
		progress: SharedProgress,
		round: number,
		state: Uint8Array,
	): Promise<Contribution> {
		const task = { kind: "contribute", round, generation: 0, state } as const;
		const made = await progress.trainer.retry(() =>
			this.#training.execute({ ...job, plan: job.whole }, progress, task),
		);
		if (made === undefined) throw new AlthingError("mpc.interrupted", "the job has stopped on this node");
		const { output } = made as Extract<typeof made, { kind: "contribution" }>;
		const attempt = this.#site.charges.attempts(job.jobId, round);
		const { vector, publicPart } = await this.#training.release(
			{ ...job, plan: job.whole },
			round,
			attempt,
			output,
		);
		return { vector, publicPart: publicPart as Uint8Array, attempt };
	}

	/**
	 * Finalizes this node's charges for a completed round. Earlier attempts stay charged, because one of a
	 * round's stages may have revealed a contribution from before a restart.
	 */
	settle(jobId: string, settled: SettledRound): Promise<readonly ChargeView[]> {
		this.#trainings.get(jobId)?.contributions.delete(settled.round);
		return this.#site.charges.finalise(jobId, settled);
	}

	personalize(
		job: ChargedJob,
		progress: Progress & { readonly round: number; readonly state: Uint8Array },
	): Promise<boolean> {
		return this.#training.personalize(job, progress, async () => progress.state);
	}

	/** Reconciles the ledger with the rounds that the journal proves, after a restart. */
	async recover(
		jobId: string,
		records: readonly Uint8Array[],
		participants: readonly PeerId[],
	): Promise<Recovered> {
		const rounds: ProvenRound[] = [];
		const { applied, written } = roundsIn(records);
		for (const { round, attempt, metrics } of applied) {
			await this.#site.charges.finalise(jobId, {
				round,
				attempt,
				outcome: "released",
				survivors: [this.#site.self],
			});
			const excluded = written(round).gone.map(({ peer }) => peer);
			const survivors = participants.filter((peer) => !excluded.includes(peer));
			rounds.push({ round, attempt, survivors, ...(excluded.length > 0 && { excluded }), metrics });
		}
		const last = rounds.at(-1);
		return { rounds, charges: last === undefined ? [] : this.#site.charges.finalCharges(jobId, last.round) };
	}

	/** Stops the thread and discards its state. */
	async stop(jobId: string): Promise<void> {
		const training = this.#trainings.get(jobId);
		this.#trainings.delete(jobId);
		await training?.thread.stop();
	}

	async forget(jobId: string): Promise<void> {
		this.#training.forget(jobId);
		await this.stop(jobId);
	}

	#trainingOf(jobId: string): Training {
		return this.#trainings.getOrInsertComputed(jobId, () => ({
			thread: partyThread(),
			contributions: new Map(),
		}));
	}
}
