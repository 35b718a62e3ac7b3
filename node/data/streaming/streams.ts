/**
 * Runs passes over datasets, with one thread for each job, query and registration. A pass can take hours, so
 * no task queues behind another. Sums over a folder borrow further threads.
 */

import { hasCode } from "#crypto/error.ts";
import type { LocalComparison } from "#src/analysis/comparison/localComparison.ts";
import type { ExactMetrics } from "#src/analysis/validation/exactMetrics.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import type { SplitDataset } from "#src/data/split/partition.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";
import type { ParticipantQuery } from "#src/techniques/evaluation/heldOutPass.ts";
import type { EvaluationRequest } from "#src/techniques/evaluation/request.ts";
import type { KeyPass, KeyPassResult } from "#src/techniques/psi/lists/keyPasses.ts";
import type { QuerySpec } from "#src/techniques/queries/spec.ts";
import type { Known, StudyRound } from "#src/techniques/study/passes/question.ts";
import type { TrialOutcome, TrialQuestion } from "#src/techniques/study/trial/question.ts";
import type { Relation } from "../overlap/evidence.ts";
import type { Durations } from "../sources/durationReadings.ts";
import type { StoredEmbeddings } from "../sources/embeddingFile.ts";
import type { DataFile } from "../sources/fileDigest.ts";
import type { EmbeddingRequest } from "./embeddingPass.ts";
import { FolderPasses } from "./folderPasses.ts";
import { isSeparable, shardTasks } from "./shards.ts";
import { answer, cellsOfAnswers, type Mapper } from "./slots.ts";
import type {
	RegisteredStream,
	StreamedSet,
	StreamResult,
	StreamTask,
	SummingTask,
	Surveyed,
	SurveyedSet,
} from "./streamTasks.ts";
import { StreamThread } from "./streamThread.ts";
import { type RowsCheck, talliesOf } from "./studyPasses.ts";
import { IDLE_MS, ThreadPool } from "./threadPool.ts";
import { TrialThread } from "./trialThread.ts";
import type { ValidationResult, ValidationTask } from "./validationTask.ts";

type Location = StreamedSet["location"];
type TaskOf<Kind> = Omit<Extract<StreamTask, { kind: Kind }>, "kind">;

