/** Runs a study as three nodes would, and collects what each role can fetch of it. */
import type { CallContext } from "#node/api/call.ts";
import { type JobDetail, jobDetail } from "#node/api/jobs/jobs.ts";
import { roles } from "#node/api/roles.ts";
import { jobResultText } from "#node/cli/jobs/resultText.ts";
import { JobReports } from "#node/jobs/reporting/jobReports.ts";
import { visibleResult } from "#node/rpc/visibility/visibility.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { StudyRun } from "#src/techniques/study/rounds/studyRun.ts";
import { addInRing, certifyAnswer, splitStudy } from "../harness.ts";
import { detailOfStudy } from "../presentation/jobDetail.ts";
import type { Table } from "../trial/trying.ts";
import { SITES } from "./patients.ts";

/** Returns the answer that the participants certify, which has not passed the gate. */
export function certify(job: ResolvedStudyJob, table: Table): StudyAnswer {
	const columns = studyOf(job).setting.columns.map((column) => ({
		...column,
		values: table[column.name]!.map((cell) =>
			"levels" in column && cell !== null ? column.levels.indexOf(String(cell)) : Number(cell ?? Number.NaN),
		),
	}));
	const { setting, tables } = splitStudy(columns, {
		sites: SITES,
		siteOf: (row: number) => Number(table.id?.[row] ?? row) % SITES,
		...(table.id && { persons: table.id.map(Number) }),
	});
	const run = new StudyRun(studyOf(job, setting.organizations), { modulusBits: 64 });
	while (run.answer === undefined) {
		const total = new Uint32Array(run.usedWords);
		for (const own of tables) addInRing(total, run.contribute(own, total.length).words, 64);
		run.advance(total);
	}
	return certifyAnswer(run.answer);
}

export interface Fetched {
	/** The `answer` of `job.show`. */
	readonly answer: StudyAnswer;
	/** All of `job.show`, the command line's output, and the CSV and HTML reports. */
	readonly texts: readonly string[];
}

/** Returns one entry for each distinct view that a role has. */
export async function fetchAsEachRole(job: ResolvedStudyJob, answer: StudyAnswer): Promise<Fetched[]> {
	const whole = detailOfStudy({ job, answer });
	const views = roles.map((role) => ({
		role,
		detail: visibleResult({ name: "job.show", result: jobDetail }, whole, role) as JobDetail,
	}));

	const fetched: Fetched[] = [];
	for (const [shown, same] of Map.groupBy(views, ({ detail }) => JSON.stringify(detail))) {
		const { role, detail } = same[0]!;
		const context = { caller: { role }, signal: new AbortController().signal } as CallContext;
		const texts = [shown, jobResultText(detail, { colors: { bold: String } })];
		for (const format of ["csv", "html"] as const)
			texts.push(
				Buffer.from(
					(await new JobReports(async () => []).file(detail, format, context)).base64,
					"base64",
				).toString(),
			);
		fetched.push({ answer: detail.answer as unknown as StudyAnswer, texts });
	}
	return fetched;
}
