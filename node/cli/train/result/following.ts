/** Follows the job of `althing train` to its end, and reports whom it waits for. */
import { setTimeout } from "node:timers/promises";
import { AlthingError } from "#crypto/error.ts";
import { isEnd } from "#node/api/jobs/jobEnds.ts";
import type { JobStatus } from "#node/api/jobs/jobStatus.ts";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import type { Spent } from "#node/api/jobs/trainings.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { type Balance, balanceOf } from "#node/training/balance.ts";
import { describeProgress } from "#src/jobs/progress.ts";
import type { Output } from "../../common/output.ts";
import { printable } from "../../common/text.ts";
import { isPassing } from "../../jobs/watch.ts";

const POLL_MS = 250;
/** The first interval once the job is about to end. It doubles with every third poll, up to {@link POLL_MS}. */
const LAST_POLL_MS = 30;
/** How often a job without a known number of rounds repeats its estimate. */
const PROGRESS_MS = 10_000;
/** How long the members' nodes get to accept a training that an approval covers, before the command says whom it waits for. */
const COVERED_PATIENCE_MS = 15_000;
/** The steps that can last until a person acts. The steps of a round change too quickly to report. */
const LONG_STEPS = ["approval", "queue", "quorum"];

export interface Follower {
	readonly client: RpcClient;
	readonly out: Output;
	readonly spent: Spent;
}

/**
 * Resolves when the job has completed. Only a federation's job outlasts a wait or a restart of the node.
 * @param how.isCovered whether the members have approved the job already, with its measurement
 * @throws AlthingError `train.failed` or `train.rejected` with the reasons; an `AbortError` once `signal` aborts
 */
export async function followJob(
	run: Follower,
	job: string,
	before: Balance,
	{ signal, isCovered }: { readonly signal: AbortSignal; readonly isCovered: boolean },
): Promise<void> {
	const { client, out } = run;
	const quietUntilMs = performance.now() + (isCovered ? COVERED_PATIENCE_MS : 0);
	let [reported, said, isShared] = [0, "", false];
	let [phase, reportedMs] = ["", 0];
	const say = (text = said) => {
		if (text !== said) out.note(printable(text));
		said = text;
	};
	let [waitMs, lastRound, lastPolls] = [POLL_MS, 0, 0];
	for (; ; await setTimeout(waitMs, undefined, { signal })) {
		const status = await client.call("job.status", { job }).catch((error: unknown) => {
			if (!isShared || !isPassing(error)) throw error;
			say("Lost the connection to the node; trying again ...");
		});
		if (status === undefined) continue;
		const { state, round, rounds, singleOrganization, progress } = status;
		isShared = !singleOrganization;
		// At the pace of the last interval, the rounds end within the next one.
		if (lastPolls > 0 || (round > 0 && 2 * round - lastRound >= rounds))
			waitMs = Math.min(POLL_MS, LAST_POLL_MS * 2 ** (lastPolls++ / 3));
		lastRound = round;
		if (progress !== undefined) {
			const isDue = progress.phase !== phase || performance.now() - reportedMs >= PROGRESS_MS;
			if (isDue && round > 0 && !isEnd(state)) {
				say(describeProgress(progress));
				[phase, reportedMs] = [progress.phase, performance.now()];
			}
		} else if (round - reported >= rounds / 10) {
			say(`trained ${round} of ${rounds} rounds`);
			reported = round;
		}
		if (state === "completed") return noteOmittedRecords(run, job);
		if (isEnd(state) || (state === "waiting" && !isShared)) throw await failure(run, job, status, before);
		if (status.now?.step !== "approval" || performance.now() >= quietUntilMs) say(waitOf(status));
	}
}

/** Says so if the node has left its records out of a round, to stay within the epsilon. */
async function noteOmittedRecords({ client, out }: Follower, job: string): Promise<void> {
	const { codedNotices = [] } = await client.call("job.show", { job });
	for (const { code, message } of codedNotices)
		if (code === "job.records_omitted") out.note(`warning: ${printable(message)}`);
}

function waitOf({ state, reason, now }: JobStatus): string | undefined {
	if (now !== undefined && LONG_STEPS.includes(now.step)) return now.message;
	return state === "waiting" ? `The job is waiting: ${reason}` : undefined;
}

async function failure(
	{ client, spent }: Follower,
	job: string,
	status: JobStatus,
	before: Balance,
): Promise<AlthingError> {
	const { state, singleOrganization } = status;
	const { rows } = await client.call("budget.report", { job });
	// Only the other members' ledgers show what a job without this organization's records has spent.
	const mayHaveSpent =
		rows.length > 0 || (hasStarted(status) && isRecipient(await client.call("job.show", { job })));
	if (!mayHaveSpent) spent.training = 0;
	const ways =
		state === "waiting"
			? ` Run \`althing job resume ${job}\`, or \`althing job abort ${job}\` to free its share of the budget.`
			: "";
	const summary = summaryOf(status) + ways;
	// A waiting job may still be charged for its other rounds.
	const isSettled = rows.length > 0 && state !== "waiting";
	const ledgerRise = isSettled ? (await balanceOf(client, before.dataset)).epsilon - before.epsilon : 0;
	if (singleOrganization || state !== "rejected")
		return new AlthingError("train.failed", summary, { job, ...(ledgerRise > 0 && { ledgerRise }) });
	const refusals = refusalsIn(await client.call("job.show", { job }));
	return new AlthingError("train.rejected", [summary, ...refusals].join("\n"), { job });
}

function hasStarted({ state }: JobStatus): boolean {
	return state !== "rejected" && state !== "expired";
}

/** Whether this organization has submitted its job without records of its own. */
export function isRecipient({ spec }: Pick<JobDetail, "spec">): boolean {
	return spec.recipient !== undefined;
}

function summaryOf({ state, reason = "see the node's log", round, rounds, progress }: JobStatus): string {
	const verb =
		state === "failed" || state === "expired" ? state : `${state === "waiting" ? "is" : "was"} ${state}`;
	const total = progress === undefined ? ` of ${rounds}` : "";
	const when = round > 0 ? ` after ${round}${total} rounds` : "";
	const why = reason.replace(/\.$/, "");
	// Such as "aborted by its operator".
	if (why.startsWith(`${state} by `)) return `The training was ${why}${when}.`;
	return `The training ${verb}${when}: ${why}.`;
}

/** Returns a sentence for each member that refused a job. */
export function refusalsIn({ participants }: Pick<JobDetail, "participants">): string[] {
	return participants
		.filter(({ decision }) => decision === "rejected")
		.map(({ organization, reason = "" }) => `${organization} refused the job${reason && `: ${reason}`}`);
}
