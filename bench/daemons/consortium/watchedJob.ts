/** Runs a job in the consortium, and notes its rounds and failed attempts at every member. */
import { AlthingError } from "#crypto/error.ts";
import type { JsonObject } from "#node/api/common.ts";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { within } from "#testnet/deadline.ts";
import { type EventFeed, endOf, roundReport } from "#testnet/eventFeed.ts";
import { cpuSecondsOf } from "../../processes.ts";
import { type DefaultFleet, pidsOf } from "../defaultFleet.ts";

const JOB_TIMEOUT_MS = 30 * 60_000;

/** A moment of the run: the clock, and the CPU that the mean daemon has used so far. */
export interface Mark {
	readonly seconds: number;
	readonly cpuSeconds: number;
}

export interface WatchedJob {
	readonly submitted: Mark;
	/** When the first member reported each round. */
	readonly rounds: readonly Mark[];
	/** The distinct attempts that failed, members that were left out and coordinators that were replaced. */
	readonly setbacks: readonly string[];
	/** Each member's view of the completed job. */
	readonly views: readonly JobDetail[];
}

export function markOf({ daemons }: DefaultFleet): Mark {
	return { seconds: performance.now() / 1000, cpuSeconds: cpuSecondsOf(pidsOf(daemons)) / daemons.length };
}

/** @throws AlthingError `bench.failed` if the job ends at a member in any other way than by completing */
export async function runJob(fleet: DefaultFleet, feed: EventFeed, spec: JsonObject): Promise<WatchedJob> {
	const { daemons, signal } = fleet;
	const rounds: Mark[] = [];
	const setbacks = new Set<string>();
	const completed = new Set<string>();
	const ended = Promise.withResolvers<void>();
	let isOver = false;
	let watched: string | undefined;
	feed.listen(({ name }, event) => {
		const { job, type, data } = event;
		// The part of a flagged study has events of its own.
		if (type === "job.proposed" && data.name === spec.name) watched ??= job;
		if (isOver || job === undefined || job !== watched) return;

		const failure = endOf(event);
		if (failure !== undefined)
			ended.reject(new AlthingError("bench.failed", `Job ${spec.name} failed at ${name}: ${failure}`));
		if (type === "job.retry" || type === "job.withdrawn") setbacks.add(String(data.message));
		if (type === "job.coordinator" && data.certified) setbacks.add(String(data.message));
		const report = roundReport(event, job);
		if (report !== undefined && report.round > rounds.length) rounds.push(markOf(fleet));
		if (report !== undefined && report.survivors.length < daemons.length)
			setbacks.add(`round ${report.round} has only ${report.survivors.length} members`);
		if (type === "job.state" && data.state === "completed") completed.add(name);
		if (completed.size === daemons.length) ended.resolve();
	});

	const submitted = markOf(fleet);
	const { id: job } = await daemons[0]!.client.call("job.submit", { spec });
	await within(ended.promise, { what: `job ${spec.name} to complete`, timeoutMs: JOB_TIMEOUT_MS, signal });
	isOver = true;

	const views = await Promise.all(daemons.map(({ client }) => client.call("job.show", { job })));
	return { submitted, rounds, setbacks: [...setbacks], views };
}
