/** Omits the metrics of rounds unless the job's statement lets the caller have them (src/jobs/disclose.ts). */

import { heldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import type { Caller, NodeEvent } from "../../api/call.ts";
import { JOB_ROUND_EVENT } from "../../api/eventTypes.ts";
import type { RoundView } from "../../api/jobs/jobs.ts";
import type { Services } from "../../api/services.ts";

export interface Viewer {
	readonly caller: Caller;
	readonly services: Pick<Services, "jobs">;
}

export async function withDisclosedMetrics<Rounds extends { readonly history: RoundView[] }>(
	job: string,
	rounds: Rounds,
	viewer: Viewer,
): Promise<Rounds> {
	if (await viewer.services.jobs.showsMetrics({ job }, viewer)) return rounds;
	return { ...rounds, history: rounds.history.map(withoutMetrics) };
}

export async function* withDisclosedRounds(
	events: AsyncIterable<NodeEvent>,
	viewer: Viewer,
): AsyncGenerator<NodeEvent, void, void> {
	// A past event can belong to a job that is no longer loaded.
	const showsMetrics = (job = "") => viewer.services.jobs.showsMetrics({ job }, viewer).catch(() => false);
	for await (const event of events) {
		const isWhole = event.type !== JOB_ROUND_EVENT || (await showsMetrics(event.job));
		yield isWhole ? event : { ...event, data: withoutMetrics(event.data) };
	}
}

function withoutMetrics<Round extends object>(round: Round): Round {
	return Object.fromEntries(
		Object.entries(round).filter(([name]) => !(name in heldOutMetrics.shape)),
	) as Round;
}
