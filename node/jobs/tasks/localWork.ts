/** This node's local part of a job, for any protocol: loads the records and runs the technique's tasks on worker threads. */

import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { ownSchema } from "#src/catalog/ownSchema.ts";
import type { Circumstances, OpenJob, ProtocolEstimate } from "#src/catalog/protocolChoice.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { gather } from "#src/data/dataset.ts";
import { choosesRows } from "#src/data/derivation/effectiveSchema.ts";
import { withClusterColumns } from "#src/data/features/clusterColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { freezePrivacyKeys } from "#src/jobs/kernel/frozenKeys.ts";
import { recordBuffers } from "#src/jobs/kernel/records.ts";
import { listedRecords } from "#src/jobs/keyedPersons.ts";
import type { LocalJob, LocalOutcome, LocalRecords } from "#src/jobs/localJob.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { StreamedPart } from "#src/jobs/passes.ts";
import { isNoPasses } from "#src/jobs/passes.ts";
import { isTallyPasses } from "#src/techniques/evaluation/passes.ts";
import { type KeyedRecords, keyedRecords } from "#src/techniques/psi/keyedRecords.ts";
import type { KeyPass, KeyPassResult } from "#src/techniques/psi/lists/keyPasses.ts";
import { isQueryPasses } from "#src/techniques/queries/passes.ts";
import { applyModelAt, isStudyPasses } from "#src/techniques/study/passes/question.ts";
import { isTallyRound } from "#src/techniques/training/evaluation/finalEvaluation.ts";
import type { ModelChoice, PlannedJob, TrainingRequest } from "#src/techniques/training/job/plannedJob.ts";
import { isRoundPasses } from "#src/techniques/training/plan/opaque.ts";
import { type ReportingJob, selectReportable } from "#src/techniques/training/release/reportableMetrics.ts";
import { isHistogramPasses } from "#src/techniques/trees/job/opaque.ts";
import type { Budgets } from "../../budget/budgets.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";
import { editionOf } from "../../data/deliveries/deliveryStore.ts";
import { padRound, padScan } from "../../data/paddedScan.ts";
import { paddedSizes, withPublicSizes } from "../../data/publicSize.ts";
import { trainerOf } from "../../data/registered.ts";
import type { Logger } from "../../logging/logger.ts";
import type { EvaluatedModels } from "../../models/evaluatedModels.ts";
import type { StartingModels } from "../../models/startingModels.ts";
import type { Collection, CollectionDefinition } from "../../store/index.ts";
import { processorClock } from "../../workers/processorClock.ts";
import type { WorkerPool } from "../../workers/workerPool.ts";
import { requireCurrentFit } from "../admission/currentFit.ts";
import type { JobPolicy } from "../admission/judgement.ts";
import { KeyQuota, type KeyQuotaOptions } from "../admission/keyQuota.ts";
import { requireCohortMinimum, requireDatasetMinimum } from "../admission/minimumRecords.ts";
import { sameRowsCheck } from "../admission/partRules.ts";
import type { StudyNotes } from "../admission/studyNotes.ts";
import type { TimeLimits } from "../admission/timeLimits.ts";
import { JobUses } from "./jobUse.ts";
import type { KeyTasks } from "./keyTasks.ts";
import type { LocalStates } from "./localStates.ts";
import { requirePinnedData, requirePinnedKeys } from "./pinnedData.ts";
import { RoundCharges } from "./roundCharges.ts";
import { type ChargedJob, requireAccounted } from "./roundCosts.ts";
import { answerOf, type WorkerResult, type WorkerTask } from "./trainingTasks.ts";

/** Longer than any reasonable plan takes. A job whose planning times out is refused. */
const PLAN_TIMEOUT_MS = 60_000;

/** A padded task holds two rehearsals and its slot, so that a job that fits the whole dataset also fits a cohort. */
const PADDED_TIME_LIMITS = 4;

