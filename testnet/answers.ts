/** Runs a job without failures, and prints its result as `althing job show` does. */

import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "../crypto/error.ts";
import { isEnd } from "../node/api/jobs/jobEnds.ts";
import type { JobStatus } from "../node/api/jobs/jobStatus.ts";
import type { JobDetail } from "../node/api/jobs/jobs.ts";
import { createOutput } from "../node/cli/common/output.ts";
import { printable } from "../node/cli/common/text.ts";
import { jobText } from "../node/cli/jobs/jobText.ts";
import { jobResultText } from "../node/cli/jobs/resultText.ts";
import type { OpenJob } from "../src/catalog/protocolChoice.ts";
import { techniqueOf } from "../src/catalog/techniques.ts";
import type { Specification } from "../src/jobs/specification.ts";
import type { Daemon } from "./daemon.ts";
import { type Deadline, until } from "./deadline.ts";
import type { TestnetJob } from "./job.ts";
import type { Reporter } from "./reporter.ts";

const ROUND_POLL_MS = 250;
const MIN_TIMEOUT_MS = 300_000;
/**
 * The timeout scales with the number of nodes, because they share one machine and each node's MPC work grows
 * with their number.
 */
const TIMEOUT_PER_NODE_MS = 90_000;

/** Progress is reported this many times, for a job with at least as many rounds. */
const PROGRESS_STEPS = 5;

/** @returns whether the job was completed at every organization */
export async function answered(
	daemons: readonly Daemon[],
	{ spec, traits }: TestnetJob,
	reporter: Reporter,
	signal: AbortSignal,
): Promise<boolean> {
	const ends = await runJob(daemons, { ...spec }, reporter, signal);
	const problems = problemsOf(daemons, ends);
	sayAnswers(daemons, ends, reporter);
	// A vertical job leaves a part of the model at each organization, and may have no answer.
	const isUnanswered = ends.every(({ answer }) => answer === undefined) && traits.alignment === undefined;
	return sayEnd(
		problems.length === 0 && isUnanswered ? ["no organization has a result"] : problems,
		reporter,
	);
}

/**
 * Submits a job at the first organization, approves it wherever a person would have to, and waits for its end.
 * @returns the job at each organization in order, or only at the first if it runs there alone
 */
export async function runJob(
	daemons: readonly Daemon[],
	spec: OpenJob,
	reporter: Reporter,
	signal: AbortSignal,
): Promise<JobDetail[]> {
	const [submitter] = daemons as [Daemon];
	const { id: job, name, notices = [] } = await submitter.client.call("job.submit", { spec: { ...spec } });
	reporter.say("job.submitted", `${submitter.name} submitted job ${name} (${job.slice(0, 12)})`, {
		organization: submitter.name,
		job,
		name,
	});
	for (const notice of notices) reporter.say("notice", printable(notice), { notice }, "notable");

	let steps = 0;
	const sayProgress = ({ round, rounds, finishesEarly }: JobStatus) => {
		const reached = Math.floor((PROGRESS_STEPS * round) / rounds);
		if (finishesEarly || rounds < PROGRESS_STEPS || reached <= steps) return;
		steps = reached;
		reporter.say("job.progress", `  round ${round} of ${rounds}`, { round, rounds }, "faint");
	};
	const timeoutMs = Math.max(MIN_TIMEOUT_MS, daemons.length * TIMEOUT_PER_NODE_MS);
	const taking = techniqueOf(spec as unknown as Specification).alone ? [submitter] : daemons;
	return await Promise.all(taking.map((daemon) => ended(daemon, job, { timeoutMs, signal }, sayProgress)));
}

/** Returns a sentence for each organization where the job was not completed. */
export function problemsOf(daemons: readonly Daemon[], ends: readonly JobDetail[]): string[] {
	return ends.flatMap(({ state, reason }, place) =>
		state === "completed"
			? []
			: [`${daemons[place]!.name}: the job is ${state}${reason === undefined ? "" : `: ${reason}`}`],
	);
}

/** Prints each distinct result, or else the job. */
export function sayAnswers(daemons: readonly Daemon[], ends: readonly JobDetail[], reporter: Reporter): void {
	const out = createOutput(reporter.json, process);
	// Most results are the same for all organizations, but some differ by organization.
	const told = new Map<string, { readonly end: JobDetail; readonly names: string[] }>();
	for (const [place, end] of ends.entries()) {
		if (end.answer === undefined) continue;
		const text = JSON.stringify(end.answer);
		const same = told.get(text) ?? { end, names: [] };
		same.names.push(daemons[place]!.name);
		told.set(text, same);
	}
	for (const { end, names } of told.values())
		reporter.say(
			"job.answer",
			`\nResult for ${names.length === daemons.length ? "all organizations" : names.join(", ")}:\n\n${jobResultText(end, out)}\n`,
			{ organizations: names, answer: end.answer },
		);
	if (told.size === 0) reporter.text(jobText(ends[0]!, out));
}

/** Prints the last line. @returns whether there is no problem */
export function sayEnd(problems: readonly string[], reporter: Reporter): boolean {
	const held = problems.length === 0;
	const seconds = performance.now() / 1000;
	reporter.say(
		"summary",
		held
			? `All checks passed (${seconds.toFixed(0)} s).`
			: `These checks failed:\n${problems.map((problem) => `  - ${problem}`).join("\n")}`,
		{ ok: held, seconds, problems },
		held ? "good" : "bad",
	);
	return held;
}

/** Waits for the job to end on a node and returns its details. Each round gets the whole timeout. */
async function ended(
	{ name, client }: Daemon,
	job: string,
	deadline: Omit<Deadline, "what">,
	onRound: (status: JobStatus) => void,
): Promise<JobDetail> {
	let known = "the node does not know the job";
	const statusAfter = async (round: number) => {
		try {
			const status = await client.call("job.status", { job });
			known = `its state there is ${status.state}${status.now === undefined ? "" : `: ${status.now.message}`}`;
			if (isEnd(status.state) || status.round > round) return status;
			if (status.decision === "pending") await client.call("job.approve", { job });
		} catch (error) {
			// The job reaches the members one at a time, and a node may decide between the two calls.
			if (!hasCode(error, "job.not_found") && !hasCode(error, "job.decided")) throw error;
		}
		return undefined;
	};
	for (let round = 0; ;) {
		const what = `the job to end at ${name}`;
		const status = await until(
			() => statusAfter(round),
			{ ...deadline, what },
			() => known,
		);
		onRound(status);
		if (isEnd(status.state)) return await client.call("job.show", { job });
		round = status.round;
		await sleep(ROUND_POLL_MS, undefined, { signal: deadline.signal });
	}
}
