/** The Jobs page. `#/jobs/ID` shows one job. */
import { awaitedText } from "#src/jobs/awaitedText.ts";
import { type Column, Loaded, Page, Table, Tabs, Time } from "../../components/index.ts";
import { counted, formatWords } from "../../format.ts";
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

const LISTED_ENDED = 100;

const VIEWS = new Map<string, (job: Summary) => boolean>([
	["all", () => true],
	["under-way", isUnderWay],
	["completed", ({ state }) => state === "completed"],
	["stopped", (job) => !isUnderWay(job) && job.state !== "completed"],
]);

export function Jobs({ path: [id], query }: Route) {
	return id === undefined ? (
		<JobList view={query.get("view") ?? "all"} isWhole={query.has("older")} />
	) : (
		<JobPage key={id} id={id} />
	);
}

/**
 * Loads the job list. A node outside any federation gets an empty list instead of an error.
 * @param endedLimit how many of the ended jobs to load; by default, all
 */
export function useJobList(endedLimit?: number) {
	const load = async (signal: AbortSignal): Promise<ResultOf<"job.list">> => {
		try {
			return await call("job.list", endedLimit === undefined ? {} : { endedLimit }, signal);
		} catch (error) {
			if (RpcError.from(error).code === "federation.not_member") return { jobs: [] };
			throw error;
		}
	};
	return useLive(`jobs ${endedLimit}`, load, { on: JOB_CHANGES });
}

export function omittedCount({ omitted }: ResultOf<"job.list">): number {
	return omitted === undefined ? 0 : omitted.completed + omitted.stopped;
}

export const PROPOSER_TITLE = "Proposed by";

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
					{!!job.awaited?.length && <div class="muted">waiting for {awaitedText(job.awaited)}</div>}
				</>
			),
		},
		{ title: "Rounds", value: (job) => job.round, cell: (job) => <JobProgress job={job} /> },
		{ title: "Technique", value: (job) => techniqueName(job), secondary: true },
		{ title: "Dataset", value: (job) => job.dataset, secondary: true },
		{ title: PROPOSER_TITLE, value: (job) => nameOf(job.proposer), secondary: true },
		{
			title: "Proposed",
			value: (job) => job.createdAt,
			cell: (job) => <Time at={job.createdAt} />,
			secondary: true,
		},
	];
}

function JobList({ view, isWhole }: { readonly view: string; readonly isWhole: boolean }) {
	const list = useJobList(isWhole ? undefined : LISTED_ENDED);
	const columns = useJobColumns();
	const tabsOf = (listed: ResultOf<"job.list">) => {
		const omitted: Partial<Record<string, number>> = { all: omittedCount(listed), ...listed.omitted };
		return [...VIEWS].map(([name, shows]) => ({
			title: `${name === "under-way" ? "Active" : formatWords(name)} (${listed.jobs.filter(shows).length + (omitted[name] ?? 0)})`,
			href: href(["jobs"], { view: name, ...(isWhole && { older: "yes" }) }),
			isCurrent: name === view,
		}));
	};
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
				{(listed) => (
					<div class="card stack">
						<Tabs label="Jobs by state" tabs={tabsOf(listed)} />
						{listed.omitted && view !== "under-way" && (
							<p class="muted">
								Of the jobs that have ended, only the {LISTED_ENDED} newest are listed and searched.{" "}
								<a href={href(["jobs"], { view, older: "yes" })}>
									Include {counted(omittedCount(listed), "older job")}
								</a>
							</p>
						)}
						<Table
							label="Jobs"
							rows={listed.jobs.filter(VIEWS.get(view) ?? Boolean)}
							rowKey={(job) => job.id}
							columns={columns}
							empty={
								listed.jobs.length === 0
									? "No job has been proposed yet."
									: `No ${listed.omitted ? "listed " : ""}jobs are in this state.`
							}
						/>
					</div>
				)}
			</Loaded>
		</Page>
	);
}
