/** Deciding on a job and watching it, by what the dashboard shows of it. */
import { expect } from "vitest";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import type { InboxDetail } from "../../node/api/operations/inbox.ts";
import { answerCellText, answerTables } from "../../web/pages/jobs/answerTables.ts";
import { headline, measuresIn } from "../../web/pages/jobs/rounds.ts";
import { settingsOf } from "../../web/pages/jobs/settings.ts";
import { eventually } from "../eventually.ts";
import type { FleetNode } from "./fleet.ts";

const NO_WORDS = /undefined|NaN|\[object/;

/** All read the request, then all approve at once. @returns what the last of them read, with its facts by name */
export async function approveFromInbox(
	nodes: readonly FleetNode[],
	job: string,
): Promise<Omit<InboxDetail, "facts"> & { facts: Record<string, string> }> {
	const requests = await Promise.all(
		nodes.map(async (node) => {
			await node.untilEvent("job.approval_wanted", (event) => event.job === job);
			const { now } = await node.call("job.status", { job });
			expect(now?.members.find(({ peer }) => peer === node.peer)).toMatchObject({ awaited: true });
			return node.call("inbox.show", { request: job });
		}),
	);
	expect(JSON.stringify(requests)).not.toMatch(NO_WORDS);
	await Promise.all(nodes.map((node) => node.call("job.approve", { job })));
	const request = requests.at(-1)!;
	return { ...request, facts: Object.fromEntries(request.facts.map(({ name, text }) => [name, text])) };
}

/** Until a node says that the job waits for a member that is away. */
export async function untilMissed(away: FleetNode, by: FleetNode, job: string): Promise<void> {
	const said = async () => (await by.call("job.status", { job })).now?.message;
	await eventually(async () => expect(await said()).toContain(`${away.organization} (not connected)`));
}

/** The figures, result and settings on a job's page. */
export function pageText(job: JobDetail): string {
	const text = [
		measuresIn(job.history).map((measure) => `${measure.title},${headline(measure, job.history)}`),
		answerTables(job.presentation?.result ?? {}).flatMap(({ head, rows }) => [
			head,
			...rows.map((row) => row.map(answerCellText)),
		]),
		[...settingsOf(job.spec)],
	]
		.flat()
		.join("\n");
	expect(text).not.toMatch(NO_WORDS);
	return text;
}
