/**
 * Runs a job's local steps with an attached trainer. Each job gets its own thread, which sends requests to
 * the trainer's process.
 */
import { AlthingError } from "../../crypto/error.ts";
import type { OpenJob } from "../../src/catalog/protocolChoice.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { LocalJob } from "../../src/jobs/localJob.ts";
import type { JobCode } from "../../src/jobs/traits.ts";
import { buffersNeed } from "../../src/techniques/training/job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { type ModelChoice, namedTrainerSchema } from "../../src/techniques/training/job/modelChoice.ts";
import { clipsExamples } from "../../src/techniques/training/job/privacyChoice.ts";
import { withFineTuning } from "../../src/techniques/training/job/untunedJob.ts";
import { hidesFailures, NO_ANSWER } from "../../src/techniques/training/local/attachedTrainer.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import type { TrainingPlan } from "../../src/techniques/training/plan/trainingPlan.ts";
import type { Logger } from "../logging/logger.ts";
import { FlowerRecords } from "./appRecords.ts";
import type { Approvals } from "./approvals.ts";
import { withStrategy } from "./apps.ts";
import type { Attached } from "./attachment.ts";
import { type Attachments, type RoundOfJob, type Starts, startingParameters } from "./attachments.ts";
import type { Bundles } from "./bundles.ts";
import { type HeldSplit, type HeldUnit, heldSplitOf } from "./heldRecords.ts";
import type { Answering } from "./jobRequests.ts";
import { JobThread } from "./jobThread.ts";
import { otherKindError, otherUnitError, requireSame } from "./requirements.ts";

/** The number of consecutive failures after which an operator must intervene. */
const MAX_FAILURES = 3;
/** How long a failed process gets to print its error. */
const LAST_WORDS_MS = 10_000;
/** How long a dataset's registration waits for a process that was just started by hand. */
const ARRIVAL_MS = 30_000;

/** The counts and fingerprints of a trainer's records. */
export interface HeldSurvey {
	readonly trainingRows: number;
	readonly heldOutRows: number;
	/** A hash of the records and their order. */
	readonly content: string;
	/** SHA-256 of each record, 8 words each. */
	readonly digests: Uint32Array;
}

/** A dataset whose records a trainer holds. */
export interface HeldDataset {
	readonly name: string;
	/** The organization's secret 32-byte key. */
	readonly splitKey: Uint8Array;
	readonly split?: string | undefined;
	/** The hash of its records at registration. */
	readonly content?: string | undefined;
}

type TrainerModel = Extract<ModelChoice, { kind: "trainer" }>;

/** What a bundle's process stated when it attached. */
interface Submitted extends Starts {
	readonly attached: Attached;
	readonly model: TrainerModel;
	readonly parameters: Float32Array;
}

interface JobWithCode {
	readonly jobId: string;
	/** Needed if the job may bring its code. */
	readonly spec?: ResolvedSpecification;
}

export interface AttachedJobsOptions {
	readonly log: Pick<Logger, "warn">;
	/** The memory limit of a job's thread. */
	readonly maximumMemoryMiB: number;
}

/** Returns the reason why a job cannot use attached trainers, if there is one. */
export function refusalOfTrainer({
	spec: { robustness },
	plan,
}: {
	readonly spec: Pick<ResolvedJobSpec, "robustness">;
	readonly plan: Pick<TrainingPlan, "model">;
}): string | undefined {
	if (plan.model.tensors === undefined)
		return "its records are held by a trainer, so set model.kind to trainer";
	if (robustness?.mode === "clear" && robustness.rule === "trust_score")
		return "trust scores are computed from records in the job file, which a trainer cannot use; choose another rule";
	return undefined;
}

export class AttachedJobs {
	readonly bundles: Bundles;
	readonly #approvals: Approvals;
	readonly #attachments: Attachments;
	readonly #options: AttachedJobsOptions;
	readonly #threads = new Map<string, JobThread>();
	/** A thread started in advance, so that the next job's first round is not late. */
	#spare: JobThread | undefined;
	/** By job: delivers the personal model to the process once it is ready. */
	readonly #models = new Map<string, () => void>();
	/** The jobs for which each attachment passed the clipping test. Another job may clip differently. */
	readonly #checked = new WeakMap<Attached, Set<string>>();
	/** By job: the number of consecutive tasks in which the process failed. */
	readonly #failures = new Map<string, number>();
	/** Jobs whose failing records have already been logged. */
	readonly #withFailedRecords = new Set<string>();
	/** By job, for Flower apps. */
	readonly #flowerRecords = new Map<string, FlowerRecords>();

