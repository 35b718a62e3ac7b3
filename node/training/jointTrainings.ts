/**
 * Keeps the trainings that wait for other members, and resumes each (pipeline.ts) whenever one of its jobs has moved on, also
 * after a restart.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { Proposal } from "../../src/techniques/queries/proposal.ts";
import type { CallContext, NodeEvent } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type { FileFit } from "../api/jobs/fileFit.ts";
import type { JobSummary } from "../api/jobs/jobs.ts";
import type {
	JointProgress,
	JointTrainingService,
	NamedFileResult,
	NameFileRequest,
	OwnFindings,
	Proposed,
	ValidatedFile,
} from "../api/jobs/jointTraining.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { isStoreFailure } from "../store/index.ts";
import { createWorkerPool } from "../workers/workerPool.ts";
import { abandon, type NamedPublication, publish } from "./agree/proposing.ts";
import { describeFileRemedy } from "./member/closedJob.ts";
import type { JointParts } from "./runs/parts.ts";
import { isUnderWay, type JointRun } from "./runs/runs.ts";
import type { RunTask, Task } from "./runs/tasks.ts";

interface Options extends Omit<JointParts, "run"> {
	readonly events: { follow(signal: AbortSignal): AsyncIterable<NodeEvent> };
	readonly maximumMemoryMiB: number;
	readonly report: (error: unknown) => void;
}

const CHECK_MS = 2000;
/** A step that has failed may have read the whole file, so it is retried less often. */
const RETRY_MS = 60_000;
/** How long a view waits for the findings of a measurement that has just ended. */
const PATIENCE_MS = 5000;
const READING_TIMEOUT_MS = 86_400_000;

export class JointTrainings implements JointTrainingService {
	readonly parts: JointParts;
	readonly #report: Options["report"];
	readonly #stopping = new AbortController();
	readonly #thread;
	readonly #timer: NodeJS.Timeout;
	/** No step of a run overlaps another, or the naming of a file. */
	readonly inTurn = oneAtATime();
	/** The queued pass over all runs, until it starts. */
	#nextAdvance: Promise<void> | undefined;
	/** The time at which a step last failed, by dataset. */
	readonly #failedMs = new Map<string, number>();

