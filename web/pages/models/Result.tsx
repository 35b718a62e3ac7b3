/** The result of an evaluation on this node: its warnings, tables and figures, and its report. */
import { useMemo } from "preact/hooks";
import { drawPerformance } from "#src/jobs/results/performance/figures.ts";
import { describeWeights, explainPerformance } from "#src/jobs/results/performance/notes.ts";
import { printPerformance } from "#src/jobs/results/performance/tables.ts";
import { Figure, Folded } from "../../components/Figure.tsx";
import { Section } from "../../components/index.ts";
import { Printed, ReportDownloads } from "../../components/Printed.tsx";
import { counted, formatCount } from "../../format.ts";
import { Comparison, Verdict } from "./Comparison.tsx";
import type { Evaluation } from "./evaluation.ts";
import { Message, Warnings } from "./fileFields.tsx";

/** The ROC and calibration curves, and the decision curve. */
const OPEN_FIGURES = 2;

export function Result({ evaluation, name }: { readonly evaluation: Evaluation; readonly name: string }) {
	const { comparison, warnings, notes, fetchReport } = evaluation;
	const { tables, figures, explanations } = useMemo(() => {
		const shown = { ...evaluation.performance, comparison: evaluation.comparison };
		return {
			tables: printPerformance(shown, { isBrief: true }),
			figures: drawPerformance(shown),
			explanations: explainPerformance(shown),
		};
	}, [evaluation]);
	return (
		<>
			<Section
				title="Result"
				description={[describeRows(evaluation), ...describeWeights(evaluation.performance)].join(" ")}
				actions={fetchReport && <ReportDownloads fetchReport={fetchReport} />}
			>
				<Warnings messages={warnings} />
				{comparison && <Verdict {...comparison} />}
				{tables.map((table) => (
					<Printed key={table.title} table={table} label={`Result: ${table.title}`} />
				))}
				<p class="job-methods muted">
					<Message text={[...explanations, ...notes].join(" ")} /> These metrics have no privacy noise, so
					keep them inside your organization.
				</p>
				<Folded
					open={OPEN_FIGURES}
					figures={figures.map((figure, at) => (
						<Figure key={figure.title} figure={figure} name={`${name}-evaluation-${at + 1}`} />
					))}
				/>
			</Section>
			{comparison && <Comparison comparison={comparison} groups={evaluation.performance.groups} />}
		</>
	);
}

function describeRows({ source, rows, performance }: Evaluation): string {
	const { records, persons, events, positiveClass } = performance;
	const evaluated =
		rows === undefined || rows === records
			? counted(records, "row")
			: `${formatCount(records)} of ${counted(rows, "row")}`;
	const ofPersons = persons === undefined ? "" : ` (${counted(persons, "person")})`;
	const outcome = positiveClass === undefined ? "the event" : `the label “${positiveClass}”`;
	const ofEvents = events === undefined ? "" : `, ${formatCount(events)} of them with ${outcome}`;
	return `${evaluated}${ofPersons} of ${source}${ofEvents}.`;
}
