/** Executes the training protocol's tasks, and holds the state that carries over between rounds. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { rememberHash } from "#crypto/primitives/hash.ts";
import { aggregateInPieces } from "#protocols/aggregation/index.ts";
import { runPiece, type VectorPiece } from "#protocols/aggregation/tasks/pieces.ts";
import type { CertifiedRound } from "#protocols/training/certifiedRounds.ts";
import {
	CertifiedRounds,
	type JobState,
	type RoundResult,
	type TrainingJob,
	type TrainingTask,
	type TrainingTaskResult,
} from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { AppliedSum, RoundOutput, SumTasks } from "#src/jobs/sumRounds.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import { historyBuffers } from "#src/privacy/correlatedNoise/encoder.ts";
import type { Noised, Released } from "#src/privacy/kernel/opaque.ts";
import type { SettledRound } from "../../tasks/localStates.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import { type ChargedJob, refuseReplacedDataset } from "../../tasks/roundCharges.ts";
import { answerOf } from "../../tasks/trainingTasks.ts";
import type { Recovered } from "../run.ts";
import type { Settlement } from "../settlement.ts";
import { CorrelatedRounds } from "./correlatedRounds.ts";
import { modelAfter } from "./outcome.ts";
import { UnsentUpdates } from "./unsentUpdates.ts";

/** Tasks within these sizes run on the event loop, which costs less than handing them to a thread. */
const SHORT = { vectors: 16, values: 4096, hashedBytes: 2 ** 16 };

/** Buffered rounds: an update that is trained but not yet part of a round. */
interface PreparedContribution {
	readonly version: number;
	readonly output: Noised<RoundOutput>;
}

/** A task with the global state that it starts from. */
export type WithState<Task> = Task extends { readonly state: JobState }
	? Omit<Task, "state"> & {
			readonly state: Uint8Array;
			/** Whether the task owns these bytes, so that they can be transferred to a worker. */
			readonly ownsState?: boolean;
		}
	: Task;
type Worked<Kind extends TrainingTask["kind"]> = WithState<Extract<TrainingTask, { kind: Kind }>>;

/** The job's position. */
export interface Progress {
	/** The last certified round. */
	readonly lastRound: SettledRound | undefined;
	/** The previous round as this node computed it, if the current round starts before that is certified. */
	readonly previousRound?: SettledRound | undefined;
}

export class TrainingWork {
	readonly #site: LocalWork;
	readonly #atSite: WorkerTasks<Required<SumTasks>>;
	/** Buffered rounds: each job's prepared update, without noise. */
	readonly #prepared = new Map<string, PreparedContribution>();
	readonly #correlated = new Map<string, CorrelatedRounds>();
	/** The hashes of each job's last two large states. */
	readonly #hashes = new Map<string, readonly NonNullable<AppliedSum["hashes"]>[]>();
	readonly #unsent: UnsentUpdates;
	/** The momentum of this node's updates, carried between rounds like the error feedback. */
	readonly #momenta: UnsentUpdates;

	constructor(site: LocalWork) {
		this.#site = site;
		this.#atSite = site.tasks<Required<SumTasks>>();
		this.#unsent = new UnsentUpdates(site.self);
		this.#momenta = new UnsentUpdates(site.self);
	}

	/**
	 * Runs budget charges and small aggregation tasks inline, and everything else on the worker pool.
	 * @param onAway called when the contribution's data source is unavailable and is being waited for
	 */
	async execute(
		job: ChargedJob,
		progress: Progress,
		task: WithState<Exclude<TrainingTask, { kind: "beacon" }>>,
		onAway?: () => void,
	): Promise<TrainingTaskResult> {
		switch (task.kind) {
			case "charge":
				return await this.#charge(job, task);
			case "contribute": {
				const correlated = this.#correlatedIn(job, task.round);
				const compute = () => this.#contribute(job, progress, task, correlated, onAway);
				return {
					kind: "contribution",
					output: await (correlated?.contribute(task.round, compute) ?? compute()),
				};
			}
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

	async #charge(
		job: ChargedJob,
		{ round, attempt, output: noised }: Worked<"charge">,
	): Promise<TrainingTaskResult> {
		const { charges } = this.#site;
		const output = noised && (await this.release(job, round, attempt, noised));
		if (output === undefined) await charges.chargeAgain(job, round, attempt);
		void charges.accountAhead(job);
		return { kind: "charged", output };
	}

	/** Undefined if the round's noise is independent, as that of the final evaluation always is. */
	#correlatedIn({ jobId, spec }: ChargedJob, round: number): CorrelatedRounds | undefined {
		const { hasNoiseHistory, rounds } = traitsOf(spec);
		if (!hasNoiseHistory || round >= rounds) return undefined;

		return this.#correlated.getOrInsertComputed(jobId, () => new CorrelatedRounds());
	}

