/** This node's local part of a job, for any protocol: loads the records and runs the technique's tasks on worker threads. */

import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { z } from "zod";
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { Circumstances, OpenJob, ProtocolEstimate } from "../../../src/catalog/protocolChoice.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "../../../src/catalog/techniques.ts";
import { gather } from "../../../src/data/dataset.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { JobPlan } from "../../../src/jobs/jobPlan.ts";
import type { LocalJob, LocalOutcome, LocalRecords } from "../../../src/jobs/localJob.ts";
import type { Participation } from "../../../src/jobs/participation.ts";
import type { StreamedPart } from "../../../src/jobs/passes.ts";
import { isNoPasses } from "../../../src/jobs/passes.ts";
import type { BackendName } from "../../../src/learning/trainer.ts";
import { isTallyPasses } from "../../../src/techniques/evaluation/passes.ts";
import type { KeyPass, KeyPassResult } from "../../../src/techniques/psi/lists/keyPasses.ts";
import { isQueryPasses } from "../../../src/techniques/queries/passes.ts";
import { isRoundPasses } from "../../../src/techniques/training/plan/opaque.ts";
import { isHistogramPasses } from "../../../src/techniques/trees/job/opaque.ts";
import type { Budgets } from "../../budget/budgets.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";
import { publicSizes } from "../../data/publicSize.ts";
import { trainerOf } from "../../data/registered.ts";
import type { Logger } from "../../logging/logger.ts";
import type { EvaluatedModels } from "../../models/evaluatedModels.ts";
import type { Collection } from "../../store/index.ts";
import type { WorkerPool } from "../../workers/workerPool.ts";
import { requireCurrentFit } from "../admission/currentFit.ts";
import { KeyQuota, type KeyQuotaOptions } from "../admission/keyQuota.ts";
import { JobUses } from "./jobUse.ts";
import type { KeyTasks } from "./keyTasks.ts";
import type { LocalStates } from "./localStates.ts";
import { type ChargedJob, RoundCharges } from "./roundCharges.ts";
import { answerOf, type WorkerResult, type WorkerTask } from "./trainingTasks.ts";

/** Longer than any plan takes: what does not end by then is no job to take part in. */
const PLAN_TIMEOUT_MS = 60_000;

export interface LocalWorkOptions extends KeyQuotaOptions {
	readonly self: { readonly peer: PeerId };
	readonly pool: WorkerPool<WorkerTask, WorkerResult>;
	readonly datasets: Datasets;
	readonly evaluatedModels: EvaluatedModels;
	readonly budgets: Budgets;
	readonly siteStates: LocalStates;
	/** Of files with what this organization alone has learned, and of those that jobs under way need. */
	readonly resultsDirectory: string;
	readonly log: Pick<Logger, "error">;
	readonly backend: BackendName;
	/** Longest that one task of a job may hold a worker thread. */
	readonly taskTimeoutMs: number;
}

type Task = (job: never, task: never) => Promise<LocalOutcome<unknown>>;

/** What techniques do with a site's records; everything else goes by what is public. */
const WITH_RECORDS = new Set(["contribute", "personalize", "trainOwn", "listCommon"]);

