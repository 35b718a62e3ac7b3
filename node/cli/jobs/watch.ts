/**
 * `althing job watch`: follows a job over the event stream until it ends.
 *
 * The job's record is authoritative and is read after every connection. Events only report changes sooner. A
 * lost connection, a restart of the node or a gap in the events therefore cannot make it miss a round or the
 * end, or print one twice.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import { describeProgress, type ShownProgress } from "#src/jobs/progress.ts";
import { lacksInterval, metricsText, NO_INTERVAL } from "#src/techniques/training/evaluation/metricText.ts";
import { Smoother } from "#src/techniques/training/evaluation/smoothing.ts";
import type { NodeEvent } from "../../api/call.ts";
import {
	GAP_EVENT,
	JOB_EVALUATED_EVENT,
	JOB_STAGE_EVENT,
	JOB_TRAINER_ERROR_EVENT,
	jobRoundEvent,
	jobStateEvent,
} from "../../api/eventTypes.ts";
import type { JobDetail, JobState, RoundView } from "../../api/jobs/jobs.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { formatCommand } from "../common/commandLine.ts";
import { type ExitCode, exitCodes } from "../common/exitCodes.ts";
import type { Output } from "../common/output.ts";
import type { Session } from "../common/session.ts";
import { bytesText, figure, peoplesRound, printable, shortId, shortPeer } from "../common/text.ts";
import { withPassProgress } from "../data/passProgress.ts";
import { revealsExactly, spentText } from "./disclosureText.ts";
import { finalEvaluationText } from "./roundsText.ts";

const exitCodeOfEnd: Partial<Record<JobState, ExitCode>> = {
	completed: exitCodes.ok,
	failed: exitCodes.failed,
	aborted: exitCodes.failed,
	rejected: exitCodes.refused,
	expired: exitCodes.failed,
	missed: exitCodes.failed,
};
/** These repeat for as long as a job waits, and would push its reason off the screen. */
const ATTEMPT_EVENTS = new Set(["job.retry", "job.coordinator", "job.withdrawn"]);
/** The time between two lines on a job's progress within one phase. */
const PROGRESS_PAUSE_MS = 10_000;
const EPSILON_NOTE =
	"The epsilon shown for each round is the running total when that round was certified. The total can already include the next round, so it may rise only slightly in the last round.";
const RETRY_FIRST_MS = 250;
const RETRY_MAX_MS = 5_000;

/** Transient errors: the node is restarting or busy. */
const passing = new Set([
	"rpc.not_running",
	"rpc.connection_lost",
	"rpc.stopping",
	"rpc.too_many_streams",
	"rpc.rate_limited",
]);

export function isPassing(error: unknown): boolean {
	return error instanceof AlthingError && passing.has(error.code);
}

export async function watchJob(session: Session, prefix: string, timeoutSeconds?: number): Promise<ExitCode> {
	const client = await session.client();
	// The first call is not retried. A wrong id or a node that is not running is an error.
	const { id } = await client.call("job.show", { job: prefix });
	const ended = new AbortController();
	const interrupt = () => ended.abort("interrupted");
	process.once("SIGINT", interrupt);
	const timer =
		timeoutSeconds === undefined
			? undefined
			: setTimeout(() => ended.abort("timeout"), timeoutSeconds * 1000);
	try {
		const followed = follow(client, id, new Progress(session.out), ended.signal, session.out);
		return await withPassProgress(client, session.out, { job: id }, followed);
	} catch (error) {
		if (ended.signal.reason === "interrupted") return exitCodes.interrupted;
		if (ended.signal.reason === "timeout") {
			const status = await client
				.call("job.status", { job: id }, { timeoutMs: RETRY_MAX_MS })
				.catch(() => undefined);
			const why = status?.now === undefined ? "" : ` ${status.now.message}`;
			throw new AlthingError("job.watch_timeout", `Job ${id} did not end within ${timeoutSeconds} s.${why}`, {
				job: id,
			});
		}
		throw error;
	} finally {
		clearTimeout(timer);
		process.removeListener("SIGINT", interrupt);
		ended.abort("done");
	}
}