	/** By trainer: the model of the bundle that was last submitted here, whose process has ended since. */
	readonly #submitted = new Map<string, Submitted>();
	/** By trainer, and then by version: the hash of the records that it last read. */
	readonly #contents = new Map<string, Map<string, string>>();

	constructor(
		approvals: Approvals,
		attachments: Attachments,
		bundles: Bundles,
		options: AttachedJobsOptions,
	) {
		this.bundles = bundles;
		this.#approvals = approvals;
		this.#attachments = attachments;
		this.#options = options;
	}

	/** Starts a spare thread when a process attaches. */
	prepare(): void {
		if (this.#spare !== undefined) return;
		const spare = new JobThread(this.#options.maximumMemoryMiB);
		this.#spare = spare;
		// If this fails, the first task starts the thread again.
		spare.start().catch(() => {});
	}

	/**
	 * Counts an attached trainer's records and splits them into training and test sets.
	 * @param unit the unit that the dataset's schema requires
	 * @throws AlthingError `trainer.away`, `trainer.not_found`, `trainer.other_unit`
	 */
	async survey(name: string, split: HeldSplit, unit: HeldUnit): Promise<HeldSurvey> {
		// A bundle's model may depend on its records.
		this.#submitted.delete(name);
		this.#contents.delete(name);
		const { records } = await this.withProcess(name, (attached) => attached, ARRIVAL_MS);
		const mismatch = otherUnitError(unit, records);
		if (mismatch !== undefined) throw mismatch;
		const { train, heldOut } = await records.dealt(split);
		return {
			trainingRows: train.rows,
			heldOutRows: heldOut.rows,
			content: records.content,
			digests: records.digests,
		};
	}

	/** Returns the job file's `model` section for the attached process, or undefined if none is attached. */
	modelOf(
		name: string,
		code = this.#approvals.require(name).code,
		attachments = this.#attachments,
	): TrainerModel | undefined {
		const brought = attachments.brought(name);
		if (brought === undefined) return undefined;
		const { layout, buffers, base, flower } = brought.attached;
		const copied = (tensors: Attached["layout"]) =>
			tensors.map(([tensor, shape]): [string, number[]] => [tensor, [...shape]]);
		return {
			kind: "trainer",
			name,
			code,
			base,
			start: brought.start,
			layout: copied(layout),
			...(buffers && { buffers: copied(buffers) }),
			...(flower && { flower: flower.configs }),
		};
	}

	/**
	 * Calls `read` with a trainer's process outside any job. For code that came with jobs, that is a process of the last
	 * approved version, which ends afterward.
	 * @param waitMs see {@link Attachments.require}
	 * @throws AlthingError `trainer.not_found`, `trainer.away`, `trainer.cannot_start`
	 */
	async withProcess<T>(
		name: string,
		read: (attached: Attached, attachments: Attachments) => T | Promise<T>,
		waitMs?: number,
	): Promise<T> {
		const version = this.bundles.latest(name);
		if (version !== undefined) return this.bundles.inspect(version, read);
		return read(await this.#attachments.require(name, waitMs), this.#attachments);
	}

	/**
	 * Runs an approved version once, for the `model` section of the jobs that bring it.
	 * @throws AlthingError `trainer.not_approved`, `trainer.away`, `trainer.cannot_start`
	 */
	async #bundled(version: JobCode): Promise<Submitted> {
		const { name, code } = version;
		const known = this.#submitted.get(name);
		if (known?.model.code === code) return known;

		return this.bundles.inspect(version, (attached, sandbox) => {
			const model = { ...this.modelOf(name, code, sandbox)!, bundle: true as const };
			const submitted = {
				...sandbox.brought(name)!,
				attached,
				model,
				parameters: sandbox.parametersOf(name, attached),
			};
			this.#submitted.set(name, submitted);
			this.#noteRecords(version, attached);
			return submitted;
		});
	}

	/** Deletes what trainers' code has stated or printed, since it may come from erased records. */
	async eraseOutput(): Promise<void> {
		await this.bundles.eraseLogs();
		this.#submitted.clear();
		this.#contents.clear();
	}

	/** Looks up a trainer's initial parameters by hash, so that a job can start from them. */
	startWith(hash: string): Float32Array | undefined {
		const submitted = [...this.#submitted.values()].map((one) => startingParameters(one, hash));
		return submitted.find((parameters) => parameters !== undefined) ?? this.#attachments.startWith(hash);
	}

	/**
	 * Runs a job's approved code once, so that a mismatch shows before the job is accepted.
	 * @param content the hash of the dataset's records at registration
	 * @throws AlthingError `data.changed`, or as {@link withProcess} and {@link requireSame}
	 */
	async requireFit(
		version: JobCode,
		spec: ResolvedSpecification,
		content: string | undefined,
	): Promise<void> {
		const attached = await this.bundles.inspect(version, (found, sandbox) => {
			requireSame(spec as ResolvedJobSpec, found, sandbox);
			return found;
		});
		this.#noteRecords(version, attached);
		const error = this.otherRecords(version, spec.data.set, content);
		if (error !== undefined) throw error;
	}

	/**
	 * Returns `data.changed` if a version has run here, and has read other records than a dataset has. Runs nothing.
	 * @param content the hash of the dataset's records at registration
	 */
	otherRecords({ name, code }: JobCode, set: string, content: string | undefined): AlthingError | undefined {
		const read = this.#contents.get(name)?.get(code);
		if (read === undefined || read === content) return undefined;
		return new AlthingError(
			"data.changed",
			`version ${code.slice(0, 12)} of trainer ${name} reads other records or features than dataset ${set} has. The operator runs \`althing data rm ${set}\` and \`althing data add ${set} trainer://${name} --schema FILE\`, which keeps the budget. Then try again`,
		);
	}

	#noteRecords({ name, code }: JobCode, { records }: Attached): void {
		this.#contents.set(name, (this.#contents.get(name) ?? new Map()).set(code, records.content));
	}

	/**
	 * Completes a job that only names a trainer, using the model of the attached process.
	 * @param brought the approved version that the job brings; by default the last one, if the trainer has any
	 * @throws AlthingError `trainer.not_found`, `trainer.away`, `trainer.cannot_start`
	 */
	async named(job: OpenJob, brought?: JobCode): Promise<OpenJob> {
		const trainer = namedTrainerSchema.safeParse(job.model);
		if (!trainer.success) return job;
		const { name } = trainer.data;
		const version = brought ?? this.bundles.latest(name);
		const stated = version === undefined ? await this.#attachedModel(name) : await this.#bundled(version);

		// Admission refuses such a job if the model cannot do without its buffers.
		const { buffers: _, ...trainable } = { ...stated.model, start: stated.startWithoutBuffers };
		const named = { ...job, model: buffersNeed(job) === undefined ? stated.model : trainable };
		const { flower, learningRateFactors } = stated.attached;
		return flower === undefined ? withFineTuning(named, learningRateFactors) : withStrategy(named, flower);
	}

	async #attachedModel(name: string): Promise<Omit<Submitted, "parameters">> {
		await this.#attachments.require(name);
		const [brought, model] = [this.#attachments.brought(name), this.modelOf(name)];
		// The process may have left meanwhile.
		return brought && model ? { ...brought, model } : await this.#attachedModel(name);
	}

	/** Returns the reason why this node cannot train the job, if there is one. */
	refusal(
		name: string,
		{ spec, plan }: { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan },
	): AlthingError | undefined {
		const why = refusalOfTrainer({ spec, plan });
		if (why !== undefined)
			return new AlthingError(
				"data.cannot_stream",
				`dataset ${spec.data.set} uses a trainer on this node: ${why}`,
			);
		const { model } = spec;
		if (model.kind !== "trainer" || model.name !== name)
			return new AlthingError(
				"trainer.other_trainer",
				`dataset ${spec.data.set} is held by trainer ${name} on this node, but the job requires a different trainer`,
			);
		// Admission asks a person about code that comes with the job.
		if (model.bundle) return undefined;
		if (this.#approvals.get(name)?.code === model.code) {
			const attached = this.#attachments.of(name).attached;
			return attached && otherKindError(spec, attached);
		}
		const message = `trainer ${name} was approved on this node with different code than the job's (${model.code.slice(0, 12)}); review the code that the submitter published, then run \`althing trainer add\``;
		return new AlthingError("trainer.not_approved", message, { code: model.code });
	}

	/**
	 * Starts a round: cancels the requests of earlier rounds, and waits for the process.
	 * @param onAway called if no process is available yet
	 * @throws AlthingError `trainer.away`, `trainer.cannot_start`, `trainer.not_found`; `trainer.keeps_failing`
	 */
	async untilAttached(name: string, job: RoundOfJob & JobWithCode, onAway?: () => void): Promise<void> {
		if ((this.#failures.get(job.jobId) ?? 0) >= MAX_FAILURES) throw keepsFailing(name);
		const attachments = this.#attachmentsOf(job);
		attachments.of(name).beginRound(job.jobId, job.round);
		await attachments.forRound(name, job, onAway);
	}

	/** See {@link Attachments.nextAttachment}. */
	nextAttachment(name: string, job: JobWithCode): Promise<void> {
		return this.#attachmentsOf(job).nextAttachment(name);
	}

	/** A job that brings its code has a process of its own. */
	#attachmentsOf({ jobId, spec }: JobWithCode): Attachments {
		const code = spec && traitsOf(spec).code;
		return code === undefined ? this.#attachments : this.bundles.sandboxFor(jobId, code);
	}

	/**
	 * Runs one local training task with the trainer.
	 * @param task the technique's task name and its input
	 * @param transfer the task's buffers, which are moved
	 * @throws AlthingError `trainer.away`, `trainer.changed`, `trainer.other_layout`, `trainer.other_base`,
	 *   `trainer.other_unit`, `trainer.no_layers` or `data.changed` before the process is given records; `trainer.late`,
	 *   `trainer.not_clipped`, `trainer.no_answer`, `policy.few_records`
	 */
	async perform(
		name: string,
		dataset: HeldDataset,
		siteJob: LocalJob & { readonly minimumRecords?: number | undefined },
		task: { readonly name: string; readonly task: { readonly round: number } | { readonly rounds: number } },
		transfer: readonly ArrayBuffer[] = [],
	): Promise<unknown> {
		const job = siteJob as LocalJob<ResolvedJobSpec, TrainingPlan>;
		const { jobId, spec, plan } = job;
		const split = heldSplitOf(dataset);
		const round = "round" in task.task ? task.task.round : task.task.rounds;
		const attachments = this.#attachmentsOf(siteJob);
		const ask = attachments.of(name).beginRound(jobId, round);
		const { participants } = plan;
		const attached = await attachments.forRound(name, { jobId, round, participants });
		if (attachments === this.#attachments) await this.#approvals.requireSameCode(name);
		requireSame(spec, attached, attachments);
		const { records } = attached;
		if (records.content !== dataset.content)
			throw new AlthingError(
				"data.changed",
				`the records of trainer ${name} have changed since dataset ${dataset.name} was registered; remove the dataset and add it again`,
			);
		attachments.release(attached);
		const { correlation } = plan;
		// Taken before the split, which may be slow: a job that is forgotten meanwhile must not get a new thread.
		const thread = this.#threadOf(jobId);
		const parts = await records.dealt(split);
		const slots = correlation && (await records.slots(split, correlation.minimumSeparation));
		const checked = this.#checked.get(attached) ?? new Set();
		this.#checked.set(attached, checked);
		const counted = attached.flower && this.#flowerRecordsOf(name, jobId, siteJob.minimumRecords);
		let hasFailed = false;
		const patient = attachments.patient(name, { jobId, round, participants }, attached, ask);
		const questioning: Answering = {
			ask: async (message) => {
				const requested = message.arrays.records?.length ?? 0;
				// Noise that hides a whole organization needs no secret seeds, and its training has used the script's.
				const keepsSeeds = message.facts.private === true && !clipsExamples(spec.privacy);
				const answer = await patient(
					keepsSeeds ? { ...message, facts: { ...message.facts, keepsSeeds } } : message,
				);
				this.#logFailedRecords(name, jobId, requested, answer);
				return counted?.admit(message.facts.kind, answer) ?? answer;
			},
			isChecked: checked.has(jobId),
			onChecked: () => void checked.add(jobId),
			onFailure: (error) => {
				hasFailed = true;
				this.#onFailure(name, jobId, error, !hidesFailures(spec.privacy));
			},
		};
		const here = { ...job, records: { kind: "parts", ...parts, slots } } as const;
		const count = (isFailure: boolean) =>
			this.#failures.set(jobId, isFailure ? (this.#failures.get(jobId) ?? 0) + 1 : 0);
		try {
			const result = await thread.run(questioning, { job: here, ...task }, transfer);
			count(hasFailed);
			return result;
		} catch (error) {
			if (error instanceof AlthingError && error.code === NO_ANSWER) count(true);
			throw error;
		}
	}

	/**
	 * Delivers the trained model to the process. A detached process can get it with `althing model export`.
	 * @param isReady false if a personal model is still training; {@link finishOwn} then delivers it
	 */
	finish(name: string, jobId: string, parameters: () => Promise<Float32Array>, isReady = true): void {
		const sandbox = this.bundles.running(jobId);
		if (sandbox === undefined && this.#approvals.get(name) === undefined) return;
		if (!isReady) {
			this.#models.set(jobId, () => this.finish(name, jobId, parameters));
			return;
		}
		sandbox?.expectEnd();
		(sandbox ?? this.#attachments)
			.of(name)
			.finish(jobId, parameters)
			.catch((error: unknown) =>
				this.#options.log.warn(
					{ err: error, trainer: name, jobId },
					"the trained model was not delivered to the trainer",
				),
			);
	}

	/** Delivers a job's personal model once it is ready. */
	finishOwn(jobId: string): void {
		this.#models.get(jobId)?.();
		this.#models.delete(jobId);
	}

	/** Stops a job's thread and drops its state, when the job ends or pauses. */
	async forget(jobId: string): Promise<void> {
		const thread = this.#threads.get(jobId);
		this.#threads.delete(jobId);
		this.#failures.delete(jobId);
		this.#flowerRecords.delete(jobId);
		this.#withFailedRecords.delete(jobId);
		await Promise.all([thread?.stop(), this.bundles.forget(jobId)]);
	}

	async stop(): Promise<void> {
		this.#models.clear();
		await Promise.all([this.#spare?.stop(), ...[...this.#threads.keys()].map((jobId) => this.forget(jobId))]);
	}

	#threadOf(jobId: string): JobThread {
		const known = this.#threads.get(jobId);
		if (known !== undefined) return known;
		const thread = this.#spare ?? new JobThread(this.#options.maximumMemoryMiB);
		this.#spare = undefined;
		this.#threads.set(jobId, thread);
		return thread;
	}

	#flowerRecordsOf(name: string, jobId: string, minimumRecords = 0): FlowerRecords {
		const warn = () =>
			this.#options.log.warn(
				{ trainer: name, jobId },
				"an evaluation is left out, because the app has not yet reported the charter's minimum number of records",
			);
		const records = this.#flowerRecords.get(jobId) ?? new FlowerRecords(minimumRecords, warn);
		this.#flowerRecords.set(jobId, records);
		return records;
	}

	/**
	 * Reports failing records in the log only. An alert or a job failure would reveal that such a record
	 * exists.
	 */
	#logFailedRecords(name: string, jobId: string, requested: number, { facts }: TrainerMessage): void {
		const { failed } = facts;
		if (typeof failed !== "number" || failed <= 0) return;
		if (failed < requested && this.#withFailedRecords.has(jobId)) return;
		this.#withFailedRecords.add(jobId);
		this.#options.log.warn(
			{ trainer: name, jobId },
			failed < requested
				? "the trainer cannot compute some records, which count as zero; its output lists them"
				: "the trainer failed on every record of a request, and the job spends budget without learning from them: see its output, and pause the job if this repeats",
		);
	}

	#onFailure(name: string, jobId: string, error: AlthingError, sitsOut: boolean): void {
		this.#options.log.warn(
			{ err: error, trainer: name, jobId },
			sitsOut
				? "the trainer failed, so this organization skips the round unless the round needs it"
				: "the trainer's answer is replaced by zeros, and the privacy budget is still charged",
		);
		// A hung or exiting process would look alive, so stop it. The next round restarts it.
		const attachments = this.bundles.running(jobId) ?? this.#attachments;
		if (error.code === "trainer.silent") attachments.stopProcess(name);
		if (error.code === "trainer.failed") attachments.stopProcess(name, LAST_WORDS_MS);
	}
}

function keepsFailing(name: string): AlthingError {
	const message = `trainer ${name} has failed ${MAX_FAILURES} times in a row; see why with \`althing trainer log ${name}\` or in its own output, then run \`althing job resume\``;
	return new AlthingError("trainer.keeps_failing", message, { trainer: name });
}
