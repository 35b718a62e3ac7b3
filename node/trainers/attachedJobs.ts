/**
 * Runs a job's local steps with an attached trainer. Each job gets its own thread, which sends requests to
 * the trainer's process.
 */
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { LocalJob } from "../../src/jobs/localJob.ts";
import { keepOnlyAccuracy } from "../../src/techniques/training/evaluation/scoreKind.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { isForApp } from "../../src/techniques/training/job/loopChoice.ts";
import { clipsExamples } from "../../src/techniques/training/job/privacyChoice.ts";
import {
	hidesFailures,
	NO_ANSWER,
	TRAINER_LEFT,
} from "../../src/techniques/training/local/attachedTrainer.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import type { TrainingPlan } from "../../src/techniques/training/plan/trainingPlan.ts";
import { CodeFailure } from "../api/jobs/codeFailure.ts";
import type { Logger } from "../logging/logger.ts";
import { admitAppReply } from "./appRecords.ts";
import type { Approvals } from "./approvals.ts";
import type { Attached } from "./attachment.ts";
import type { Attachments, Delay, RoundOfJob } from "./attachments.ts";
import type { Bundles } from "./bundles.ts";
import { type HeldSplit, type HeldUnit, heldSplitOf } from "./heldRecords.ts";
import type { Answering } from "./jobRequests.ts";
import { JobThread } from "./jobThread.ts";
import type { RemoteTrainers } from "./remote/remoteTrainers.ts";
import { findRegisteredRecords, otherKindError, otherUnitError, requireSame } from "./requirements.ts";
import { ScriptErrors } from "./scriptErrors.ts";
import { StatedModels } from "./statedModels.ts";
import { StatedScores } from "./statedScores.ts";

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
	/** The number of records that an app's process was started with. */
	readonly statedRecords?: number;
}

/** A dataset whose records a trainer holds. */
export interface HeldDataset {
	readonly name: string;
	/** The organization's secret 32-byte key. */
	readonly splitKey: Uint8Array;
	readonly split?: string | undefined;
	/** The hash of its records at registration. */
	readonly content?: string | undefined;
	/** The operator's count of an app's training records. */
	readonly statedRecords?: number | undefined;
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
	readonly remote?: Pick<RemoteTrainers, "grants" | "recallModel">;
	/** Called with each answer of a process in a job, before it is checked. It must not throw. */
	readonly onAnswer?: (exchange: Exchange) => void;
}

/** An answer of a trainer's process. It has no noise. */
export interface Exchange {
	readonly name: string;
	readonly jobId: string;
	/** Absent for the answer to the delivery of the trained model. */
	readonly request?: {
		readonly spec: ResolvedJobSpec;
		/** From 0. */
		readonly round: number;
		readonly facts: TrainerMessage["facts"];
		/** The number of records or persons that it named. */
		readonly requested: number;
	};
	readonly answer: Pick<TrainerMessage, "facts">;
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
	readonly models: StatedModels;
	readonly errors: ScriptErrors;
	readonly scores = new StatedScores();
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

