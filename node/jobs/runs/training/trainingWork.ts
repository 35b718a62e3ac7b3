/** Executes the training protocol's tasks, and holds the state that carries over between rounds. */
import { AlthingError } from "../../../../crypto/error.ts";
import { aggregateInPieces } from "../../../../protocols/aggregation/index.ts";
import { runPiece, type VectorPiece } from "../../../../protocols/aggregation/tasks/pieces.ts";
import {
	CertifiedRounds,
	type JobState,
	type RoundResult,
	type TrainingJob,
	type TrainingTask,
	type TrainingTaskResult,
} from "../../../../protocols/training/index.ts";
import { decodeWriteAhead } from "../../../../protocols/training/writeAhead.ts";
import { traitsOf } from "../../../../src/catalog/techniques.ts";
import { streamedBuffers } from "../../../../src/jobs/passes.ts";
import type { SumTasks } from "../../../../src/jobs/sumRounds.ts";
import type { ChargeView } from "../../../../src/privacy/budget/charges.ts";
import { type CorrelationHistory, historyBuffers } from "../../../../src/privacy/correlatedNoise/encoder.ts";
import type { SettledRound } from "../../tasks/localStates.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import { answerOf } from "../../tasks/trainingTasks.ts";
import type { Recovered } from "../run.ts";
import { UnsentUpdates } from "./unsentUpdates.ts";

/** Work on so few vectors and masks, each so short, takes less of the event loop than handing it to a thread does. */
const SHORT = { vectors: 16, values: 4096, hashedBytes: 2 ** 16 };

/** Buffered rounds: trained, but not in a round yet. */
interface PreparedContribution {
	readonly version: number;
	readonly vector: Uint32Array;
	readonly samplerDistance: number;
}

/** A task with the common state that it starts from. */
export type WithState<Task> = Task extends { readonly state: JobState }
	? Omit<Task, "state"> & {
			readonly state: Uint8Array;
			/** Nobody else has these bytes: they are moved to where they are worked on. */
			readonly ownsState?: boolean;
		}
	: Task;
type Worked<Kind extends TrainingTask["kind"]> = WithState<Extract<TrainingTask, { kind: Kind }>>;

/** How far the job is. */
export interface Progress {
	/** The last one that is certified. */
	readonly lastRound: SettledRound | undefined;
	/** Where a round begins before the one before it is certified: what it takes that to have been. */
	readonly previousRound?: SettledRound | undefined;
}

export class TrainingWork {
	readonly #site: LocalWork;
	readonly #atSite: WorkerTasks<Required<SumTasks>>;
	/** By job with buffered rounds: what is ready for a round to take, without its noise. */
	readonly #prepared = new Map<string, PreparedContribution>();
	/** By job with correlated noise. */
	readonly #histories = new Map<string, CorrelationHistory>();
	readonly #unsent: UnsentUpdates;
	/** Momentum of this site's updates, kept from round to round as what it did not send is. */
	readonly #momenta: UnsentUpdates;

	constructor(site: LocalWork) {
		this.#site = site;
		this.#atSite = site.tasks<Required<SumTasks>>();
		this.#unsent = new UnsentUpdates(site.self);
		this.#momenta = new UnsentUpdates(site.self);
	}

	/**
	 * Budget charges and short pieces of sums happen here, everything else on the worker pool.
	 * @param onAway told when what a contribution is made from is not there now, and is waited for
	 */
	async execute(
		job: ChargedJob,
		progress: Progress,
		task: WithState<Exclude<TrainingTask, { kind: "beacon" }>>,
		onAway?: () => void,
	): Promise<TrainingTaskResult> {
		switch (task.kind) {
			case "charge":
				await this.#site.charges.charge(job, task.round, task.attempt);
				return { kind: "charged" };
			case "contribute":
				return await this.#contribute(job, progress, task, onAway);
			case "prepare":
				return await this.#prepare(job, task);
			case "finish":
				return await this.#finish(job, task);
			case "apply":
				return await this.#apply(job, task);
			case "aggregate": {
				const result = await aggregateInPieces(task.task, async (piece, transfer) => {
					if (isShort(piece)) return runPiece(piece);
					const answer = await this.#site.run(job, { kind: "aggregate", piece }, transfer);
					return answerOf(answer, "aggregated").result;
				});
				return { kind: "aggregated", result };
			}
		}
	}