export class DataStreams {
	readonly #confirm: (location: Location) => Promise<Location>;
	readonly #jobs = new Map<string, StreamThread>();
	readonly #pool = new ThreadPool();
	readonly #trials = new TrialThread();
	readonly folders = new FolderPasses(this.#pool);
	/** By job, ends the passes that do not run on its own thread. */
	readonly #endings = new Map<string, AbortController>();
	/** By job, what the passes of a study have found for its later rounds. */
	readonly #findings = new Map<string, Known>();
	#collectedMs = Number.NEGATIVE_INFINITY;
	readonly #stopping = new AbortController();

	/** @param confirm checks a location before each task, and returns the one to read */
	constructor(confirm = async (location: Location) => location) {
		this.#confirm = confirm;
	}

	/**
	 * Computes a round's batches and sums in the job's own thread.
	 * @throws AlthingError `data.*`, `learning.*`
	 */
	async round(jobId: string, task: TaskOf<"round">): Promise<StreamedRound> {
		return answer(await this.#runOnJobThread(jobId, { kind: "round", ...task }), "round").round;
	}

	/**
	 * Returns the exact histogram sums of a boosted-tree round.
	 * @throws AlthingError `data.*`
	 */
	async histograms(jobId: string, task: TaskOf<"histograms">): Promise<Float64Array> {
		return answer(await this.#runOnJobThread(jobId, { kind: "histograms", ...task }), "sums").sums;
	}

	/**
	 * Returns this participant's values for a study's round, before noise. All rounds of a job must read the same records.
	 * @throws AlthingError `data.*`, `study.*`
	 */
	async study(
		jobId: string,
		set: RegisteredStream,
		round: StudyRound,
		checkRows?: RowsCheck,
	): Promise<Float64Array> {
		const mapper = this.#mapper(set, jobId);
		let question = { ...round, known: this.#findings.get(jobId) ?? (new Map() as Known) };
		for (;;) {
			const tallies = await talliesOf(
				mapper,
				{ ...set, location: await this.#confirm(set.location) },
				question,
				checkRows,
			);
			const result = await this.#once({ kind: "studyProgress", question, tallies });
			const { known, values } = answer(result, "studyProgress").progress;
			question = { ...round, known };
			if (values === undefined) continue;
			if (!mapper.signal.aborted) this.#findings.set(jobId, known);
			return values;
		}
	}

	/** @throws AlthingError `study.trial_unfinished`, `data.*` */
	async trial(set: RegisteredStream, question: TrialQuestion, signal: AbortSignal): Promise<TrialOutcome> {
		const confirm = async () => ({ ...set, location: await this.#confirm(set.location) });
		return this.#trials.run(confirm, question, AbortSignal.any([signal, this.#stopping.signal]));
	}

	/** Drops the records that trials keep in memory, as soon as those under way have ended. */
	forgetTrials(): void {
		void this.#trials.forget();
	}

	async #runOnJobThread(jobId: string, task: StreamTask): Promise<StreamResult> {
		const thread = this.#jobs.getOrInsertComputed(jobId, () => new StreamThread());
		try {
			return await this.#run(thread, task, jobId);
		} catch (error) {
			// A thread that crashed is replaced in the next round.
			if (hasCode(error, "workers.crashed") && this.#jobs.get(jobId) === thread) this.#jobs.delete(jobId);
			throw error;
		}
	}

	/**
	 * Runs the registration pass over a new dataset.
	 * @throws AlthingError `data.*`
	 */
	async survey(set: SurveyedSet, signal?: AbortSignal): Promise<Surveyed> {
		return answer(await this.#once({ kind: "survey", set }, signal), "surveyed").surveyed;
	}

	/** Starts a thread for a survey that is about to come. It ends like any idle thread, and the survey reports any failure. */
	startReader(): void {
		// The thread is returned at once, so that an early survey takes it instead of starting another.
		const load = async (thread: StreamThread) => void thread.run({ kind: "load" }).catch(() => {});
		this.#pool.using(load).catch(() => {});
	}

	/**
	 * Stores the embeddings of a surveyed table, and lists the pass meanwhile.
	 * @throws AlthingError as `embedTable`
	 */
	async embed(
		request: Omit<EmbeddingRequest, "progress">,
		shown: { readonly path: string; readonly records: number },
	): Promise<StoredEmbeddings[]> {
		const progress = new Uint32Array(new SharedArrayBuffer(Uint32Array.BYTES_PER_ELEMENT));
		const pass = this.#once({ kind: "embedTable", request: { ...request, progress } });
		const listed = this.folders.listEmbedding(pass, { ...shown, dataset: request.dataset }, progress);
		return answer(await listed, "stored").embeddings;
	}

	/** @throws AlthingError as `embedAll` */
	async embedCells(task: TaskOf<"embedCells">): Promise<Float32Array[]> {
		return answer(await this.#once({ kind: "embedCells", ...task }), "embedded").embeddings;
	}

	/** The added dataset's relation to each earlier sketch. @throws AlthingError `data.*` */
	async overlapping(task: TaskOf<"overlap">): Promise<readonly Relation[]> {
		return answer(await this.#once({ kind: "overlap", ...task }), "overlap").found;
	}

	get isStopped(): boolean {
		return this.#stopping.signal.aborted;
	}

	/**
	 * Returns the encoded training and test sets, in shared memory.
	 * @throws AlthingError `data.*`
	 */
	async collect(set: RegisteredStream): Promise<SplitDataset> {
		const { parts } = answer(await this.#once({ kind: "collect", set }), "collected");
		// An idle reader takes 25 MB, so it is kept only during a series of short jobs.
		if (performance.now() - this.#collectedMs > IDLE_MS) this.#pool.shrink();
		this.#collectedMs = performance.now();
		return parts;
	}

	/**
	 * Returns all records as unscaled codes, for `prepare` and queries.
	 * @throws AlthingError `data.*`
	 */
	async records(set: RegisteredStream, withKeys: boolean): Promise<CodedRecords> {
		return answer(await this.#once({ kind: "records", set, withKeys }), "records").records;
	}

	/**
	 * Returns all records as unscaled codes, each with its side of the train/test split and its lot.
	 * @throws AlthingError `data.*`
	 */
	async collectWithSides(set: RegisteredStream): Promise<CodedRecords> {
		return answer(await this.#once({ kind: "recordsWithSides", set }), "records").records;
	}

	/** The exact sums of a query, before noise. @throws AlthingError `data.*`, `query.*` */
	async sums(set: RegisteredStream, query: QuerySpec, jobId?: string): Promise<CellSum> {
		return this.#sumOverShards({ kind: "sums", set, query }, jobId);
	}

	/**
	 * Returns a model's exact metrics on the test set.
	 * @throws AlthingError `data.*`, `learning.*`
	 */
	async testMetrics(set: RegisteredStream, question: EvaluationRequest): Promise<ExactMetrics> {
		return answer(await this.#once({ kind: "testMetrics", set, question }), "testMetrics").testMetrics;
	}

	/** Returns a model's exact metrics on all rows of a file or a dataset. @throws AlthingError as `validateModel` */
	async validate(task: ValidationTask, signal: AbortSignal): Promise<ValidationResult> {
		return answer(await this.#once({ kind: "performance", ...task }, signal), "performance").report;
	}

	/** Returns an exact comparison of two models. @throws AlthingError as `comparisonOn` */
	async comparison(task: TaskOf<"comparison">): Promise<LocalComparison> {
		return answer(await this.#once({ kind: "comparison", ...task }), "comparison").comparison;
	}

	/** The exact sums of an evaluation, before noise. @throws AlthingError `data.*`, `learning.*` */
	async tally(set: RegisteredStream, question: ParticipantQuery, jobId?: string): Promise<CellSum> {
		return this.#sumOverShards({ kind: "tally", set, question }, jobId);
	}

	/**
	 * Whether a cohort, or its training set, has at least this many records, or persons if the schema names any.
	 * @throws AlthingError `data.*`
	 */
	async reaches(set: RegisteredStream, minimum: number, part: "train" | "all"): Promise<boolean> {
		return answer(await this.#once({ kind: "minimum", set, minimum, part }), "minimum").isMet;
	}

	/**
	 * Runs a pass over the keys.
	 * @throws AlthingError `data.*`, `psi.same_keys`
	 */
	async overKeys<Kind extends KeyPass["kind"]>(
		set: RegisteredStream,
		pass: KeyPass<Kind>,
	): Promise<KeyPassResult<Kind>> {
		const task = { kind: "keys", set, pass: pass as KeyPass } as const;
		return answer(await this.#once(task), "keys").result as KeyPassResult<Kind>;
	}

	/** @returns as `digestOf` in sources/fileDigest.ts */
	async digest(file: DataFile): Promise<string | undefined> {
		return answer(await this.#once({ kind: "digest", file }), "digest").digest;
	}

	/** Reads the types of a location's columns, and no record. @throws AlthingError `data.*` */
	async durations(task: TaskOf<"durations">): Promise<Durations> {
		return answer(await this.#once({ kind: "durations", ...task }), "durations").durations;
	}

	/** Stops a finished job's thread and frees its memory. */
	async forget(jobId: string): Promise<void> {
		this.#endings.get(jobId)?.abort();
		this.#endings.delete(jobId);
		this.#findings.delete(jobId);
		const thread = this.#jobs.get(jobId);
		this.#jobs.delete(jobId);
		await thread?.close();
	}

	async stop(): Promise<void> {
		this.#stopping.abort();
		await Promise.all([
			this.#pool.stop(),
			this.#trials.forget(),
			...[...this.#jobs.values()].map((thread) => thread.close()),
		]);
		this.#jobs.clear();
	}

	/** Runs a task on the shards of a folder and adds their answers, or on one thread if the records are not separable. */
	async #sumOverShards(whole: SummingTask, jobId?: string): Promise<CellSum> {
		const mapper = this.#mapper(whole.set, jobId);
		const task = (await this.#confirmTask(whole)) as SummingTask;
		return cellsOfAnswers(mapper, isSeparable(task.set) ? shardTasks(task, mapper.executor) : [task]);
	}

	#mapper(set: StreamedSet, jobId?: string): Mapper {
		const executor = isSeparable(set) ? this.folders.executor(set.settings, jobId) : this.#pool.executor(1);
		if (jobId === undefined) return { executor, signal: this.#stopping.signal };
		const ending = this.#endings.getOrInsertComputed(jobId, () => new AbortController());
		return { executor, signal: AbortSignal.any([this.#stopping.signal, ending.signal]) };
	}

	#once(task: StreamTask, signal?: AbortSignal): Promise<StreamResult> {
		return this.#pool.using((thread) => this.#run(thread, task), signal);
	}

	async #run(thread: StreamThread, task: StreamTask, jobId?: string): Promise<StreamResult> {
		const settings = "set" in task ? task.set?.settings : undefined;
		return thread.run(await this.#confirmTask(task), settings && this.folders.executor(settings, jobId));
	}

	async #confirmTask(task: StreamTask): Promise<StreamTask> {
		if (!("set" in task) || task.set === undefined) return task;
		return { ...task, set: { ...task.set, location: await this.#confirm(task.set.location) } } as StreamTask;
	}
}