/** Carries out by name what a technique does at a site, each function on a worker thread. */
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
	/** By job: kept as long as it runs, so that jobs on one data set share them. */
	readonly #records = new Map<string, Promise<LocalRecords>>();

	constructor(options: LocalWorkOptions) {
		this.#options = options;
		this.charges = new RoundCharges(options);
		this.keyQuota = new KeyQuota(options);
	}

	get self(): PeerId {
		return this.#options.self.peer;
	}

	get siteStates(): LocalStates {
		return this.#options.siteStates;
	}

	/** Names of the feature columns in this organization's file; undefined where it has no such data set. */
	headerOf(set: string): readonly string[] | undefined {
		return this.#options.datasets.get(set)?.columns;
	}

	/**
	 * Sizes a job's noise on the pool: a proposal is anybody's, and must not hold up the event loop.
	 * @param submitter whose proposals share a turn, so that many of one member delay no other's
	 */
	async plan(spec: ResolvedSpecification, participation: Participation, submitter: PeerId): Promise<JobPlan> {
		const answer = await this.#planned({ kind: "plan", spec, participation }, submitter);
		return techniqueOf(spec).jobPlan(spec, participation, answerOf(answer, "planned").plan);
	}

	/** What a job takes under each protocol that it may have, the quickest one first. */
	async compareProtocols(job: OpenJob, circumstances: Circumstances): Promise<readonly ProtocolEstimate[]> {
		const answer = await this.#planned({ kind: "compareProtocols", job, circumstances }, this.self);
		return answerOf(answer, "protocols").estimates;
	}

	async quickestProtocol(job: OpenJob, circumstances: Circumstances): Promise<string> {
		const answer = await this.#planned({ kind: "quickestProtocol", job, circumstances }, this.self);
		return answerOf(answer, "protocol").name;
	}

	#planned(task: WorkerTask, submitter: PeerId): Promise<WorkerResult> {
		return this.#options.pool.run(task, { group: `plans of ${submitter}`, timeoutMs: PLAN_TIMEOUT_MS });
	}

	/** @typeParam Tasks - what techniques do for one kind of run, as their `workerTasks` have it */
	tasks<Tasks extends Record<keyof Tasks, Task>>(): WorkerTasks<Tasks> {
		return async (job, name, task, transfer) => {
			const held = WITH_RECORDS.has(name) ? this.#held(job) : undefined;
			if (held !== undefined) {
				const { attachedJobs } = this.#options.datasets;
				const asked = { name, task: task as { readonly round: number } };
				const site = this.#siteJob(job);
				return (await attachedJobs.perform(held.trainer, held.dataset, site, asked, transfer)) as never;
			}
			const records = WITH_RECORDS.has(name) ? await this.#recordsOf(job) : undefined;
			const worked = { kind: "site", job: { ...this.#siteJob(job), records }, name, task } as const;
			return answerOf(await this.run(job, worked, transfer), "site").result as never;
		};
	}

	/** Jobs share the threads' time evenly, whatever the size of their tasks. */
	run(
		{ jobId }: Pick<ChargedJob, "jobId">,
		task: WorkerTask,
		transfer: readonly ArrayBuffer[] = [],
	): Promise<WorkerResult> {
		const { pool, taskTimeoutMs: timeoutMs } = this.#options;
		return this.uses.count(jobId, (onMeasured) =>
			pool.run(task, { group: jobId, timeoutMs, transfer, onMeasured }),
		);
	}

	/**
	 * Records in memory; undefined where passes over them are all that the job takes.
	 * @throws AlthingError `job.no_data`, `data.changed` when the file is another than was registered
	 */
	async #recordsOf(job: ChargedJob): Promise<LocalRecords | undefined> {
		const { jobId, spec, plan } = job;
		const { datasets } = this.#options;
		const dataset = this.#dataset(job);
		if (isQueryPasses(plan.passes) || isTallyPasses(plan.passes) || dataset.streamed !== undefined)
			return undefined;
		const { set, description } = spec.data;
		await datasets.requireUnchanged(set);
		const known = this.#records.get(jobId);
		if (known !== undefined) return known;
		const records =
			isRoundPasses(plan.passes) || isHistogramPasses(plan.passes)
				? datasets
						.parts(set, description, { float32Codes: isHistogramPasses(plan.passes) })
						.then((parts) => ({ kind: "parts", ...parts }) as const)
				: this.#whole(job);
		this.#records.set(jobId, records);
		// The next round tries again.
		records.catch(() => this.#records.delete(jobId));
		return records;
	}

	/** All of them, in the order of the other organizations where the job has them in one. */
	async #whole({ jobId, spec }: ChargedJob): Promise<Extract<LocalRecords, { kind: "whole" }>> {
		const { datasets, siteStates } = this.#options;
		const dataset = await datasets.records(spec.data.set, spec.data.description);
		if (traitsOf(spec).alignment === undefined) return { kind: "whole", dataset };
		const order = await siteStates.order(jobId);
		if (order === undefined)
			throw new AlthingError("workers.protocol", "the job's records are not aligned yet");
		return { kind: "whole", dataset: gather(dataset, order.rows, SharedArrayBuffer), digest: order.digest };
	}

	/** What comparing keys takes, on a worker thread: see keyTasks.ts. */
	async onKeys<Name extends keyof KeyTasks>(
		job: Pick<ChargedJob, "jobId">,
		name: Name,
		...given: Parameters<KeyTasks[Name]>
	): Promise<ReturnType<KeyTasks[Name]>> {
		return answerOf(await this.run(job, { kind: "keys", name, given }), "keys").result as never;
	}

	/**
	 * Keys of the job's records, in the order of the file.
	 * @throws AlthingError `job.no_data`, `job.no_key`, `data.changed` when the file is another than was registered
	 */
	async keys({ spec }: Pick<ChargedJob, "spec">): Promise<readonly string[]> {
		const { datasets } = this.#options;
		const { set, description } = spec.data;
		this.#dataset({ spec });
		await datasets.requireUnchanged(set);
		const { keys } = await datasets.records(set, description, { withKeys: true });
		if (keys !== undefined) return keys;
		throw new AlthingError("job.no_key", `dataset ${set} is no longer registered with a key column`);
	}

	/**
	 * What a round needs of a pass over the records, by the job's own thread.
	 * @param onAway told when a trainer holds the records and is away, which is then waited for
	 * @returns undefined where the records are in memory, or a trainer is asked about them step by step
	 * @throws AlthingError `data.cannot_stream`, `job.no_data`, and as {@link requireCurrentFit}
	 */
	async streamed(
		job: ChargedJob,
		round: number,
		state: Uint8Array,
		own?: Uint8Array,
		onAway?: () => void,
	): Promise<StreamedPart | undefined> {
		const { jobId, spec, plan } = job;
		requireCurrentFit(job, this.#dataset(job), this.self);
		const { datasets, backend } = this.#options;
		const { streams } = datasets;
		const { passes } = plan;
		if (isQueryPasses(passes))
			return { kind: "sums", sums: await streams.sums(datasets.source(spec.data.set), passes.query) };
		if (isTallyPasses(passes)) {
			const source = datasets.source(spec.data.set);
			const models = await this.#options.evaluatedModels.released(passes.models, source.description);
			const question = { models, shape: passes.shape, by: passes.by, site: passes.sites.indexOf(this.self) };
			return { kind: "sums", sums: await streams.tally(source, question) };
		}
		if (isRoundPasses(passes)) {
			const held = this.#held({ spec });
			if (held !== undefined) {
				const { participants } = passes.plan;
				await datasets.attachedJobs.untilAttached(held.trainer, { jobId, round, participants }, onAway);
				return undefined;
			}
		}
		const set = datasets.streamed(spec.data.set);
		if (set === undefined) return undefined;
		if (isNoPasses(passes)) throw new AlthingError("data.cannot_stream", passes.because);
		if (isHistogramPasses(passes))
			return {
				kind: "sums",
				sums: await streams.histograms(jobId, { set, spec: passes.spec, round, state }),
			};
		if (!isRoundPasses(passes)) return undefined;
		const task = { set, spec: passes.spec, plan: passes.plan, backend, round, state, own };
		return { kind: "round", round: await streams.round(jobId, task) };
	}

	/**
	 * A pass over the keys of the job's records, which are never in memory.
	 * @throws AlthingError `job.no_data`, `data.*`, `psi.same_keys`
	 */
	overKeys<Kind extends KeyPass["kind"]>(job: ChargedJob, pass: KeyPass<Kind>): Promise<KeyPassResult<Kind>> {
		this.#dataset(job);
		const { datasets } = this.#options;
		return datasets.streams.overKeys(datasets.source(job.spec.data.set), pass);
	}

	/** For files that the job needs here while it is under way: they go when it ends. */
	directoryOf(jobId: string): string {
		return join(this.#options.resultsDirectory, ".under-way", jobId);
	}

	/** For files that later jobs go on with. */
	get lastingDirectory(): string {
		return join(this.#options.resultsDirectory, ".published");
	}

	/** Sealed on the disk. */
	collection<T>(name: string, schema: z.ZodType<T>): Collection<T> {
		return this.#options.store.collection(name, schema as never) as Collection<T>;
	}

	/** When the job's data set was registered: it is another one afterwards. @throws AlthingError `job.no_data` */
	registeredAt(job: Pick<ChargedJob, "spec">): string {
		return this.#dataset(job).addedAt;
	}

	/** The public size of the job's dataset, in records. @throws AlthingError `job.no_data` */
	publicRecords(job: Pick<ChargedJob, "spec">): number {
		const { trainingRows, heldOutRows } = publicSizes(this.#dataset(job));
		return trainingRows + heldOutRows;
	}

	/** The job has ended here: gives back what it holds in memory, here and in every worker. */
	forget(jobId: string): void {
		this.charges.forget(jobId);
		this.#records.delete(jobId);
		this.uses.forget(jobId);
		this.#options.pool.tell({ kind: "forget", jobId });
		void this.#options.datasets.streams.forget(jobId);
		void this.#options.datasets.attachedJobs.forget(jobId);
		void this.#deleteFilesOf(jobId);
	}

	/** A node that was killed at the end of a job has its files left. */
	async deleteFilesOfEnded(hasEnded: (jobId: string) => boolean): Promise<void> {
		const left = await readdir(this.directoryOf("")).catch(() => []);
		await Promise.all(left.filter(hasEnded).map((jobId) => this.#deleteFilesOf(jobId)));
	}

	/** Rejects never: it is not waited for where a job ends. */
	async #deleteFilesOf(jobId: string): Promise<void> {
		try {
			// A pass over the keys may still be writing there, and find its folder gone.
			await rm(this.directoryOf(jobId), { recursive: true, force: true, maxRetries: 5 });
		} catch (error) {
			this.#options.log.error({ job: jobId, err: error }, "could not delete the files of an ended job");
		}
	}

	/** The job's data set where a trainer holds its records. @throws AlthingError `job.no_data` */
	#held(job: Pick<ChargedJob, "spec">) {
		const dataset = this.#dataset(job);
		const trainer = trainerOf(dataset);
		return trainer === undefined ? undefined : { dataset, trainer };
	}

	/** @throws AlthingError `job.no_data` */
	#dataset({ spec }: Pick<ChargedJob, "spec">): RegisteredDataset {
		const dataset = this.#options.datasets.get(spec.data.set);
		if (dataset !== undefined) return dataset;
		throw new AlthingError(
			"job.no_data",
			`dataset ${spec.data.set} is no longer registered on this node. Add it again and resume the job`,
		);
	}

	#siteJob({ jobId, spec, plan, submitter }: ChargedJob): LocalJob {
		// Who only computes has no data set of that name, or none that is asked for.
		const brings = traitsOf(spec).bringsRecords?.(this.self) ?? true;
		const dataset = brings ? this.#dataset({ spec }) : undefined;
		return {
			jobId,
			spec,
			plan: plan.planned,
			planHash: toHex(plan.hash),
			description: (spec.data.description ?? dataset?.description) as DatasetSchema,
			submitted: submitter === this.self,
			splitKey: dataset?.splitKey ?? new Uint8Array(),
			backend: this.#options.backend,
			threads: 1,
		};
	}
}