export interface LocalWorkOptions extends KeyQuotaOptions, TimeLimits {
	readonly self: { readonly peer: PeerId };
	readonly pool: WorkerPool<WorkerTask, WorkerResult>;
	readonly datasets: Datasets;
	readonly evaluatedModels: EvaluatedModels;
	readonly startingModels: Pick<StartingModels, "requirePacked">;
	readonly budgets: Budgets;
	readonly notes: StudyNotes;
	readonly siteStates: LocalStates;
	/** The directory for local results and for the working files of running jobs. */
	readonly resultsDirectory: string;
	readonly log: Pick<Logger, "error">;
	readonly policy: KeyQuotaOptions["policy"] & Pick<JobPolicy, "leftOutPerformance">;
}

type Task = (job: never, task: never) => Promise<LocalOutcome<unknown>>;

/** The tasks that read records. All others use only public data. */
const WITH_RECORDS = new Set(["contribute", "personalize", "trainOwn", "listCommon"]);

/** Runs one of a technique's tasks by name, on a worker thread. */
export type WorkerTasks<Tasks extends Record<keyof Tasks, Task>> = <Name extends keyof Tasks & string>(
	job: ChargedJob,
	name: Name,
	task: Parameters<Tasks[Name]>[1],
	transfer?: readonly ArrayBuffer[],
) => Promise<Awaited<ReturnType<Tasks[Name]>>["result"]>;

export class LocalWork {
	readonly #options: LocalWorkOptions;
	readonly uses = new JobUses();
	readonly charges: RoundCharges;
	readonly keyQuota: KeyQuota;
	/** Each job's records, held while it runs so that jobs on one dataset share them. */
	readonly #records = new Map<string, Promise<LocalRecords>>();
	/** For each job, the dataset as it last read it. Its cohort reached the charter's minimum there. */
	readonly #inUse = new Map<string, RegisteredDataset>();

