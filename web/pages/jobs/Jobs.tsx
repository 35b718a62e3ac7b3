/** The Jobs page. `#/jobs/ID` shows one job. */
import { awaitedText } from "../../../src/jobs/awaitedText.ts";
import { type Column, Loaded, Page, Table, Tabs, Time } from "../../components/index.ts";
import { formatWords } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { RpcError } from "../../rpc/error.ts";
import { useLive, useOrganizations } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { JobPage } from "./JobPage.tsx";
import { isUnderWay, JobProgress, JobState, techniqueName } from "./JobState.tsx";
import { JOB_CHANGES } from "./useJobs.ts";

type Summary = ResultOf<"job.list">["jobs"][number];

const VIEWS = new Map<string, (job: Summary) => boolean>([
	["all", () => true],
	["under-way", isUnderWay],
	["completed", ({ state }) => state === "completed"],
	["stopped", (job) => !isUnderWay(job) && job.state !== "completed"],
]);

export function Jobs({ path: [id], query }: Route) {
	return id === undefined ? <JobList view={query.get("view") ?? "all"} /> : <JobPage key={id} id={id} />;
}

/** Loads the job list. A node outside any federation gets an empty list instead of an error. */
export function useJobList() {
	const load = async (signal: AbortSignal): Promise<Summary[]> => {
		try {
			return (await call("job.list", {}, signal)).jobs;
		} catch (error) {
			if (RpcError.from(error).code === "federation.not_member") return [];
			throw error;
		}
	};
	return useLive("jobs", load, { on: JOB_CHANGES });
}

export function useJobColumns(): Column<Summary>[] {
	const nameOf = useOrganizations();
	return [
		{
			title: "Job",
			value: (job) => `${job.name} ${job.id}`,
			cell: (job) => <a href={href(["jobs", job.id])}>{job.name}</a>,
		},
		{
			title: "State",
			value: (job) => job.state,
			cell: (job) => (
				<>
					<JobState state={job.state} />
					{job.without && <div class="muted">without {awaitedText(job.without)}</div>}
					{!!job.awaited?.length && <div class="muted">waits for {awaitedText(job.awaited)}</div>}
				</>
			),
		},
		{ title: "Rounds", value: (job) => job.round, cell: (job) => <JobProgress job={job} /> },
		{ title: "Technique", value: (job) => techniqueName(job), secondary: true },
		{ title: "Dataset", value: (job) => job.dataset, secondary: true },
		{ title: "Proposed by", value: (job) => nameOf(job.proposer), secondary: true },
		{
			title: "Proposed",
			value: (job) => job.createdAt,
			cell: (job) => <Time at={job.createdAt} />,
			secondary: true,
		},
	];
}

function JobList({ view }: { readonly view: string }) {
	const list = useJobList();
	const columns = useJobColumns();
	const tabsOf = (jobs: readonly Summary[]) =>
		[...VIEWS].map(([name, shows]) => ({
			title: `${name === "under-way" ? "Active" : formatWords(name)} (${jobs.filter(shows).length})`,
			href: href(["jobs"], { view: name }),
			isCurrent: name === view,
		}));
	return (
		<Page
			title="Jobs"
			description="Training jobs, queries and computations proposed by or to this organization."
			actions={
				may("job.submit") && (
					<a class="button primary" href={href(["new-job"])}>
						New job
					</a>
				)
			}
		>
			<Loaded query={list}>
				{(jobs) => (
					<div class="card stack">
						<Tabs label="Jobs by state" tabs={tabsOf(jobs)} />
						<Table
							label="Jobs"
							rows={jobs.filter(VIEWS.get(view) ?? Boolean)}
							rowKey={(job) => job.id}
							columns={columns}
							empty={jobs.length === 0 ? "No job has been proposed yet." : "No jobs are in this state."}
						/>
					</div>
				)}
			</Loaded>
		</Page>
	);
}