	constructor(
		approvals: Approvals,
		attachments: Attachments,
		bundles: Bundles,
		options: AttachedJobsOptions,
	) {
		this.bundles = bundles;
		this.models = new StatedModels(approvals, attachments, bundles, options.remote);
		this.errors = new ScriptErrors(approvals, bundles, () => options.log);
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

	/** @throws AlthingError `trainer.other_dataset` if the trainer has credentials for another dataset */
	requireGranted(name: string, dataset: string): void {
		this.#options.remote?.grants.requireDataset(name, dataset);
	}

	/**
	 * Counts an attached trainer's records and splits them into training and test sets.
	 * @param unit the unit that the dataset's schema requires
	 * @throws AlthingError `trainer.away`, `trainer.not_found`, `trainer.other_unit`
	 */
	async survey(name: string, split: HeldSplit, unit: HeldUnit): Promise<HeldSurvey> {
		// A bundle's model may depend on its records.
		this.models.forget(name);
		const version = this.bundles.latest(name);
		const { records, statedRecords } =
			version === undefined
				? await this.#attachments.require(name, ARRIVAL_MS)
				: (await this.models.bundled(version)).attached;
		const mismatch = otherUnitError(unit, records);
		if (mismatch !== undefined) throw mismatch;
		const { train, heldOut } = await records.dealt(split);
		return {
			trainingRows: train.rows,
			heldOutRows: heldOut.rows,
			content: records.content,
			digests: records.digests,
			...(statedRecords !== undefined && { statedRecords }),
		};
	}

	/** Returns the number of records that the operator has stated for an app: to its running process, or else at registration. */
	countAppRecords(name: string, dataset: Pick<HeldDataset, "statedRecords">): number | undefined {
		return this.#attachments.of(name).attached?.statedRecords ?? dataset.statedRecords;
	}

	/**
	 * Calls `read` with a trainer's process outside any job. For code that came with jobs, that is a process of the last
	 * approved version, which ends afterward.
	 * @throws AlthingError `trainer.not_found`, `trainer.away`, `trainer.cannot_start`
	 */
	async withProcess<T>(
		name: string,
		read: (attached: Attached, attachments: Attachments) => T | Promise<T>,
	): Promise<T> {
		const version = this.bundles.latest(name);
		if (version !== undefined) return this.bundles.inspect(version, read);
		return read(await this.#attachments.require(name), this.#attachments);
	}

	/** Deletes what trainers' code has stated or printed, since it may come from erased records. */
	async eraseOutput(): Promise<void> {
		await this.bundles.eraseLogs();
		this.models.forget();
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
			return attached && (otherKindError(spec, attached) ?? this.#findOtherModel(name, spec, attached));
		}
		const exists = (this.#approvals.get(name) ?? this.bundles.versions.latest(name)) !== undefined;
		const remove = exists ? `\`althing trainer rm ${name}\` and ` : "";
		const message = `trainer ${name} was approved on this node with different code than the job's (${model.code.slice(0, 12)}); review the code that the submitter published, then run ${remove}\`althing trainer add ${name} FOLDER\``;
		return new AlthingError("trainer.not_approved", message, { code: model.code });
	}

	/** Every member reads a refusal, and a shape may depend on records, so only the log names the difference. */
	#findOtherModel(name: string, spec: ResolvedJobSpec, attached: Attached): AlthingError | undefined {
		// A job with noise must not show what a process has made of its records.
		if (spec.privacy.mechanism !== "none") return undefined;
		const quote = (difference: string) => {
			this.#options.log.warn({ trainer: name, job: spec.name }, `a job is refused: ${difference}`);
			return "the tensors or shapes of this node's trainer differ from the job's; see the node's log for details";
		};
		try {
			requireSame(spec, attached, { quote });
			return undefined;
		} catch (error) {
			if (error instanceof AlthingError) return error;
			throw error;
		}
	}

	/**
	 * Starts a round: cancels the requests of earlier rounds, and waits for the process.
	 * @param onAway called if no process is available yet
	 * @throws AlthingError `trainer.away`, `trainer.cannot_start`, `trainer.not_found`; `trainer.keeps_failing`
	 */
	async untilAttached(name: string, job: RoundOfJob & JobWithCode, onAway?: () => void): Promise<void> {
		if ((this.#failures.get(job.jobId) ?? 0) >= MAX_FAILURES) throw keepsFailing(name, job.jobId);
		const attachments = this.#attachmentsOf(job);
		attachments.of(name).beginRound(job.jobId, job.round);
		await attachments.forRound(name, job, (cause) => {
			this.#report(job, cause);
			onAway?.();
		});
	}

	#report({ jobId, spec }: JobWithCode, error: unknown): void {
		if (error instanceof CodeFailure) void this.errors.report(jobId, spec, error.lastWords);
	}

	/** Returns why a job's trainer is not attached, if the node starts it or it runs elsewhere, and the job's readers may know. */
	delayOf({
		jobId,
		spec,
	}: Required<JobWithCode>): Delay & { readonly name?: string; readonly isRemote?: boolean } {
		const { model, privacy } = spec as ResolvedJobSpec;
		if (model?.kind !== "trainer") return {};
		if (this.#options.remote?.grants.get(model.name) !== undefined)
			return { name: model.name, isRemote: this.#attachments.of(model.name).attached === undefined };
		// Once it has worked on such a job, a new start would show that it has failed.
		if (hidesFailures(privacy) && this.#threads.has(jobId)) return {};
		const attachments = model.bundle ? this.bundles.running(jobId) : this.#attachments;
		return { name: model.name, ...attachments?.delayOf(model.name) };
	}

	/** See {@link Attachments.nextAttachment}. */
	nextAttachment(name: string, job: JobWithCode): Promise<void> {
		return this.#attachmentsOf(job).nextAttachment(name);
	}

	/** A job that brings its code has a process of its own. */
	#attachmentsOf({ jobId, spec }: JobWithCode): Attachments {
		const code = spec && traitsOf(spec).code;
		if (code === undefined) return this.#attachments;
		// Any other process may also serve a job with noise, so its errors count only with this job's own requests.
		return this.bundles.sandboxFor(jobId, code, (words) => void this.errors.report(jobId, spec, words));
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
		this.requireGranted(name, dataset.name);
		const split = heldSplitOf(dataset);
		const round = "round" in task.task ? task.task.round : task.task.rounds;
		const attachments = this.#attachmentsOf(siteJob);
		const ask = attachments.of(name).beginRound(jobId, round);
		const { participants } = plan;
		const attached = await attachments.forRound(name, { jobId, round, participants });
		if (attachments === this.#attachments) await this.#approvals.requireSameCode(name);
		requireSame(spec, attached, attachments);
		const records = findRegisteredRecords(attached, dataset.content);
		if (records === undefined)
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
		const checked = this.#checked.getOrInsert(attached, new Set());
		let hasFailed = false;
		const patient = attachments.patient(name, { jobId, round, participants }, attached, ask);
		const questioning: Answering = {
			ask: async (message) => {
				const requested = message.arrays.records?.length ?? 0;
				// Noise that hides a whole organization needs no secret seeds, and its training has used the script's.
				const keepsSeeds = message.facts.private === true && !clipsExamples(spec.privacy);
				const given = await patient(
					keepsSeeds ? { ...message, facts: { ...message.facts, keepsSeeds } } : message,
				).catch((error: unknown) => {
					this.#report(siteJob, error);
					throw error;
				});
				const hasLabel = spec.data.description.label.kind !== "none";
				const answer = hasLabel ? given : { ...given, facts: keepOnlyAccuracy(given.facts) };
				this.#logFailedRecords(name, jobId, requested, answer);
				this.scores.note(jobId, answer.facts);
				this.#options.onAnswer?.({
					name,
					jobId,
					request: { spec, round, facts: message.facts, requested },
					answer,
				});
				const statedRecords = attached.statedRecords ?? dataset.statedRecords;
				return isForApp(spec) ? admitAppReply(answer, statedRecords, siteJob.minimumRecords) : answer;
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
			// Rounds are repeated by their protocol, but nothing else would train a personal model again.
			if (hasCode(error, TRAINER_LEFT) && task.name === "personalize" && transfer.length === 0)
				return await this.perform(name, dataset, siteJob, task);
			throw error;
		}
	}

	/**
	 * Delivers the trained model to the process. A detached process can get it with `althing model export`.
	 * @param isReady false if a personal model is still training; {@link finishOwn} then delivers it
	 * @param outcome further facts for an app, which has no personal model
	 */
	finish(
		name: string,
		jobId: string,
		parameters: () => Promise<Float32Array>,
		isReady = true,
		outcome: object = {},
	): void {
		const sandbox = this.bundles.running(jobId);
		if (sandbox === undefined && this.#approvals.get(name) === undefined) return;
		if (!isReady) {
			this.#models.set(jobId, () => this.finish(name, jobId, parameters));
			return;
		}
		sandbox?.expectEnd();
		(sandbox ?? this.#attachments)
			.of(name)
			.finish(jobId, parameters, outcome)
			.then((answer) => answer && this.#options.onAnswer?.({ name, jobId, answer }))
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
				? "the trainer cannot compute some records, which count as zero or are left out; its output lists them"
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
		// After a crash, the silence is that of the next process, which is still loading.
		const isLoading = attachments.delayOf(name).loadingSince !== undefined;
		if (error.code === "trainer.silent" && !isLoading) attachments.stopProcess(name);
		if (error.code === "trainer.failed") attachments.stopProcess(name, LAST_WORDS_MS);
	}
}

function keepsFailing(name: string, jobId: string): AlthingError {
	const message = `trainer ${name} has failed ${MAX_FAILURES} times in a row; see why with \`althing trainer log ${name}\` or in its own output, then run \`althing job resume ${jobId}\``;
	return new AlthingError("trainer.keeps_failing", message, { trainer: name });
}