	constructor(options: LocalWorkOptions) {
		this.#options = options;
		this.charges = new RoundCharges({ ...options, getDatasetInUse: (jobId) => this.#inUse.get(jobId) });
		this.keyQuota = new KeyQuota(options);
	}

	get self(): PeerId {
		return this.#options.self.peer;
	}

	get siteStates(): LocalStates {
		return this.#options.siteStates;
	}

	/** Returns the names of a dataset's feature columns, or undefined if it is not registered. */
	headerOf(set: string): readonly string[] | undefined {
		return this.#options.datasets.get(set)?.columns;
	}

	/**
	 * Plans a job on the worker pool. Any member can propose a job, so planning must not block the event loop.
	 * @param submitter the scheduling group, so that one member's proposals cannot delay another's
	 */
	async plan(spec: ResolvedSpecification, participation: Participation, submitter: PeerId): Promise<JobPlan> {
		freezePrivacyKeys(spec);
		const answer = await this.#runPlanning({ kind: "plan", spec, participation }, submitter);
		return techniqueOf(spec).jobPlan(spec, participation, answerOf(answer, "planned").plan);
	}

	async planJob(request: TrainingRequest, choice: ModelChoice): Promise<PlannedJob> {
		const answer = await this.#runPlanning({ kind: "planJob", request, choice }, this.self);
		return answerOf(answer, "plannedJob").planned;
	}

	/** Estimates a job's cost under each possible protocol, fastest first. */
	async compareProtocols(job: OpenJob, circumstances: Circumstances): Promise<readonly ProtocolEstimate[]> {
		const answer = await this.#runPlanning({ kind: "compareProtocols", job, circumstances }, this.self);
		return answerOf(answer, "protocols").estimates;
	}

	async quickestProtocol(job: OpenJob, circumstances: Circumstances): Promise<string> {
		const answer = await this.#runPlanning({ kind: "quickestProtocol", job, circumstances }, this.self);
		return answerOf(answer, "protocol").name;
	}

	#runPlanning(task: WorkerTask, submitter: PeerId): Promise<WorkerResult> {
		return this.#options.pool.run(task, { group: `plans of ${submitter}`, timeoutMs: PLAN_TIMEOUT_MS });
	}

	/** @typeParam Tasks - the `workerTasks` that techniques provide for one run kind */
	tasks<Tasks extends Record<keyof Tasks, Task>>(): WorkerTasks<Tasks> {
		return async (job, name, task, given = []) => {
			const transfer = [...given, ...recordBuffers(task as object)];
			if (WITH_RECORDS.has(name)) requireAccounted(job);
			const held = WITH_RECORDS.has(name) ? this.#held(job) : undefined;
			if (held !== undefined) {
				const { attachedJobs } = this.#options.datasets;
				const asked = { name, task: task as { readonly round: number } };
				const site = { ...this.#siteJob(job), minimumRecords: job.minimumRecords };
				return (await attachedJobs.perform(held.trainer, held.dataset, site, asked, transfer)) as never;
			}
			// A pass has checked the records that it read, even if their dataset has been replaced since.
			const isStreamed = (task as { readonly streamed?: unknown }).streamed !== undefined;
			const records =
				WITH_RECORDS.has(name) && !isStreamed
					? await hiddenIfOnCohort(job, () => this.#recordsOf(job))
					: undefined;
			const worked = { kind: "site", job: { ...this.#siteJob(job), records }, name, task } as const;
			const isPadded = WITH_RECORDS.has(name) && worked.job.paddedTo !== undefined;
			const timeoutMs = WITH_RECORDS.has(name) ? this.#options.trainingTimeoutMs : undefined;
			const run = () =>
				isPadded ? this.#runPadded(job, worked, transfer) : this.run(job, worked, transfer, timeoutMs);
			const running =
				records === undefined ? run() : padRound(this.#dataset(job), job.plan.passes, false, run);
			return answerOf(await running, "site").result as never;
		};
	}

	/** Whether the organization's own trainer computes the job's rounds. */
	isAttached(job: Pick<ChargedJob, "spec">): boolean {
		return this.#held(job) !== undefined;
	}

	/** Runs a task on the pool. Jobs share thread time evenly, whatever the size of their tasks. */
	run(
		{ jobId }: Pick<ChargedJob, "jobId">,
		task: WorkerTask,
		transfer: readonly ArrayBuffer[] = [],
		timeoutMs = this.#options.taskTimeoutMs,
	): Promise<WorkerResult> {
		const { pool } = this.#options;
		return this.uses.count(jobId, (onMeasured) =>
			pool.run(task, { group: jobId, timeoutMs, transfer, onMeasured }),
		);
	}

	/** @throws AlthingError `workers.timeout`, with the way out */
	async #runPadded(
		job: ChargedJob,
		task: WorkerTask,
		transfer: readonly ArrayBuffer[],
	): Promise<WorkerResult> {
		try {
			const timeoutMs = PADDED_TIME_LIMITS * this.#options.trainingTimeoutMs;
			return await processorClock.hide(() => this.run(job, task, transfer, timeoutMs));
		} catch (error) {
			if (!hasCode(error, "workers.timeout")) throw error;
			throw new AlthingError(
				"workers.timeout",
				"A round took too long. A private job on a cohort takes as long as on the whole dataset, so that its duration does not reveal the cohort. Train fewer epochs or a smaller model, register the cohort as a dataset of its own, or raise jobs.taskSeconds in node.yaml.",
				{},
				{ cause: error },
			);
		}
	}

	/**
	 * Loads the job's records. Undefined if the job only streams them.
	 * @throws AlthingError `job.no_data`, `policy.few_records`; `data.changed` if the file changed since it was
	 *   registered
	 */
	async #recordsOf(job: ChargedJob): Promise<LocalRecords | undefined> {
		const { jobId, spec, plan } = job;
		const { datasets } = this.#options;
		const dataset = this.#dataset(job);
		requireDatasetMinimum(spec, dataset, job.minimumRecords);
		await this.#followEdition(job, dataset);
		if (traitsOf(spec).fixedSet) await requirePinnedData(this.#options.store, jobId, dataset);
		const isAlwaysStreamed =
			isQueryPasses(plan.passes) || isTallyPasses(plan.passes) || traitsOf(spec).validates;
		if (isAlwaysStreamed || dataset.streamed !== undefined) return undefined;
		const { description } = spec.data;
		await datasets.requireUnchanged(dataset);
		const known = this.#records.get(jobId);
		if (known !== undefined) return known;
		const records =
			isRoundPasses(plan.passes) || isHistogramPasses(plan.passes)
				? datasets
						.parts(dataset, description, { float32Codes: isHistogramPasses(plan.passes) })
						.then((parts) => ({ kind: "parts", ...parts }) as const)
				: this.#whole(job, dataset);
		this.#records.set(jobId, records);
		// The next round tries again.
		records.catch(() => this.#records.delete(jobId));
		return records;
	}

	/** Loads all records, in aligned order if the job has one. */
	async #whole(
		job: ChargedJob,
		registered: RegisteredDataset,
	): Promise<Extract<LocalRecords, { kind: "whole" }>> {
		const { jobId, spec } = job;
		const { datasets, siteStates } = this.#options;
		const schema = this.#schemaOf(job);
		if (traitsOf(spec).readsSides) {
			const set = datasets.source(registered, schema);
			return { kind: "whole", dataset: await datasets.streams.collectWithSides(set) };
		}
		const dataset = await datasets.records(
			registered,
			traitsOf(spec).readsClusters ? withClusterColumns(schema) : schema,
		);
		if (traitsOf(spec).alignment === undefined) return { kind: "whole", dataset };
		const order = await siteStates.order(jobId);
		if (order === undefined)
			throw new AlthingError("workers.protocol", "the job's records are not aligned yet");
		await this.#readKeys(job, registered);
		return { kind: "whole", dataset: gather(dataset, order.rows, SharedArrayBuffer), digest: order.digest };
	}

	/** Runs a PSI task on a worker thread: see keyTasks.ts. */
	async onKeys<Name extends keyof KeyTasks>(
		job: Pick<ChargedJob, "jobId">,
		name: Name,
		...given: Parameters<KeyTasks[Name]>
	): Promise<ReturnType<KeyTasks[Name]>> {
		return answerOf(await this.run(job, { kind: "keys", name, given }), "keys").result as never;
	}

	/**
	 * Returns the keys of the job's records, one for each person if the schema names persons.
	 * @throws AlthingError `job.no_data`, `job.no_key`; `data.changed` if the file changed since it was
	 *   registered
	 */
	async keys(job: ChargedJob): Promise<KeyedRecords> {
		const dataset = this.#dataset(job);
		requireAccounted(job);
		requireCurrentFit(job, dataset, this.self);
		await this.#followEdition(job, dataset);
		await this.#options.datasets.requireUnchanged(dataset);
		return this.#readKeys(job, dataset);
	}

	/** @throws AlthingError `job.no_key`; `data.changed` if an aligned job has read other keys before */
	async #readKeys(job: ChargedJob, dataset: RegisteredDataset): Promise<KeyedRecords> {
		const { datasets, store } = this.#options;
		const { set } = job.spec.data;
		const { keys, personStarts } = await datasets.records(dataset, this.#schemaOf(job), { withKeys: true });
		if (keys === undefined)
			throw new AlthingError("job.no_key", `dataset ${set} is no longer registered with a key column`);

		if (traitsOf(job.spec).alignment !== undefined) await requirePinnedKeys(store, job.jobId, set, keys);
		return keyedRecords(keys, personStarts);
	}

	/**
	 * Streams the records for one round, on the job's own thread.
	 * @param onAway called when the trainer that holds the records is detached and is being waited for
	 * @returns a task's `streamed`; undefined if the records are in memory or held by a trainer
	 * @throws AlthingError `data.cannot_stream`, `job.no_data`, and as {@link requireCurrentFit}
	 */
	async streamed(
		job: ChargedJob,
		round: number,
		state: Uint8Array,
		own?: Uint8Array,
		onAway?: () => void,
	): Promise<unknown> {
		return await hiddenIfOnCohort(job, () => this.#pass(job, round, state, own, onAway));
	}

	async #pass(
		job: ChargedJob,
		round: number,
		state: Uint8Array,
		own?: Uint8Array,
		onAway?: () => void,
	): Promise<StreamedPart | undefined> {
		const { jobId, spec, plan } = job;
		const dataset = this.#dataset(job);
		requireAccounted(job);
		requireCurrentFit(job, dataset, this.self);
		await this.#followEdition(job, dataset);
		const { datasets } = this.#options;
		const { streams } = datasets;
		const { passes } = plan;
		const { description } = spec.data;
		if (isQueryPasses(passes)) {
			const scan = () => streams.sums(datasets.source(dataset, description), passes.query, jobId);
			return { kind: "cells", cells: await padScan(dataset, passes.query, scan) };
		}
		if (isTallyPasses(passes)) {
			const source = datasets.source(dataset, description);
			const models = await this.#options.evaluatedModels.released(passes.models, source.description);
			const { shape, by, rowsPerPerson, grain } = passes;
			const question = { models, shape, by, rowsPerPerson, grain, site: passes.sites.indexOf(this.self) };
			return { kind: "cells", cells: await streams.tally(source, question, jobId) };
		}
		if (isRoundPasses(passes)) {
			const held = this.#held({ spec });
			if (held !== undefined) {
				const { participants } = passes.plan;
				await datasets.attachedJobs.untilAttached(held.trainer, { jobId, spec, round, participants }, onAway);
				return undefined;
			}
		}
		const set = traitsOf(spec).validates
			? datasets.source(dataset, description)
			: datasets.streamed(dataset, description);
		if (set === undefined) return undefined;
		if (isNoPasses(passes)) throw new AlthingError("data.cannot_stream", passes.because);
		if (isStudyPasses(passes)) {
			await requirePinnedData(this.#options.store, jobId, this.#dataset(job));
			const { predictions } = passes.spec;
			const model =
				predictions &&
				applyModelAt(this.self, predictions, await this.#options.startingModels.requirePacked(predictions));
			const asked = { spec: passes.spec, plan: passes.plan, peer: this.self, state, model };
			const checkRows = sameRowsCheck(jobId, this.#options.notes);
			const scan = () => streams.study(jobId, set, asked, checkRows);
			return { kind: "sums", sums: await padRound(dataset, passes, true, scan) };
		}
		if (isHistogramPasses(passes)) {
			const scan = () => streams.histograms(jobId, { set, spec: passes.spec, round, state });
			return { kind: "sums", sums: await padRound(dataset, passes, true, scan) };
		}
		if (!isRoundPasses(passes)) return undefined;
		if (isTallyRound(passes, round)) {
			const { qualityQuery } = await import("#src/techniques/evaluation/qualityQuery.ts");
			const paddedRows = this.#siteJob(job).paddedTo?.heldOut.rows;
			const question = qualityQuery(passes, state, { paddedRows });
			return { kind: "cells", cells: await streams.tally(set, question, jobId) };
		}
		const task = { set, spec: passes.spec, plan: passes.plan, round, state, own };
		return { kind: "round", round: await streams.round(jobId, task) };
	}

	/**
	 * Streams the keys of the job's records without loading them all.
	 * @throws AlthingError `job.no_data`, `data.*`, `psi.same_keys`, and as {@link requireCurrentFit}
	 */
	async overKeys<Kind extends KeyPass["kind"]>(
		job: ChargedJob,
		pass: KeyPass<Kind>,
	): Promise<KeyPassResult<Kind>> {
		const dataset = this.#dataset(job);
		requireAccounted(job);
		requireCurrentFit(job, dataset, this.self);
		await this.#followEdition(job, dataset);
		const { datasets } = this.#options;
		return datasets.streams.overKeys(datasets.source(dataset, this.#schemaOf(job)), pass);
	}

	/**
	 * A dataset may be removed and added again while a job runs. The job then drops the records that it has read, as a
	 * restart would, and counts its cohort again.
	 * @throws AlthingError `policy.few_records`, `data.*`
	 */
	async #followEdition(job: ChargedJob, dataset: RegisteredDataset): Promise<void> {
		const known = this.getEditionInUse(job.jobId);
		if (known === editionOf(dataset)) return;
		if (known !== undefined) await this.#dropRecords(job.jobId);

		const own = { peer: this.self, submitted: job.submitter === this.self };
		await requireCohortMinimum(job, own, dataset, this.#options.datasets);
		this.#inUse.set(job.jobId, dataset);
	}

	/** Returns the edition of the dataset that the job last read. */
	getEditionInUse(jobId: string): string | undefined {
		const dataset = this.#inUse.get(jobId);
		return dataset && editionOf(dataset);
	}

	/** Releases a job's records here, in every worker and in the thread that streams them. */
	async #dropRecords(jobId: string): Promise<void> {
		this.#records.delete(jobId);
		this.#inUse.delete(jobId);
		this.#options.pool.tell({ kind: "forget", jobId });
		await this.#options.datasets.streams.forget(jobId);
	}

	/**
	 * Resolves when the job's trainer next attaches. Undefined if no trainer holds its records.
	 * @throws AlthingError `job.no_data`
	 */
	nextAttachment(job: Pick<ChargedJob, "jobId" | "spec">): Promise<void> | undefined {
		const held = this.#held(job);
		return held && this.#options.datasets.attachedJobs.nextAttachment(held.trainer, job);
	}

	isHeldByTrainer({ spec }: Pick<ChargedJob, "spec">): boolean {
		const dataset = this.#options.datasets.get(spec.data.set);
		return dataset !== undefined && trainerOf(dataset) !== undefined;
	}

	/** Returns the directory for a job's working files, which are deleted when it ends. */
	directoryOf(jobId: string): string {
		return join(this.#options.resultsDirectory, ".under-way", jobId);
	}

	/** The directory for files that later jobs reuse. */
	get lastingDirectory(): string {
		return join(this.#options.resultsDirectory, ".published");
	}

	/** Returns a collection that is encrypted on disk. */
	collection<T extends object>(definition: CollectionDefinition<T>): Collection<T> {
		return this.#options.store.collection(definition);
	}

	/**
	 * Identifies the job's records by their registration and deliveries.
	 * @throws AlthingError `job.no_data`
	 */
	registeredAt(job: Pick<ChargedJob, "jobId" | "spec">): string {
		return editionOf(this.#dataset(job));
	}

	/** The public number of records to which the job's keys are padded. @throws AlthingError `job.no_data` */
	publicRecords(job: Pick<ChargedJob, "jobId" | "spec">): number {
		return listedRecords(withPublicSizes(this.#dataset(job)));
	}

	/** Returns those of a round's metrics that this node reports. */
	selectMetrics(
		{ jobId, spec }: Pick<ChargedJob, "jobId" | "spec">,
		metrics: Readonly<Record<string, number>>,
	): Readonly<Record<string, number>> {
		const job = spec as ReportingJob;
		const isTrainer = job.model?.kind === "trainer";
		return selectReportable(
			job,
			metrics,
			isTrainer ? this.#options.datasets.attachedJobs.scores.get(jobId) : undefined,
		);
	}

	/** Releases an ended job's memory, here and in every worker, and deletes its working files. */
	async forget(jobId: string): Promise<void> {
		this.charges.forget(jobId);
		this.uses.forget(jobId);

		const { attachedJobs } = this.#options.datasets;
		await Promise.all([this.#dropRecords(jobId), attachedJobs.forget(jobId), this.#deleteFilesOf(jobId)]);
	}

	/** Deletes working files that a crash left behind. */
	async deleteFilesOfEnded(hasEnded: (jobId: string) => boolean): Promise<void> {
		const left = await readdir(this.directoryOf("")).catch(() => []);
		await Promise.all(left.filter(hasEnded).map((jobId) => this.#deleteFilesOf(jobId)));
	}

	/** Never rejects, because leftover files must not keep the node from starting. */
	async #deleteFilesOf(jobId: string): Promise<void> {
		try {
			// A pass over the keys may still be writing there and find its folder missing.
			await rm(this.directoryOf(jobId), { recursive: true, force: true, maxRetries: 5 });
		} catch (error) {
			this.#options.log.error({ job: jobId, err: error }, "could not delete the files of an ended job");
		}
	}

	/**
	 * Returns the job's dataset and trainer, if a trainer holds the records.
	 * @throws AlthingError `job.no_data`
	 */
	#held(job: Pick<ChargedJob, "spec">) {
		const dataset = this.#registered(job);
		const trainer = trainerOf(dataset);
		return trainer === undefined ? undefined : { dataset, trainer };
	}

	/**
	 * Returns the deliveries that the job has pinned. Records must be read only through it.
	 * @throws AlthingError `job.no_data`, `data.changed`
	 */
	#dataset(job: Pick<ChargedJob, "jobId" | "spec">): RegisteredDataset {
		return this.#options.datasets.get(job.spec.data.set, job.jobId) ?? this.#registered(job);
	}

	/** @throws AlthingError `job.no_data` */
	#registered({ spec }: Pick<ChargedJob, "spec">): RegisteredDataset {
		const dataset = this.#options.datasets.get(spec.data.set);
		if (dataset !== undefined) return dataset;
		throw new AlthingError(
			"job.no_data",
			`dataset ${spec.data.set} is no longer registered on this node. Add it again and resume the job`,
		);
	}

	/** @throws AlthingError `job.no_data`, and as `ownSchema` */
	#schemaOf(job: ChargedJob): DatasetSchema {
		const { description } = this.#registered(job);
		return ownSchema(job.spec, { description, peer: this.self, submitted: job.submitter === this.self });
	}

	#siteJob(job: ChargedJob): LocalJob {
		const { jobId, spec, plan, submitter } = job;
		// A party that only computes needs no dataset.
		const brings = traitsOf(spec).bringsRecords?.(this.self) ?? true;
		const dataset = brings ? this.#registered({ spec }) : undefined;
		const description = (brings ? this.#schemaOf(job) : spec.data.description) as DatasetSchema;
		const isPadded = brings && isOnCohort(spec, description);
		return {
			jobId,
			spec,
			plan: plan.planned,
			planHash: toHex(plan.hash),
			description,
			paddedTo: isPadded ? paddedSizes(this.#dataset(job)) : undefined,
			submitted: submitter === this.self,
			peer: this.self,
			withholdsLeftOutRow: this.#options.policy?.leftOutPerformance === "withhold",
			splitKey: dataset?.splitKey ?? new Uint8Array(),
			threads: 1,
		};
	}
}

/** Whether a private job's submitter chooses the records that it works on. */
function isOnCohort(spec: ResolvedSpecification, description: DatasetSchema | undefined): boolean {
	return traitsOf(spec).promise !== undefined && description !== undefined && choosesRows(description);
}

function hiddenIfOnCohort<Result>({ spec }: ChargedJob, work: () => Promise<Result>): Promise<Result> {
	return isOnCohort(spec, spec.data.description) ? processorClock.hide(work) : work();
}
