/** What a training's answer adds to its job's report. */
import { drawPerformance } from "#src/jobs/results/performance/figures.ts";
import type { Reporting } from "#src/jobs/results/reporting.ts";
import type { ResolvedSplineJob } from "../job/splineJob.ts";
import type { SplineAnswer } from "./answer.ts";
import { listSplineReports, retitleFigures } from "./report.ts";

export const splineReporting: Reporting<ResolvedSplineJob> = {
	figures: (spec, { answer, nameOf }) =>
		listSplineReports(spec, answer as SplineAnswer, nameOf).flatMap((report) =>
			report.shown === undefined ? [] : retitleFigures(report, drawPerformance(report.shown)),
		),
};