async function follow(
	client: RpcClient,
	id: string,
	progress: Progress,
	signal: AbortSignal,
	out: Output,
): Promise<ExitCode> {
	let after: number | undefined;
	let retryMs = RETRY_FIRST_MS;
	for (;;) {
		try {
			const connected = Promise.withResolvers<void>();
			const events = client.events({ after, job: id, signal, connected: connected.resolve });
			let next = events.next();
			await Promise.race([connected.promise, next]);
			retryMs = RETRY_FIRST_MS;
			// Read the record only after the stream is connected, so that no change falls between them.
			let end = progress.record(await client.call("job.show", { job: id }, { signal }));
			while (end === undefined) {
				if (progress.takeNewHold()) await explainHold(client, id, signal, out);
				const { value, done } = await next;
				if (done === true || value === undefined) break;
				after = value.id;
				const state = jobStateEvent(value)?.state;
				// Charges after the last round emit no event, so fetch them. The job's end is reported even if the
				// node has stopped.
				if (state !== undefined && state in exitCodeOfEnd)
					progress.excess(await client.call("job.show", { job: id }, { signal }).catch(() => ({})));
				end =
					value.type === GAP_EVENT
						? progress.record(await client.call("job.show", { job: id }, { signal }))
						: progress.event(value);
				next = events.next();
			}
			if (end !== undefined) {
				// The stream closes with the watch, so its errors no longer matter.
				next.catch(() => undefined);
				return end;
			}
		} catch (error) {
			if (signal.aborted || !isPassing(error)) throw error;
			if (retryMs === RETRY_FIRST_MS) out.note("Lost the connection to the node; trying again ...");
		}
		await sleep(retryMs, undefined, { signal });
		retryMs = Math.min(RETRY_MAX_MS, retryMs * 2);
	}
}

/** The notice of a hold names neither the organizations nor the command, which only the job's status knows. */
async function explainHold(client: RpcClient, id: string, signal: AbortSignal, out: Output): Promise<void> {
	if (out.json) return;
	const { state, now } = await client.call("job.status", { job: id }, { signal });
	if (state !== "proposed") return;

	// A node announces its own hold shortly before it lists the job as waiting for approval.
	const [status, approve] = ["status", "approve"].map((verb) => formatCommand(["job", verb, shortId(id)]));
	const advice = `\`${status}\` names the organizations that must decide. At each of them, a privacy officer or admin can approve the job with \`${approve}\`.`;
	out.line(now?.step === "approval" ? now.message : advice, printable);
}

/** Prints each round, state and reason for waiting once, whether it comes from the record or from an event. */
class Progress {
	readonly #out: Output;
	readonly #names = new Map<string, string>();
	#coordinator = "";
	/** There is no global model: each participant averages with its neighbors and measures locally. */
	#hasLocalMetrics = false;
	#isExact = false;
	#delta: number | undefined;
	#limit: JobDetail["limit"];
	readonly #curve = new Smoother<RoundView>();
	#rounds = Infinity;
	#lastRound = -1;
	/** The last notice printed about the job exceeding its epsilon. */
	#excess: unknown;
	readonly #trainerErrors = new Set<string>();
	#state: JobState | undefined;
	#reason: string | undefined;
	#held: unknown;
	#isHoldNew = false;
	/** Whether the job has hundreds of short rounds, of which people see only the progress. */
	#showsProgress = false;
	#shown = { phase: "", atMs: 0 };

	constructor(out: Output) {
		this.#out = out;
	}

