/** The Compare page. The job ids are in the address, so a comparison can be shared as a link. */

import type { ComponentChildren } from "preact";
import { smoothed } from "#src/techniques/training/evaluation/smoothing.ts";
import { Loaded, Page, Section, Table } from "../../components/index.ts";
import { formatDuration } from "../../format.ts";
import { href, navigate, type Route } from "../../route.ts";
import { privacyText } from "../jobs/Disclosure.tsx";
import { Charts } from "../jobs/History.tsx";
import { JobState } from "../jobs/JobState.tsx";
import { PROPOSER_TITLE, useJobColumns, useJobList } from "../jobs/Jobs.tsx";
import { evaluatedRounds, headline, type Job, measuresIn } from "../jobs/rounds.ts";
import { differences } from "../jobs/settings.ts";
import { useJobs } from "../jobs/useJobs.ts";

/** The number of chart colors. */
const MAX_JOBS = 6;

export function Compare({ query }: Route) {
	const ids = [...new Set(query.get("jobs")?.split(",").filter(Boolean))].slice(0, MAX_JOBS);
	const list = useJobList();
	const columns = useJobColumns().filter(({ title }) => title !== PROPOSER_TITLE);
	const chosen = useJobs(ids);
	const choice = ({ id, name }: Pick<Job, "id" | "name">) => {
		const isChosen = ids.includes(id);
		const next = isChosen ? ids.filter((one) => one !== id) : [...ids, id];
		return (
			<input
				type="checkbox"
				aria-label={`Compare ${name}`}
				checked={isChosen}
				disabled={next.length > MAX_JOBS}
				onChange={() => navigate(href(["compare"], { jobs: next.join() }))}
			/>
		);
	};
	return (
		<Page
			title="Compare jobs"
			description={`Select up to ${MAX_JOBS} jobs. Differentially private metrics are noisy, so small differences may be due to chance.`}
			actions={
				ids.length > 0 && (
					<a class="button" href={href(["compare"])}>
						Clear
					</a>
				)
			}
		>
			<div class="card">
				<Loaded query={list}>
					{({ jobs }) => (
						<Table
							label="Jobs to compare"
							rows={jobs.filter(({ round }) => round > 0)}
							rowKey={({ id }) => id}
							columns={[{ title: "Show", cell: choice }, ...columns]}
							pageSize={MAX_JOBS}
							empty="No job has finished a round yet."
						/>
					)}
				</Loaded>
			</div>
			{ids.length > 0 && <Loaded query={chosen}>{(jobs) => <Comparison jobs={jobs} />}</Loaded>}
		</Page>
	);
}

function Comparison({ jobs }: { readonly jobs: readonly Job[] }) {
	const lines = jobs.map(({ id, name, history }) => ({
		label: jobs.some((other) => other.name === name && other.id !== id)
			? `${name} (${id.slice(0, 6)})`
			: name,
		history: smoothed(history),
	}));
	const row = (key: string, cell: (job: Job) => ComponentChildren) => ({ key, values: jobs.map(cell) });
	const outcomes = [
		row("State", ({ state }) => <JobState state={state} />),
		row("Privacy", privacyText),
		...measuresIn(jobs.flatMap(evaluatedRounds)).map((measure) =>
			row(measure.title, (job) => headline(measure, evaluatedRounds(job))),
		),
		row("Total round time", ({ history }) =>
			formatDuration(history.reduce((sum, { seconds }) => sum + seconds, 0)),
		),
	];
	const section = (title: string, head: string, rows: typeof outcomes) => (
		<Section title={title}>
			<Table
				label={title}
				rows={rows}
				rowKey={({ key }) => key}
				filterable={false}
				empty="These jobs have the same settings."
				columns={[
					{ title: head, cell: ({ key }) => key },
					...lines.map(({ label }, at) => ({
						title: label,
						cell: ({ values }: (typeof rows)[number]) => values[at],
					})),
				]}
			/>
		</Section>
	);
	return (
		<>
			{section("Results", "Metric", outcomes)}
			<Charts jobs={lines} />
			{jobs.length > 1 && section("Settings that differ", "Key", differences(jobs.map(({ spec }) => spec)))}
		</>
	);
}
