/** A job's report: its sections with their figures, its methods, and the downloads. */

import type { ComponentChildren } from "preact";
import { withBucketNames } from "#src/jobs/results/bucketNames.ts";
import type { ResultSection } from "#src/jobs/results/presentation.ts";
import { Figure, Folded } from "../../components/Figure.tsx";
import { Failure, Notice, Section, Status } from "../../components/index.ts";
import { Printed, ReportDownloads } from "../../components/Printed.tsx";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { type Part, Parts } from "./Parts.tsx";
import type { Job } from "./rounds.ts";

/** A wide model has ten pages of curves, which would bury the rest of the page. A classifier shows only its ROC and calibration. */
const OPEN_FIGURES = 2;

/** @param appendices follow the methods, if the result has sections */
export function Report({ job, appendices }: { readonly job: Job; readonly appendices: readonly Part[] }) {
	// While a study holds analyses back, it has only the tables of the others.
	const isCompleted = job.state === "completed";
	const query = useQuery("job.figures", isCompleted ? { job: job.id, ownNames: true } : undefined, {
		once: true,
	});
	const { sections = [], methods } = withBucketNames(job.presentation?.result ?? {}, job.bucketNames);
	const figuresOf = (section: number | undefined) =>
		(query.data?.figures ?? []).flatMap((figure, at) =>
			figure.section === section
				? [<Figure key={figure.title} figure={figure} name={`${job.name}-figure-${at + 1}`} />]
				: [],
		);
	const general = figuresOf(undefined);
	const parts = sections.map((section, at) => analysisPart(section, figuresOf(at)));
	const paragraphs = methods?.map((paragraph) => (
		<p key={paragraph} class="job-methods">
			{paragraph}
		</p>
	));
	const downloads = <ReportDownloads fetchReport={(format) => call("job.report", { job: job.id, format })} />;
	return (
		<>
			{isCompleted && (
				<Section
					title="Report"
					description="Download the tables, figures and methods as one file."
					actions={downloads}
				>
					<Failure error={query.error} />
					<Folded figures={general} open={job.finalEvaluation?.calibration ? 1 : OPEN_FIGURES} />
				</Section>
			)}
			{parts.length > 0 ? (
				<Parts
					job={job.id}
					parts={[...parts, ...(paragraphs ? [{ title: "Methods", body: paragraphs }] : []), ...appendices]}
					isFirstOpen={parts.length === 1}
				/>
			) : (
				paragraphs && <Section title="Methods">{paragraphs}</Section>
			)}
		</>
	);
}

function analysisPart(section: ResultSection, figures: ComponentChildren): Part {
	const {
		title,
		summary: [first, ...others],
		warnings,
		tables,
		notes,
	} = section;
	const hasResult = tables.length > 0;
	const isHeld = warnings.some(({ code }) => code === "study.held");
	const tone = hasResult || isHeld ? "warning" : "bad";
	const lacking = isHeld ? "Held" : "No result";
	const counted = warnings.length === 1 ? "1 warning" : `${warnings.length} warnings`;
	const requested = <p class="muted">{first}</p>;
	return {
		title,
		status: warnings.length > 0 && <Status tone={tone}>{hasResult ? counted : lacking}</Status>,
		lead: (
			<>
				{hasResult && requested}
				{warnings.map(({ message }) => (
					<Notice key={message} tone={tone}>
						{message}
					</Notice>
				))}
			</>
		),
		body: (
			<>
				{!hasResult && requested}
				{others.length > 0 && <p class="job-methods">{others.join(" ")}</p>}
				{figures}
				{tables.map((table) => (
					<Printed key={table.title} table={table} label={`${title}: ${table.title}`} />
				))}
				{notes.length > 0 && <p class="job-methods muted">{notes.join(" ")}</p>}
			</>
		),
	};
}