	constructor({ events, maximumMemoryMiB, report, ...parts }: Options) {
		const script = new URL("./runs/jointWorker.ts", import.meta.url);
		this.#thread = createWorkerPool<Task, unknown>({
			script,
			threads: 1,
			maximumMemoryMiB,
			mayEndIdle: () => true,
		});
		const run = ((name, input) =>
			this.#thread.run({ name, input }, { timeoutMs: READING_TIMEOUT_MS })) as RunTask;
		this.parts = { ...parts, run };
		this.#report = report;

		parts.datasets.onRemoved((name) => parts.runs.forget(name));
		this.#timer = setInterval(() => this.#advanceAll(), CHECK_MS).unref();
		this.#follow(events).catch(report);
	}

	async stop(): Promise<void> {
		this.#stopping.abort();
		clearInterval(this.#timer);
		await this.#thread.stop();
		// A pass over a large file ends only when the datasets stop.
		await Promise.race([this.inTurn(async () => {}), sleep(PATIENCE_MS, undefined, { ref: false })]);
	}

	/** Proposes a training to the members. @throws AlthingError as {@link publish}, and the refusals of a training without noise */
	async publish(publication: NamedPublication, context: CallContext): Promise<Proposed> {
		const { parts } = this;
		const made = await this.inTurn(async () => {
			const published = await publish(parts, publication, context);
			const run = parts.runs.get(published.dataset)!;
			// Without a measurement to wait for, the caller can be told at once if the training is refused.
			if (run.isExact)
				await resume(parts, run, context).catch(async (error: unknown) => {
					if (parts.runs.get(run.dataset)?.training === undefined) await abandon(parts, run.dataset, context);
					throw error;
				});
			return published;
		});
		return { ...(await this.describe(made.dataset)), ...made };
	}

	/** Returns the progress of the run on a dataset. */
	describe(dataset: string): Promise<JointProgress> {
		return this.#buildProgress(this.parts.runs.get(dataset)!);
	}

	async nameFile(request: NameFileRequest, context: CallContext): Promise<NamedFileResult> {
		const { nameFile } = await import("./agree/naming.ts");
		return this.inTurn(() => nameFile(this.parts, request, context));
	}

	async matchValidated(file: ValidatedFile, expected: Proposal): Promise<FileFit> {
		const { matchValidatedFile } = await import("./agree/validatedFile.ts");
		const { mismatches, mapping } = await matchValidatedFile(this.parts, file, expected);
		return { mismatches, mapping: mapping as JsonObject };
	}

	async submitWithFile(
		file: ValidatedFile,
		expected: Proposal,
		submit: () => Promise<JobSummary>,
		context: CallContext,
	) {
		const { submitWithFile } = await import("./measure/validationRun.ts");
		return this.inTurn(() => submitWithFile(this.parts, file, expected, submit, context));
	}

	async progress({ job }: { job: string }): Promise<JointProgress> {
		const { dataset = "" } = await this.parts.jobs.status({ job });
		const run = await this.#findCurrentRun(dataset);
		if (run !== undefined) return this.#buildProgress(run);
		throw new AlthingError("job.not_found", `This organization has no file for job ${job}.`, { job });
	}

	async findings(dataset: string | undefined, { caller }: CallContext): Promise<OwnFindings> {
		if (dataset === undefined || (caller.role !== "admin" && caller.role !== "privacy_officer")) return {};
		const run = await this.#findCurrentRun(dataset);
		if (run === undefined) return {};

		const { warnings, problem } = await this.#buildProgress(run);
		const fileWarnings = [...(problem === undefined ? [] : [problem]), ...warnings];
		const { bucketLabels = [] } = run;
		return {
			...(fileWarnings.length > 0 && { fileWarnings }),
			...(bucketLabels.length > 0 && { bucketLabels }),
		};
	}

	async #buildProgress(run: JointRun): Promise<JointProgress> {
		const {
			name,
			dataset,
			measurement,
			measurementEpsilon,
			isMeasured = false,
			training,
			plan,
			problem,
		} = run;
		const warnings = [...(run.fitWarnings ?? []), ...(run.warnings ?? [])];
		if (warnings.length > 0) {
			// A job that was forgotten or set aside has no status, and must not keep the warnings from being shown.
			const found = await Promise.allSettled(
				this.parts.jobs.using(dataset).map((job) => this.parts.jobs.status({ job })),
			);
			const jobs = found.flatMap((one) => (one.status === "fulfilled" ? one.value : []));
			warnings.push(
				describeFileRemedy(jobs, training ?? measurement ?? "", (run.isExact ?? run.isValidation) === true),
			);
		}
		return { name, dataset, measurement, measurementEpsilon, isMeasured, training, plan, problem, warnings };
	}

	async #findCurrentRun(dataset: string): Promise<JointRun | undefined> {
		const { runs } = this.parts;
		if (runs.get(dataset)?.isMeasured === undefined && runs.get(dataset) !== undefined)
			await Promise.race([this.#advanceAll(), sleep(PATIENCE_MS, undefined, { ref: false })]);
		return runs.get(dataset);
	}

	async #follow(events: Options["events"]): Promise<void> {
		for await (const { type } of events.follow(this.#stopping.signal))
			if (type === "job.state") void this.#advanceAll();
	}

	/** Advances every run that is under way. Never rejects. */
	#advanceAll(): Promise<void> {
		const { runs } = this.parts;
		if (!runs.all().some(isUnderWay)) return Promise.resolve();

		this.#nextAdvance ??= this.inTurn(async () => {
			this.#nextAdvance = undefined;
			for (const run of runs.all().filter(isUnderWay)) await this.#advance(run);
		}).catch(this.#report);
		return this.#nextAdvance;
	}

	async #advance(run: JointRun): Promise<void> {
		const { runs, jobs, log } = this.parts;
		const { signal } = this.#stopping;
		const { dataset, caller } = run;
		if (signal.aborted || performance.now() < (this.#failedMs.get(dataset) ?? -RETRY_MS) + RETRY_MS) return;

		try {
			await resume(this.parts, run, { caller, signal });
		} catch (error) {
			if (isStoreFailure(error)) throw error;
			// The node is stopping, or has not opened its federation's jobs yet.
			if (signal.aborted || hasCode(error, "federation.not_member") || hasCode(error, "rpc.stopping")) return;

			log.warn({ dataset, err: error }, "a joint training cannot continue here");
			if (!hasCode(error, "train.failed")) this.#failedMs.set(dataset, performance.now());
			const problem =
				error instanceof AlthingError
					? error.message
					: "The run has stopped. The node's log has the details.";
			if (problem !== run.problem) await runs.update(dataset, { problem });
		}
		const now = runs.get(dataset);
		// A training that came early can now be judged.
		if (now?.isMeasured !== run.isMeasured || now?.problem !== run.problem || now === undefined)
			void jobs.reconsider();
	}
}

/** Loads the steps when they are first needed, because a daemon starts without the file readers. */
async function resume(parts: JointParts, run: JointRun, context: CallContext): Promise<void> {
	if (run.isValidation)
		return (await import("./measure/validationRun.ts")).removeIfEnded(parts, run, context);
	const { resumeTraining } = await import("./pipeline.ts");
	await resumeTraining(parts, run, context);
}
