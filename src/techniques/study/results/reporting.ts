/** Loads what the reports of studies need. A node does not need it to start. */
import type { Reporting } from "#src/jobs/results/reporting.ts";
import { KINDS } from "../job/kinds.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { studyFigures } from "./figures.ts";
import { tidyRows } from "./tidyRows.ts";

export async function loadReporting(): Promise<Required<Reporting<ResolvedStudyJob>>> {
	const loading = Object.entries(KINDS).map(async ([name, kind]) => [name, await kind.loadReport()] as const);
	const reports = new Map(await Promise.all(loading));
	return {
		figures: (job, outcome) => studyFigures(job, outcome, reports),
		tidyRows: (job, outcome) => tidyRows(job, outcome, reports),
	};
}
