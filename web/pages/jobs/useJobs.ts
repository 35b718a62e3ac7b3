/** Loads jobs and keeps them up to date. */
import { useRef } from "preact/hooks";
import { call } from "../../rpc/call.ts";
import { type Query, useLive } from "../../rpc/hooks.ts";
import type { Job } from "./rounds.ts";

export const JOB_CHANGES = ["job.state", "job.round", "job.proposed", "job.response", "job.held"];

/** Jobs with all their rounds, kept current. While one runs, only its new rounds are fetched. */
export function useJobs(ids: readonly string[]): Query<Job[]> {
	const known = useRef<Job[]>([]);
	const load = async (signal: AbortSignal) => {
		const before = (job: string) => known.current.find(({ id }) => id.startsWith(job));
		known.current = await Promise.all(ids.map((job) => renewed(job, before(job), signal)));
		return known.current;
	};
	return useLive(ids.join(), load, { on: JOB_CHANGES });
}

async function renewed(job: string, before: Job | undefined, signal: AbortSignal): Promise<Job> {
	const last = before?.history.at(-1);
	if (before?.state === "completed" && last?.round === before.round - 1) return before;
	if (before !== undefined && last !== undefined) {
		const { state, round, reason, now, progress } = await call("job.status", { job }, signal);
		const hasAnswered = now?.members.some(
			({ part }, at) => part !== "undecided" && before.participants[at]?.decision === "pending",
		);
		if (state === before.state && !hasAnswered) {
			const { history } = await call("job.rounds", { job, first: last.round + 1 }, signal);
			return { ...before, round, reason, progress, history: [...before.history, ...history] };
		}
	}
	return call("job.show", { job }, signal);
}
