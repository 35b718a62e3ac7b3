/** A job's completed rounds: charts, the round table and the result. */

import { useMemo } from "preact/hooks";
import { withBucketNames } from "#src/jobs/results/bucketNames.ts";
import type { Cell, ResultView } from "#src/jobs/results/presentation.ts";
import { smoothingNote } from "#src/techniques/training/evaluation/smoothing.ts";
import { Chart, type Column, Download, Notice, Section, Table } from "../../components/index.ts";
import { formatBytes, formatDuration } from "../../format.ts";
import { answerCellText, answerTables } from "./answerTables.ts";
import { type Job, linesOf, measuresIn, type Round, TRAFFIC, valueText } from "./rounds.ts";

/**
 * Returns a lookup of organization names under the job's charter, so former members keep theirs. Other text
 * is unchanged.
 */
export function namesIn({ participants }: Job): (peer: string | undefined) => string | undefined {
	const names = new Map(participants.map(({ peer, organization }) => [peer, organization]));
	return (peer) => peer && (names.get(peer) ?? peer);
}

/** One chart for each measure, with a line and its 95 % band for each job. */
export function Charts({
	jobs,
}: {
	readonly jobs: readonly { readonly label?: string; readonly history: readonly Round[] }[];
}) {
	return (
		<div class="job-charts">
			{measuresIn(jobs.flatMap(({ history }) => history)).map((measure) => (
				<div key={measure.title} class="card">
					<Chart
						{...measure}
						{...linesOf(
							measure,
							jobs.map((job) => ({ label: measure.title, ...job })),
						)}
					/>
				</div>
			))}
		</div>
	);
}

/** Notes which metrics are smoothed or omitted because they are mostly noise. */
export function NoiseNotice({ job: { history, finalEvaluation } }: { readonly job: Job }) {
	const leftOut = history.filter(({ tooNoisy }) => tooNoisy).length;
	const whose = [
		leftOut > 0 && `${leftOut} of ${history.length} rounds`,
		finalEvaluation?.tooNoisy && "the final model",
	].filter(Boolean);
	const notes = [
		smoothingNote(history),
		whose.length > 0 && `The metrics of ${whose.join(" and ")} are mostly noise and are not shown.`,
	].filter(Boolean);
	return notes.length === 0 ? null : <p class="muted">{notes.join(" ")}</p>;
}

export function RoundTable({ job }: { readonly job: Job }) {
	const { history } = job;
	const nameOf = namesIn(job);
	const figure = (
		title: string,
		of: (round: Round) => number | undefined,
		format: typeof TRAFFIC.format,
		secondary = true,
	): Column<Round> => ({ title, value: of, cell: (round) => format(of(round)), numeric: true, secondary });
	const members = ({ cohort, survivors, leftOut = [], excluded = [], attempt }: Round) =>
		[
			`${survivors.length} of ${cohort.length}`,
			...cohort.filter((peer) => !survivors.includes(peer)).map((peer) => `without ${nameOf(peer)}`),
			...leftOut.map((peer) => `${nameOf(peer)} filtered out`),
			...excluded.map((peer) => `${nameOf(peer)} excluded`),
			...(attempt > 0 ? [`attempt ${attempt + 1}`] : []),
		].join(", ");
	const columns: Column<Round>[] = [
		{ title: "Round", value: ({ round }) => round + 1 },
		{ title: "Contributors", value: members },
		...(history.some(({ coordinator }) => coordinator)
			? [{ title: "Coordinator", value: ({ coordinator }: Round) => nameOf(coordinator), secondary: true }]
			: []),
		// A job that reports its progress measures its model only once, and the page shows that above.
		...measuresIn(job.progress === undefined ? history : [])
			.filter((measure) => measure !== TRAFFIC)
			.map((measure, at) => ({
				...figure(measure.title, measure.of, measure.format, at > 0),
				cell: (round: Round) => valueText(measure, round),
			})),
		figure("Sent", (round) => TRAFFIC.of(round) && round.bytesSent, formatBytes),
		figure("Received", (round) => TRAFFIC.of(round) && round.bytesReceived, formatBytes),
		figure("Duration", (round) => round.seconds || undefined, formatDuration, false),
	];
	return (
		<>
			<p class="muted">
				{job.promise ? "Epsilon, traffic" : "Traffic"} and duration are measured at this node.
			</p>
			<Table
				label="Rounds"
				rows={history}
				rowKey={({ round }) => round}
				columns={columns}
				sort={{ by: "Round", descending: true }}
				pageSize={10}
			/>
		</>
	);
}

export function Answer({ job, result: given }: { readonly job: Job; readonly result: ResultView }) {
	const result = useMemo(() => withBucketNames(given, job.bucketNames), [given, job.bucketNames]);
	const tables = useMemo(() => answerTables(result), [result]);
	const nameOf = namesIn(job);
	const file = () => ({ name: `${job.name}.json`, content: JSON.stringify(job.answer, null, 2) });
	return (
		<Section
			title="Result"
			description={result.caption}
			actions={job.answer && <Download file={file}>JSON</Download>}
		>
			{result.warnings?.map(({ message }) => (
				<Notice key={message} tone="warning">
					{message}
				</Notice>
			))}
			{result.summary?.map((sentence) => (
				<p key={sentence}>{sentence}</p>
			))}
			{tables.map(({ title, head, rows }) => (
				<div key={`${title} ${head}`} class={head.length > 3 ? "" : "job-answer"}>
					{title && <h3>{title}</h3>}
					<Table
						label={title ?? "Answer"}
						rows={[...rows.keys()]}
						rowKey={(row) => row}
						columns={head.map((name, at) => ({
							title: name,
							value: (row: number) => sortValue(rows[row]![at]!),
							cell: (row: number) => nameOf(answerCellText(rows[row]![at]!)),
							numeric: at > 0 && rows.every((row) => (answerCellText(row[at]!) ?? "").length < 30),
						}))}
					/>
				</div>
			))}
		</Section>
	);
}

function sortValue(cell: Cell): string | number | undefined {
	return typeof cell === "number" ? cell : answerCellText(cell);
}
