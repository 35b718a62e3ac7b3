/**
 * Executes the tasks of a multi-party computation: runs the party in a dedicated thread, reads the records
 * and charges the budget.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { createWorkerPool, type WorkerPool } from "#node/workers/workerPool.ts";
import { type MpcTask, type MpcTaskResult, type StoredStage, standingIn } from "#protocols/mpc/index.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import type { LocalInputs, MpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import type { ProvenRound, Recovered, RunSurroundings } from "../run.ts";
import type { ComputingSetting, PartyAnswer, PartyTask } from "./partyWorker.ts";

/** This party's inputs to a stage. Noise is drawn and charged once, however many attempts the stage takes. */
interface Shared {
	readonly inputs: LocalInputs;
	/** The ledger's attempt number; undefined if there was no charge. */
	readonly attempt: number | undefined;
}

interface Computation {
	readonly thread: WorkerPool<PartyTask, PartyAnswer>;
	readonly shared: Map<number, Promise<Shared>>;
	/** The session of the attempt that the protocol began last. */
	latest?: Uint8Array;
}

/** Creates the dedicated thread that holds a computation's shares. */
export function partyThread(): WorkerPool<PartyTask, PartyAnswer> {
	return createWorkerPool({ script: new URL("./partyWorker.ts", import.meta.url), threads: 1 });
}

/**
 * Loads this organization's shares by hash.
 * @throws AlthingError `mpc.lost_state`
 */
export async function ownShares(
	hash: Uint8Array,
	{ blobs }: Pick<RunSurroundings, "blobs">,
): Promise<Uint8Array> {
	const bytes = await blobs.get(toHex(hash));
	if (bytes !== undefined) return bytes;
	throw new AlthingError(
		"mpc.lost_state",
		`this organization's shares ${toHex(hash).slice(0, 12)} are damaged or missing on disk, and no other node has them`,
	);
}

export class MpcWork {
	readonly #site: LocalWork;
	readonly #atSite: WorkerTasks<MpcWorkerTasks>;
	readonly #computations = new Map<string, Computation>();

	constructor(site: LocalWork) {
		this.#site = site;
		this.#atSite = site.tasks<MpcWorkerTasks>();
	}

	/** @param load reads a blob that the protocol stored, by hash */
	async execute(
		job: ChargedJob,
		setting: ComputingSetting,
		task: MpcTask,
		load: (hash: Uint8Array) => Promise<Uint8Array>,
	): Promise<MpcTaskResult> {
		const computation = this.#computation(job.jobId);
		const { thread } = computation;
		const session = "session" in task ? { session: task.session } : {};
		const run = (asked: Omit<PartyTask, "setting">) =>
			thread.run({ setting, ...session, ...asked } as PartyTask);
		switch (task.kind) {
			case "begin": {
				const { kind, stage, session, kept } = task;
				computation.latest = session;
				const state = kept === undefined ? undefined : await load(kept);
				// Reads can finish in any order. A stale attempt would displace the latest one in the thread, and a
				// cheater that restarts twice in a row could get this party blamed for it.
				if (computation.latest !== session)
					throw new AlthingError("mpc.interrupted", "the stage has restarted");
				return this.#spoken(job, stage, await run({ kind, stage, session, state } as never), run);
			}
			case "turn":
				return this.#spoken(
					job,
					task.stage,
					await run({ kind: "hear", received: task.received } as never),
					run,
				);
			case "disclose":
			case "open": {
				// A non-computing party has no state for the stage.
				const state = setting.party < setting.parties ? await load(task.state) : undefined;
				return (await run({ ...task, state } as never)) as MpcTaskResult;
			}
		}
	}

	/** Charges for the inputs, durably, before any message that depends on them is sent. */
	async #spoken(
		job: ChargedJob,
		stage: number,
		answer: PartyAnswer,
		run: (task: never) => Promise<PartyAnswer>,
	): Promise<MpcTaskResult> {
		if (answer.kind === "inputs") {
			const { inputs } = await this.#share(job, stage, [...answer.wanted.keys()]);
			return this.#spoken(job, stage, await run({ kind: "share", inputs } as never), run);
		}
		if (answer.kind !== "computed" && answer.kind !== "shared") return answer;
		const { attempt } = await this.#share(job, stage, []);
		return { ...answer, attempt };
	}

	#share(job: ChargedJob, stage: number, names: readonly string[]): Promise<Shared> {
		const { shared } = this.#computation(job.jobId);
		const known = shared.get(stage);
		if (known !== undefined) return known;
		const sharing = this.#contribute(job, stage, names);
		shared.set(stage, sharing);
		sharing.catch(() => shared.delete(stage));
		return sharing;
	}

	async #contribute(job: ChargedJob, stage: number, inputs: readonly string[]): Promise<Shared> {
		const brings = traitsOf(job.spec).bringsRecords?.(this.#site.self) ?? true;
		if (!brings) return { inputs: await this.#atSite(job, "drawNoise", { stage }), attempt: undefined };
		const read = await this.#atSite(job, "contribute", { stage, inputs });
		return { inputs: read, attempt: await this.#site.charges.chargeStage(job, stage) };
	}

	/** Finalizes this party's charges for a completed stage. */
	settle(
		jobId: string,
		{ stage: round, attempt = 0 }: Pick<StoredStage, "stage" | "attempt">,
		survivors: readonly PeerId[],
	): Promise<readonly ChargeView[]> {
		this.#computations.get(jobId)?.shared.delete(round);
		return this.#site.charges.settle(jobId, {
			round,
			outcome: "released",
			attempt,
			survivors: [...survivors],
		});
	}

	/** Reconciles the ledger with the stages that the journal proves complete, after a restart. */
	async recover(
		jobId: string,
		records: readonly Uint8Array[],
		survivors: readonly PeerId[],
	): Promise<Recovered> {
		const charges: ChargeView[] = [];
		const rounds: ProvenRound[] = [];
		for (const { stage, attempt = 0 } of standingIn(records).complete) {
			await this.settle(jobId, { stage, attempt }, [this.#site.self]);
			charges.push(...this.#site.charges.finalCharges(jobId, stage));
			rounds.push({ round: stage, attempt, survivors, metrics: {} });
		}
		return { charges, rounds };
	}

	/** Stops the thread and discards its state. */
	async forget(jobId: string): Promise<void> {
		const computation = this.#computations.get(jobId);
		this.#computations.delete(jobId);
		await computation?.thread.stop();
	}

	#computation(jobId: string): Computation {
		return this.#computations.getOrInsertComputed(jobId, () => ({
			thread: partyThread(),
			shared: new Map(),
		}));
	}
}