	/**
	 * Charges a contribution that {@link execute} returned, and returns it for sending. Release it in no other way.
	 * @throws AlthingError as {@link CorrelatedRounds.commit} and `RoundCharges.release`
	 */
	async release(
		job: ChargedJob,
		round: number,
		attempt: number,
		output: Noised<RoundOutput>,
	): Promise<Released<RoundOutput>> {
		const { charges } = this.#site;
		const correlated = this.#correlatedIn(job, round);
		if (correlated === undefined) return await charges.release(job, round, attempt, output);
		correlated.commit(round, output);

		// Masking consumes the vector that it gets.
		const copy = structuredClone(output);
		charges.holdCopy(output, copy);
		try {
			return await charges.release(job, round, attempt, copy);
		} catch (error) {
			// A refused vector must be replaceable, because its dataset may be replaced before the job resumes.
			if (isRefusal(error)) correlated.retract(output);
			throw error;
		}
	}

	async #contribute(
		job: ChargedJob,
		progress: Progress,
		{ round, state, ownsState, fastSet, isNarrow, length }: Worked<"contribute">,
		correlated: CorrelatedRounds | undefined,
		onAway?: () => void,
	): Promise<Noised<RoundOutput>> {
		const { jobId } = job;
		const previous = progress.previousRound ?? progress.lastRound;
		const own = await this.#settleOwnState(job, progress);
		const streamed = await this.#site.streamed(job, round, state, own, onAway);
		const unsent = this.#unsent.settleBefore(jobId, round, previous)?.slice();
		const momentum = this.#takeMomentum(job, round, previous);
		const edition = correlated && this.#site.getEditionInUse(jobId);
		const history = correlated?.takeHistory(edition);
		const result = await this.#atSite(
			job,
			"contribute",
			{
				round,
				state,
				fastSet,
				isNarrow,
				length,
				...(this.#site.charges.mustOmitRecords(job, { round, state, ...(history && { history }) }) && {
					omitsRecords: true,
				}),
				...(ownsState === undefined ? {} : { ownsState }),
				...(history === undefined ? {} : { history }),
				...(unsent === undefined ? {} : { unsent }),
				...(streamed === undefined ? {} : { streamed }),
				...(momentum === undefined ? {} : { momentum }),
				...(own === undefined ? {} : { own }),
			},
			[
				...historyBuffers(history),
				...bufferOf(state, ownsState),
				...[unsent, momentum].flatMap((vector) => (vector === undefined ? [] : bufferOf(vector, true))),
			],
		);
		if (result.lastMomentum !== undefined) this.#momenta.replaceKept(jobId, result.lastMomentum);
		if (correlated !== undefined && this.#site.getEditionInUse(jobId) !== edition)
			throw refuseReplacedDataset(job.spec.data.set, round);
		this.#site.charges.hold(job, round, result);
		if (result.momentum !== undefined) this.#momenta.keepAfter(jobId, round, result.momentum);
		if (result.unsent !== undefined) this.#unsent.keepAfter(jobId, round, result.unsent);
		if (result.history !== undefined) correlated?.keepHistory(result.history);
		return result.output;
	}

	/**
	 * Returns the momentum for a worker, which hands it back. An attached trainer gets a copy, because the job goes on if
	 * that trainer fails.
	 */
	#takeMomentum(
		job: ChargedJob,
		round: number,
		previous: SettledRound | undefined,
	): Float32Array | undefined {
		const momentum = this.#momenta.settleBefore(job.jobId, round, previous);
		if (momentum === undefined || this.#site.isAttached(job)) return momentum?.slice();
		this.#momenta.replaceKept(job.jobId, undefined);
		return momentum;
	}

	/** Buffered rounds: trains, and keeps the update in memory until a round takes it. */
	async #prepare(
		job: ChargedJob,
		{ version, state, ownsState }: Worked<"prepare">,
	): Promise<TrainingTaskResult> {
		const streamed = await this.#site.streamed(job, version, state);
		const { output } = await this.#atSite(
			job,
			"contribute",
			{ round: version, state, ...(streamed === undefined ? {} : { streamed }) },
			bufferOf(state, ownsState),
		);
		// A participant that cannot pay offers nothing, so it does not occupy a buffer slot.
		await this.#site.charges.checkBudget(job, version, output);
		this.#prepared.set(job.jobId, { version, output });
		return { kind: "prepared" };
	}

	/** Buffered rounds: consumes the prepared update. Each can be used only once. */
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
		const weighed = { prepared: prepared.output, staleness: round - version, state };
		const output =
			round >= traitsOf(job.spec).rounds
				? prepared.output
				: await this.#atSite(job, "weigh", weighed, bufferOf(state, ownsState));
		// Buffered rounds have a single noise level and no correlated noise.
		this.#site.charges.hold(job, round, { output });
		return { kind: "contribution", output };
	}

	async #apply(job: ChargedJob, task: Worked<"apply">): Promise<TrainingTaskResult> {
		// Evaluating and exporting the final model can use the memory.
		if (task.round + 1 >= traitsOf(job.spec).rounds) this.#momenta.forget(job.jobId);
		const transfer = [...bufferOf(task.state, task.ownsState), ...bufferOf(task.sum, true)];
		const { hashes, ...applied } = await this.#atSite(job, "apply", task, transfer);
		if (hashes !== undefined) {
			rememberHash(applied.state, hashes.state);
			// A round is certified only while the next one runs.
			this.#hashes.set(job.jobId, [...(this.#hashes.get(job.jobId) ?? []).slice(-1), hashes]);
		}
		return { kind: "applied", ...applied };
	}

	/** Returns the canonical hash of the model in a state, if a worker has computed it lately. */
	modelHashOf(jobId: string, stateHash: Uint8Array): Uint8Array | undefined {
		return this.#hashes.get(jobId)?.find(({ state }) => equalBytes(state, stateHash))?.model;
	}

	/** Returns this node's private state for the job, after all earlier rounds. */
	async #settleOwnState(
		{ jobId, spec }: ChargedJob,
		{ lastRound, previousRound }: Progress,
	): Promise<Uint8Array | undefined> {
		const { siteState } = traitsOf(spec);
		if (siteState === "none") return undefined;
		const { siteStates } = this.#site;
		// This can run before the round is reported.
		if (lastRound !== undefined) await siteStates.settle(jobId, lastRound);
		return await siteStates.latest(jobId, previousRound);
	}

	/**
	 * Personalizes this organization's model after the last round, unless that is already done.
	 * @returns whether it did any work
	 */
	async personalize(
		job: ChargedJob,
		progress: Progress & Pick<TrainingJob, "round">,
		readState: () => Promise<Uint8Array>,
	): Promise<boolean> {
		const { jobId, spec } = job;
		if (!traitsOf(spec).personalizes) return false;
		const { siteStates } = this.#site;
		const own = await this.#settleOwnState(job, progress);
		if (await siteStates.finished(jobId)) return false;
		const rounds = Math.min(progress.round, traitsOf(spec).rounds);
		const task = { rounds, state: await readState(), ...(own === undefined ? {} : { own }) };
		await siteStates.finish(jobId, await this.#atSite(job, "personalize", task));
		return true;
	}

	/**
	 * Settles the charges of a certified round. A refund needs masks that protect the input, and this node's own evidence
	 * that they stayed on.
	 */
	settle(
		jobId: string,
		{
			content,
			opened,
			isVerified,
		}: Pick<CertifiedRound, "opened" | "isVerified"> & { content: SettledRound },
		{ keepsCharges }: Pick<Settlement, "keepsCharges">,
	): Promise<readonly ChargeView[]> {
		const { charges } = this.#site;
		const decided = { ...content, attempt: opened };
		return isVerified && !keepsCharges ? charges.settle(jobId, decided) : charges.finalise(jobId, decided);
	}

	/**
	 * Reconciles the ledger with the journal after a restart. A crash may have come between a certificate and
	 * its effects.
	 * @param records the job's write-ahead records, in order
	 * @returns the certified rounds, and the charges and model of the last one
	 */
	async recover(jobId: string, records: readonly Uint8Array[], settlement: Settlement): Promise<Recovered> {
		const rounds: RoundResult[] = [];
		const certified = new CertifiedRounds(settlement.hasCohorts);
		let last: RoundResult | undefined;
		for (const writeAhead of records.map(decodeWriteAhead))
			for (const round of certified.take(writeAhead)) {
				const { content, opened } = round;
				await this.settle(jobId, round, settlement);
				rounds.push({ ...content, attempt: opened ?? content.attempt });
				last = content;
			}
		const charges = last === undefined ? [] : this.#site.charges.finalCharges(jobId, last.round);
		return { rounds, charges, model: last && modelAfter(last) };
	}

	forget(jobId: string): void {
		this.#prepared.delete(jobId);
		this.#correlated.delete(jobId);
		this.#hashes.delete(jobId);
		this.#unsent.forget(jobId);
		this.#momenta.forget(jobId);
	}
}

/** Whether a charge was refused. After any other error, such as a failed write, the ledger may have counted it. */
function isRefusal(error: unknown): boolean {
	return error instanceof AlthingError && (error.code === "data.changed" || error.code.startsWith("budget."));
}

function isShort(piece: VectorPiece): boolean {
	const fits = (count: number, ...vectors: (readonly Uint8Array[])[]) =>
		count <= SHORT.values && vectors.flat().length <= SHORT.vectors;
	switch (piece.kind) {
		case "digest":
			return piece.packed.length <= SHORT.hashedBytes;
		case "add":
			return fits(piece.count, piece.packed, piece.add, piece.subtract);
		case "check":
			return fits(piece.count, piece.packed);
		case "project":
			return fits(piece.count, piece.packed, piece.keys);
		case "commit":
			return piece.masks.length <= SHORT.vectors;
		default:
			return false;
	}
}

/** Returns the buffer to transfer, if any. A view of part of a buffer is never transferred. */
function bufferOf(values: ArrayBufferView, isMoved: boolean | undefined): ArrayBuffer[] {
	const { buffer, byteLength } = values;
	return isMoved === true && buffer instanceof ArrayBuffer && buffer.byteLength === byteLength
		? [buffer]
		: [];
}