	/** Prints what is new in the job's record. Returns the exit code if the job has ended. */
	record(job: JobDetail): ExitCode | undefined {
		for (const { peer, organization } of job.participants) this.#names.set(peer, organization);
		this.#hasLocalMetrics = job.localMetrics === true;
		this.#isExact = revealsExactly(job);
		this.#delta = job.promise?.delta;
		this.#limit = job.limit;
		this.#rounds = job.rounds;
		this.#showsProgress = job.progress !== undefined && !this.#out.json;
		for (const round of job.history) this.#round(round);
		if (job.finalEvaluation !== undefined) this.#evaluated(job.finalEvaluation);
		this.excess(job);
		for (const { code, message } of job.codedNotices ?? [])
			if (code === JOB_TRAINER_ERROR_EVENT) this.#trainerError({ message });
		if (job.held !== undefined) this.#noteHeld(job.held.message);
		// Such a job has ended, so this is its only record.
		const earlier = job.codedNotices?.find(({ code }) => code === "job.earlier_version");
		if (earlier !== undefined)
			this.#out.line({ type: earlier.code, data: { message: earlier.message } }, () =>
				printable(earlier.message),
			);
		const end = this.#enter(job.state, job.reason);
		if (job.state === "running") this.#progress(job.progress);
		return end;
	}

	/** Prints the notice that the job has left out records to stay within its epsilon, or that a stored job exceeded it. */
	excess({ codedNotices }: Pick<JobDetail, "codedNotices">): void {
		const notice = codedNotices?.find(
			({ code }) => code === "job.epsilon_exceeded" || code === "job.records_omitted",
		);
		if (notice === undefined || notice.message === this.#excess) return;
		const { code: type, message } = notice;
		this.#excess = message;
		this.#out.line({ type, data: { message } }, () => printable(message));
	}

	event(event: NodeEvent): ExitCode | undefined {
		const round = jobRoundEvent(event);
		if (round !== undefined) {
			this.#round(round);
			this.#progress(event.data.progress as ShownProgress | undefined);
			return undefined;
		}
		if (event.type === JOB_EVALUATED_EVENT) {
			this.#evaluated(event.data as RoundView);
			return undefined;
		}
		if (event.type === JOB_TRAINER_ERROR_EVENT) {
			this.#trainerError(event.data);
			return undefined;
		}
		if (event.type === "job.held") {
			this.#noteHeld(String(event.data.message));
			return undefined;
		}
		const change = jobStateEvent(event);
		if (change !== undefined) return this.#enter(change.state, change.reason);
		// A round has seven stages, which only programs need to see.
		if (event.type === JOB_STAGE_EVENT && !this.#out.json) return undefined;
		if (event.type === "job.coordinator" && this.#showsProgress) return undefined;
		if (this.#state === "waiting" && ATTEMPT_EVENTS.has(event.type) && !this.#out.json) return undefined;
		const { message } = event.data;
		if (event.type === "job.coordinator" && !this.#out.json) {
			if (message === this.#coordinator) return undefined;
			this.#coordinator = String(message);
			// Rounds are printed once they are certified, so earlier ones can still follow this line.
			this.#out.line(event, () =>
				this.#out.colors.dim(printable(`${message}${this.#since(event.data.round)}`)),
			);
			return undefined;
		}
		this.#out.line(event, ({ type, data }) =>
			this.#out.colors.dim(
				printable(typeof message === "string" ? message : `${type} ${JSON.stringify(data)}`),
			),
		);
		return undefined;
	}

	/** Returns whether a notice of a hold was printed since the last call. */
	takeNewHold(): boolean {
		const isNew = this.#isHoldNew;
		this.#isHoldNew = false;
		return isNew;
	}

	#noteHeld(message: string): void {
		if (message === this.#held) return;
		this.#held = message;
		this.#isHoldNew = true;
		this.#out.line({ type: "job.held", data: { message } }, () => printable(message));
	}

	#trainerError(data: NodeEvent["data"]): void {
		const message = String(data.message);
		if (this.#trainerErrors.has(message)) return;
		this.#trainerErrors.add(message);
		this.#out.line({ type: JOB_TRAINER_ERROR_EVENT, data }, () => printable(message));
	}

	#since(round: unknown): string {
		if (typeof round !== "number") return "";
		return round < this.#rounds ? ` from round ${peoplesRound({ round })}` : " for the final evaluation";
	}

	#progress(progress: ShownProgress | undefined): void {
		if (progress === undefined || !this.#showsProgress) return;
		const { phase, atMs } = this.#shown;
		if (progress.phase === phase && performance.now() - atMs < PROGRESS_PAUSE_MS) return;
		this.#shown = { phase: progress.phase, atMs: performance.now() };
		this.#out.line(progress, describeProgress);
	}

	#round(round: RoundView): void {
		if (this.#showsProgress) {
			if (round.stoppedEarly) this.#evaluated(round);
			return;
		}
		if (round.round <= this.#lastRound) return;
		const showsSpending = this.#delta !== undefined && this.#limit === undefined && !this.#out.json;
		if (this.#lastRound < 0 && showsSpending && this.#rounds > 1)
			this.#out.line(EPSILON_NOTE, (note) => this.#out.colors.dim(note));
		this.#lastRound = round.round;
		this.#out.line({ type: "job.round", data: round }, ({ data }) =>
			[
				`round ${peoplesRound(data)}`,
				this.#hasLocalMetrics
					? `${data.survivors.length - 1}/${data.cohort.length - 1} neighbors`
					: `${data.survivors.length}/${data.cohort.length} survivors`,
				...(data.excluded === undefined ? [] : [`${data.excluded.length} excluded`]),
				...(data.coordinator === undefined
					? []
					: [`coordinator ${printable(this.#names.get(data.coordinator) ?? shortPeer(data.coordinator))}`]),
				...this.#metrics(data),
				this.#limit === undefined
					? spentText(data.epsilonSpent, this.#isExact, this.#delta)
					: `within epsilon ${this.#limit.epsilon}`,
				`${bytesText(data.bytesSent)} sent`,
				`${figure(data.seconds)} s`,
			].join("  "),
		);
	}

	#evaluated(evaluation: RoundView): void {
		if (evaluation.round <= this.#lastRound) return;
		this.#lastRound = evaluation.round;
		this.#out.line({ type: JOB_EVALUATED_EVENT, data: evaluation }, ({ data }) => finalEvaluationText(data));
	}

	#metrics(given: RoundView): string[] {
		const round = this.#curve.next(given);
		const text = metricsText(round);
		if (text === undefined) return [];
		if (round.smoothedPoints !== undefined) return [`${text}, mean of ${round.smoothedPoints} evaluations`];
		return [
			!this.#isExact && !this.#hasLocalMetrics && lacksInterval(round) ? `${text} (${NO_INTERVAL})` : text,
		];
	}

	#enter(state: JobState, reason: string | undefined): ExitCode | undefined {
		if (state !== this.#state || (state === "waiting" && reason !== this.#reason)) {
			this.#state = state;
			this.#reason = reason;
			const data = reason === undefined ? { state } : { state, reason };
			this.#out.line({ type: "job.state", data }, () =>
				this.#out.colors.bold(printable(reason === undefined ? state : `${state}: ${reason}`)),
			);
		}
		return exitCodeOfEnd[state];
	}
}
