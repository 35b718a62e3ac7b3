/** Waits for a job's answer, and says whom the job is waiting for. */

import { AlthingError } from "#crypto/error.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { formatCommand } from "../common/commandLine.ts";
import { type ExitCode, exitCodes } from "../common/exitCodes.ts";
import type { Output } from "../common/output.ts";
import type { Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { formatBriefResult } from "./resultText.ts";

/** Members that approve automatically answer sooner, so they are not named. */
const STATUS_INTERVAL_MS = 2_000;

/**
 * Waits for a proposed job's answer, and says whom the job is waiting for.
 * @returns undefined when interrupted
 * @throws AlthingError `policy.query_refused`, `query.not_answered`, `job.watch_timeout`
 */
export async function answeredJob(
	session: Session,
	id: string,
	timeoutSeconds?: number,
): Promise<JobDetail | undefined> {
	const { out } = session;
	const client = await session.client();
	out.note(`Proposed as job ${id}.`);
	const { watchJob } = await import("./watch.ts");
	const quiet = { ...session, out: { ...out, line: () => undefined } };
	const code = await watchJob(quiet, id, timeoutSeconds).finally(noteWaits(client, id, out));
	if (code === exitCodes.interrupted) {
		out.note(`The job continues. Stop it with: ${formatCommand(["job", "abort", id])}`);
		return undefined;
	}
	const detail = await client.call("job.show", { job: id });
	if (detail.answer === undefined) {
		throw new AlthingError(
			detail.state === "rejected" ? "policy.query_refused" : "query.not_answered",
			`Job ${id} ended as ${detail.state} without an answer${detail.reason === undefined ? "" : `: ${detail.reason.replace(/\.$/, "")}`}.`,
			{ job: id, state: detail.state },
		);
	}
	return detail;
}

/**
 * `althing job watch`.
 * @param notesWaits by default only on a terminal, because scripts may treat any output on stderr as a failure
 * @throws AlthingError `job.watch_timeout`
 */
export async function watchToAnswer(
	session: Session,
	job: string,
	{
		timeoutSeconds,
		notesWaits = process.stderr.isTTY,
	}: { timeoutSeconds?: number | undefined; notesWaits?: boolean } = {},
): Promise<ExitCode> {
	const { out } = session;
	const client = await session.client();
	const { watchJob } = await import("./watch.ts");
	const stopNoting = notesWaits ? noteWaits(client, job, out) : undefined;
	const code = await watchJob(session, job, timeoutSeconds).finally(stopNoting);
	if (code !== exitCodes.ok || out.json) return code;

	// The job has completed, even if the node has stopped since.
	const detail = await client.call("job.show", { job }).catch(() => undefined);
	for (const warning of detail?.fileWarnings ?? []) out.note(`warning: ${printable(warning)}`);
	const result = detail?.presentation?.result;
	if (detail === undefined || (detail.answer ?? result) === undefined) return code;
	await out.write(`\n${formatBriefResult(detail, out)}\n`);
	return code;
}

/** Prints each new reason for which the job is not running. Returns the function that stops this. */
function noteWaits(client: RpcClient, job: string, out: Output): () => void {
	const stopped = new AbortController();
	let last: string | undefined;
	const note = ({ state, now }: JobStatus) => {
		if (state === "running" || now === undefined || now.message === last) return;
		last = now.message;
		out.note(printable(last));
	};
	// The watch reports a lost connection.
	const look = () =>
		client.call("job.status", { job }, { signal: stopped.signal }).then(note, () => undefined);
	const timer = setInterval(look, STATUS_INTERVAL_MS);
	return () => {
		clearInterval(timer);
		stopped.abort();
	};
}