	async #contribute(
		job: ChargedJob,
		progress: Progress,
		{ round, state, ownsState }: Worked<"contribute">,
		onAway?: () => void,
	): Promise<TrainingTaskResult> {
		const { jobId } = job;
		const previous = progress.previousRound ?? progress.lastRound;
		const own = await this.#own(job, progress);
		const streamed = await this.#site.streamed(job, round, state, own, onAway);
		const history = this.#histories.get(jobId);
		const unsent = this.#unsent.before(jobId, round, previous);
		const momentum = this.#momenta.before(jobId, round, previous);
		// Moved away: should the worker fail, the next round begins another history.
		this.#histories.delete(jobId);
		const result = await this.#atSite(
			job,
			"contribute",
			{
				round,
				state,
				...(ownsState === undefined ? {} : { ownsState }),
				...(history === undefined ? {} : { history }),
				...(unsent === undefined ? {} : { unsent }),
				...(streamed === undefined ? {} : { streamed }),
				...(momentum === undefined ? {} : { momentum }),
				...(own === undefined ? {} : { own }),
			},
			[...historyBuffers(history), ...streamedBuffers(streamed), ...bufferOf(state, ownsState)],
		);
		this.#site.charges.hold(job, round, result);
		if (result.momentum !== undefined) this.#momenta.after(jobId, round, result.momentum);
		if (result.unsent !== undefined) this.#unsent.after(jobId, round, result.unsent);
		if (result.history !== undefined) this.#histories.set(jobId, result.history);
		return { kind: "contribution", vector: result.vector, publicPart: result.publicPart };
	}

	/** Buffered rounds: trains, and keeps what comes out until a round takes it; in memory alone. */
	async #prepare(
		job: ChargedJob,
		{ version, state, ownsState }: Worked<"prepare">,
	): Promise<TrainingTaskResult> {
		const streamed = await this.#site.streamed(job, version, state);
		const { vector, samplerDistance } = await this.#atSite(
			job,
			"contribute",
			{ round: version, state, ...(streamed === undefined ? {} : { streamed }) },
			[...streamedBuffers(streamed), ...bufferOf(state, ownsState)],
		);
		// A participant that cannot pay offers nothing, and so takes no seat in the buffer.
		await this.#site.charges.checkBudget(job, version, samplerDistance);
		this.#prepared.set(job.jobId, { version, vector, samplerDistance });
		return { kind: "prepared" };
	}

	/** Buffered rounds: what was prepared, once: it is moved away and gone. */
	async #finish(
		job: ChargedJob,
		{ round, version, state, ownsState }: Worked<"finish">,
	): Promise<TrainingTaskResult> {
		const prepared = this.#prepared.get(job.jobId);
		this.#prepared.delete(job.jobId);
		if (prepared?.version !== version) {
			throw new AlthingError(
				"training.not_prepared",
				`the update prepared from model version ${version} is no longer available; a new one is being computed`,
			);
		}
		// The final evaluation is never stale, and has its noise already.
		if (round >= traitsOf(job.spec).rounds) {
			this.#site.charges.hold(job, round, prepared);
			return { kind: "contribution", vector: prepared.vector };
		}
		const { vector, samplerDistance } = await this.#atSite(
			job,
			"weigh",
			{ prepared: prepared.vector, staleness: round - version, state },
			[prepared.vector.buffer as ArrayBuffer, ...bufferOf(state, ownsState)],
		);
		// Buffered rounds have one level of noise, and none that is correlated.
		this.#site.charges.hold(job, round, {
			samplerDistance: Math.max(samplerDistance, prepared.samplerDistance),
		});
		return { kind: "contribution", vector };
	}

	async #apply(job: ChargedJob, task: Worked<"apply">): Promise<TrainingTaskResult> {
		// Members of a tree of cohorts still pass the sum on.
		const isLastUse = traitsOf(job.spec).cohortSize === undefined;
		const transfer = [...bufferOf(task.state, task.ownsState), ...bufferOf(task.sum, isLastUse)];
		return { kind: "applied", ...(await this.#atSite(job, "apply", task, transfer)) };
	}

	/** What the site keeps of the job for itself, all earlier rounds taken into account. */
	async #own(
		{ jobId, spec }: ChargedJob,
		{ lastRound, previousRound }: Progress,
	): Promise<Uint8Array | undefined> {
		const { siteState, cohortSize } = traitsOf(spec);
		if (siteState === "none") return undefined;
		const { siteStates } = this.#site;
		// It may be asked for before the round is told of. The result of a tree does not name a cohort's attempt.
		if (lastRound !== undefined)
			await siteStates.settle(
				jobId,
				cohortSize === undefined ? lastRound : { ...lastRound, attempt: undefined },
			);
		return await siteStates.latest(jobId, siteState === "if_certified" ? undefined : previousRound);
	}

	/**
	 * What the job leaves to be done for this site's own model when its rounds are over; nothing where that is done.
	 * @returns whether anything was done
	 */
	async personalize(
		job: ChargedJob,
		progress: Progress & Pick<TrainingJob, "round">,
		readState: () => Promise<Uint8Array>,
	): Promise<boolean> {
		const { jobId, spec } = job;
		if (!traitsOf(spec).personalizes) return false;
		const { siteStates } = this.#site;
		const own = await this.#own(job, progress);
		if (await siteStates.finished(jobId)) return false;
		const rounds = Math.min(progress.round, traitsOf(spec).rounds);
		const task = { rounds, state: await readState(), ...(own === undefined ? {} : { own }) };
		await siteStates.finish(jobId, await this.#atSite(job, "personalize", task));
		return true;
	}

	/** The round is certified. @param content with the attempt whose session had this site's part */
	settle(jobId: string, content: SettledRound): Promise<readonly ChargeView[]> {
		return this.#site.charges.settle(jobId, content);
	}

	/**
	 * Brings the ledger in line with what the job's journal proves, after a restart: a crash may have
	 * come between a certificate and its consequences.
	 * @param records of the job's rounds, in order
	 * @returns with what paid for the last certified round
	 */
	async recover(jobId: string, records: readonly Uint8Array[], hasCohorts: boolean): Promise<Recovered> {
		const rounds: RoundResult[] = [];
		const certified = new CertifiedRounds(hasCohorts);
		for (const promise of records.map(decodeWriteAhead))
			for (const round of certified.take(promise)) {
				const { content, opened } = round;
				await this.#site.charges.settle(jobId, { ...content, attempt: opened });
				rounds.push({ ...content, attempt: opened ?? content.attempt });
			}
		const last = rounds.at(-1);
		return { rounds, charges: last === undefined ? [] : this.#site.charges.finalCharges(jobId, last.round) };
	}

	forget(jobId: string): void {
		this.#prepared.delete(jobId);
		this.#histories.delete(jobId);
		this.#unsent.forget(jobId);
		this.#momenta.forget(jobId);
	}
}

function isShort(piece: VectorPiece): boolean {
	const fits = (count: number, ...vectors: (readonly Uint8Array[])[]) =>
		count <= SHORT.values && vectors.flat().length <= SHORT.vectors;
	switch (piece.kind) {
		case "digest":
			return piece.packed.length <= SHORT.hashedBytes;
		case "add":
			return fits(piece.count, piece.packed, piece.add, piece.subtract);
		case "project":
			return piece.rows.kind === "ring" && fits(piece.count, piece.packed, piece.keys);
		default:
			return false;
	}
}

/** To be moved, if it is to be: views of a part stay where they are. */
function bufferOf(values: Uint8Array | Uint32Array, isMoved: boolean | undefined): ArrayBuffer[] {
	const { buffer, byteLength } = values;
	return isMoved === true && buffer instanceof ArrayBuffer && buffer.byteLength === byteLength
		? [buffer]
		: [];
}
