/** Runs jobs that produce a result instead of a model, and prints the result as `althing job show` does. */

import { AlthingError } from "../crypto/error.ts";
import type { JobDetail } from "../node/api/jobs/jobs.ts";
import { createOutput } from "../node/cli/common/output.ts";
import { jobText } from "../node/cli/jobs/jobText.ts";
import { jobResultText } from "../node/cli/jobs/resultText.ts";
import type { Daemon } from "./daemon.ts";
import { until } from "./deadline.ts";
import type { TestnetJob } from "./job.ts";
import type { Reporter } from "./reporter.ts";

const MIN_TIMEOUT_MS = 300_000;
/**
 * The timeout scales with the number of nodes, because they share one machine and each node's MPC work grows
 * with their number.
 */
const TIMEOUT_PER_NODE_MS = 90_000;

/** @returns whether the job was completed at every organization */
export async function answered(
	daemons: readonly Daemon[],
	{ spec, traits }: TestnetJob,
	reporter: Reporter,
	signal: AbortSignal,
): Promise<boolean> {
	const [submitter] = daemons as [Daemon];
	const { id: job } = await submitter.client.call("job.submit", { spec: { ...spec } });
	reporter.say("job.submitted", `${submitter.name} submitted job ${spec.name} (${job.slice(0, 12)})`, {
		organization: submitter.name,
		job,
		name: spec.name,
	});
	const timeoutMs = Math.max(MIN_TIMEOUT_MS, daemons.length * TIMEOUT_PER_NODE_MS);
	const ends = await Promise.all(daemons.map((daemon) => ended(daemon, job, timeoutMs, signal)));
	const out = createOutput(reporter.json, process);
	const problems = ends.flatMap(({ state, reason }, place) =>
		state === "completed"
			? []
			: [`${daemons[place]!.name}: the job is ${state}${reason === undefined ? "" : `: ${reason}`}`],
	);
	// Most results are the same for all organizations, but some differ by organization.
	const told = new Map<string, { readonly end: (typeof ends)[number]; readonly names: string[] }>();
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
	// A vertical job leaves a part of the model at each organization, and may have no answer.
	if (problems.length === 0 && told.size === 0 && traits.alignment === undefined)
		problems.push("no organization has a result");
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

const ENDS = new Set<JobDetail["state"]>(["completed", "failed", "aborted", "rejected"]);

/** Waits for the job to end on a node and returns its details. */
function ended({ name, client }: Daemon, job: string, timeoutMs: number, signal: AbortSignal) {
	let known = "the node does not know the job";
	return until(
		async () => {
			const detail = await client.call("job.show", { job }).catch((error: unknown) => {
				// The job reaches the members one at a time.
				if (error instanceof AlthingError && error.code === "job.not_found") return undefined;
				throw error;
			});
			if (detail === undefined) return undefined;
			known = `its state there is ${detail.state}`;
			return ENDS.has(detail.state) ? detail : undefined;
		},
		{ what: `the job to end at ${name}`, timeoutMs, signal },
		() => known,
	);
}
