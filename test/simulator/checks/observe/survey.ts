/** The state of every job at every running node, at one moment. */
import type { JobNow, JobStatus } from "#node/api/jobs/jobStatus.ts";
import type { JobSummary } from "#node/api/jobs/jobs.ts";
import type { Site } from "../../runtime/index.ts";
import type { Witness } from "./witness.ts";
import { ask } from "./world.ts";

const UNDER_WAY = ["proposed", "queued", "running", "waiting"];

/** A job that has not ended at a running member. */
export interface OpenJob {
	readonly site: Site;
	readonly id: string;
	readonly status: JobStatus;
	readonly now: JobNow;
	/** The job at each running node that knows it. */
	readonly views: ReadonlyMap<Site, JobSummary>;
	/** The running sites that both this node's newest charter and their own list as members. */
	readonly members: readonly Site[];
	/** The peer ids in this node's newest charter. */
	readonly seats: readonly string[];
}

export interface Survey {
	/** By job id. */
	readonly views: ReadonlyMap<string, ReadonlyMap<Site, JobSummary>>;
	readonly open: readonly OpenJob[];
}

/** Returns the peer ids in the charter of each running member. */
export async function listSeats({ world }: Witness): Promise<Map<Site, string[]>> {
	const seats = new Map<Site, string[]>();
	for (const site of world.sites) {
		const federation = await ask(site, "federation.show", {});
		if (federation?.standing === "member")
			seats.set(
				site,
				federation.members.map(({ peer }) => peer),
			);
	}
	return seats;
}

/** Returns the running sites that agree with this one that both are members. */
export function listFellows(site: Site, seats: ReadonlyMap<Site, readonly string[]>): Site[] {
	return [...seats.keys()].filter(
		(other) => seats.get(site)?.includes(other.peer) && seats.get(other)?.includes(site.peer),
	);
}

export async function surveyJobs(witness: Witness): Promise<Survey> {
	const views = new Map<string, Map<Site, JobSummary>>();
	for (const site of witness.world.sites)
		for (const job of (await ask(site, "job.list", {}))?.jobs ?? [])
			views.set(job.id, (views.get(job.id) ?? new Map()).set(site, job));

	const open: OpenJob[] = [];
	let seats: Map<Site, string[]> | undefined;
	for (const [id, ofJob] of views)
		for (const [site, { state }] of ofJob) {
			if (!UNDER_WAY.includes(state) || witness.stuck.has(id)) continue;
			seats ??= await listSeats(witness);
			const [status, own] = [await ask(site, "job.status", { job: id }), seats.get(site)];
			if (status?.now === undefined || own === undefined) continue;
			open.push({
				site,
				id,
				status,
				now: status.now,
				views: ofJob,
				members: listFellows(site, seats),
				seats: own,
			});
		}
	return { views, open };
}

export function describeStatus({ site, id, status, now }: OpenJob): string {
	return `${site.name} shows job ${id.slice(0, 8)} as ${status.state} with \`${now.cause.code}\`: "${now.message}"`;
}
