/** Audits generated jobs, and accounts for every one that was drawn. */
import type { Audit, CaseReport } from "../harness/audit.ts";
import type { Pair } from "../harness/neighbours.ts";
import { casesOf } from "./cases.ts";
import { drawPrivateJob, type Rejection, techniqueAt } from "./jobs.ts";

export interface JobReport {
	readonly seed: number;
	readonly technique: string;
	/** `skipped` if no neighbor moved an input, so that the job has shown nothing. */
	readonly verdict: "holds" | "FAILS" | "skipped";
	readonly rejections: readonly Rejection[];
	/** Each case with the job file that it ran. The file has the generator's peer ids. */
	readonly cases: readonly (CaseReport & { readonly changed: number; readonly file: unknown })[];
}

/** @param isChosen takes the names of a case and of its neighbor, such as "one extreme unit, held-out unit" */
export async function auditSeed(
	audit: Audit,
	seed: number,
	isChosen: (name: string) => boolean,
): Promise<JobReport> {
	const { job, rejections } = await drawPrivateJob(seed);
	const cases: JobReport["cases"][number][] = [];
	for (const audited of job === undefined ? [] : casesOf(job)) {
		const choose = (pairs: readonly Pair[]) =>
			pairs.filter(({ name }) => isChosen(`${audited.name}, ${name}`));
		cases.push({ ...(await audit.of(audited, choose)), changed: audited.changed, file: audited.file?.([]) });
	}
	return { seed, technique: techniqueAt(seed), verdict: verdictOf(cases), rejections, cases };
}

function verdictOf(cases: readonly CaseReport[]): JobReport["verdict"] {
	if (cases.some(({ findings }) => findings.length > 0)) return "FAILS";
	return cases.some(({ neighbours, skipped }) => neighbours > skipped.length) ? "holds" : "skipped";
}

/** Returns a table with one row for each technique. */
export function summarize(reports: readonly JobReport[]): Record<string, Record<string, number>> {
	const rowOf = (some: readonly JobReport[]) => {
		const jobs = (wanted: JobReport["verdict"]) => some.filter(({ verdict }) => verdict === wanted).length;
		const cases = some.flatMap((report) => report.cases);
		const idle = cases.flatMap(({ skipped }) => skipped).length;
		const rejected = (reason: Rejection) =>
			some.flatMap(({ rejections }) => rejections).filter((one) => one === reason).length;
		return {
			jobs: some.length,
			hold: jobs("holds"),
			fail: jobs("FAILS"),
			skipped: jobs("skipped"),
			neighbours: cases.reduce((sum, { neighbours }) => sum + neighbours, 0),
			idle,
			"not private": rejected("not private"),
			refused: rejected("refused"),
			"too costly": rejected("too costly"),
		};
	};

	const groups = [...Map.groupBy(reports, ({ technique }) => technique), ["all", reports] as const];
	return Object.fromEntries(groups.map(([name, some]) => [name, rowOf(some)]));
}
