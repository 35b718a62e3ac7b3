import { describe, expect, test } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import type { JobDetail, RoundView } from "#node/api/jobs/jobs.ts";
import { fieldRows } from "#node/jobs/reporting/fieldRows.ts";
import { JobReports } from "#node/jobs/reporting/jobReports.ts";
import { learningFigures } from "#node/jobs/reporting/learning.ts";
import { escapeXml } from "#src/charts/svg.ts";
import { fittedTables } from "#src/documents/columnWidths.ts";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import { detailOfStudy } from "#test/src/techniques/study/presentation/jobDetail.ts";
import { ANALYSES, finishedStudy } from "#test/src/techniques/study/presentation/studies.ts";

const HOSTILE = '=1+1,"<script>alert(1)</script>';
const study = finishedStudy(ANALYSES);
const job = detailOfStudy(study);
const curve = { title: "Curves", caption: "", svg: "<svg/>" };
const reports = new JobReports(async () => [curve]);
const as = (role: string) => ({ caller: { role }, signal: new AbortController().signal }) as CallContext;

async function textOf(detail: JobDetail, format: "html" | "csv" | "pdf"): Promise<string> {
	return Buffer.from((await reports.file(detail, format, as("auditor"))).base64, "base64").toString();
}

describe("the report of a study", () => {
	test("is HTML with a figure for each fit and curve, which loads nothing", async () => {
		const html = await textOf(job, "html");
		expect(html.match(/<svg /g)).toHaveLength(3);
		expect(html).toContain("0.71 (0.55 to 0.92)");
		expect(html).toContain("no differential privacy");
		for (const { what } of job.disclosure!.items) expect(html).toContain(escapeXml(what));
		expect(html.split("which can reveal single records")).toHaveLength(2);
		expect(html).not.toMatch(/<script|src=|href="[^#]/);
	});

	test("is CSV with every digit, and negative numbers as they are", async () => {
		const { estimate, standardError } = (study.answer.analyses[3] as CoxFit).coefficients[0]!;
		expect(estimate).toBeLessThan(0);
		const lines = (await textOf(job, "csv")).split("\r\n");
		expect(lines.join("\n")).toContain("\n4,,cox,event,,1,");
		expect(lines[0]).toContain("quantity,term,level,group,time,estimate,standardError");
		expect(lines.join("\n")).toContain(`\n4,,cox,coefficient,horThyes,,,,${estimate},${standardError},`);
	});

	test("is a PDF whose figures are vectors", { tags: ["slow"] }, async () => {
		const pdf = await textOf(job, "pdf");
		expect(pdf).toMatch(/^%PDF-1.7/);
		expect(pdf.match(/\/S \/Figure/g)).toHaveLength(3);
		expect(pdf).not.toContain("/Subtype /Image");
	});

	test("keeps a level's name as text", async () => {
		const answer = JSON.parse(JSON.stringify(study.answer).replaceAll('"yes"', JSON.stringify(HOSTILE)));
		const hostile = detailOfStudy({ ...study, answer });
		const html = await textOf(hostile, "html");
		expect(html).toContain("&#60;script&#62;");
		expect(html).not.toContain("<script");
		expect(await textOf(hostile, "csv")).toContain(`,"'=1+1,""<script>`);
	});

	test("is refused until the job has completed", async () => {
		await expect(textOf({ ...job, state: "running" }, "html")).rejects.toMatchObject({
			code: "job.not_finished",
		});
	});
});

test("only roles that may export a model get its curves", async () => {
	const trained = { ...job, answer: undefined, model: job.id };
	expect(await reports.figures(trained, as("data_scientist"))).toEqual([curve]);
	expect(await reports.figures(trained, as("auditor"))).toEqual([]);

	const naming = new JobReports(async (_, hasOwnNames) => (hasOwnNames ? [curve] : []));
	expect(await naming.figures(trained, as("admin"), true)).toEqual([curve]);
	expect(await naming.figures(trained, as("admin"))).toEqual([]);
	expect(await naming.figures(trained, as("data_scientist"), true)).toEqual([]);
});

test("another job's CSV lists its answer and its metrics, except those that are mostly noise", () => {
	const history = [{ accuracy: 0.5, tooNoisy: true }, { accuracy: 0.9 }].map(
		(one, round) => ({ ...one, round }) as RoundView,
	);
	const answer = { groups: [{ value: -1 / 3, interval: [-1, 2] }] };
	expect(fieldRows({ ...job, answer, history }).slice(1)).toEqual([
		["groups", 1, "value", -1 / 3],
		["groups", 1, "interval.lower", -1],
		["groups", 1, "interval.upper", 2],
		["rounds", 1, "accuracy", 0.9],
	]);
	expect(learningFigures({ ...job, history })).toEqual([]);
});

test("a curve and a CSV name the cap of a private regression's final error", () => {
	const measured = { meanError: 9, meanErrorInterval: [8, 10] };
	const history = [{ ...measured, round: 0 }] as RoundView[];
	const finalEvaluation = { ...measured, round: 5, errorCap: 64, coversSampling: true } as RoundView;
	const trained = { ...job, history, finalEvaluation };
	expect(learningFigures(trained)).toMatchObject([{ title: expect.stringContaining("errors capped at 64") }]);
	expect(fieldRows(trained)).toContainEqual(["rounds", 5, "errorCap", 64]);
});

test("a wide table is split, and loses no column", () => {
	const columns = Array.from({ length: 41 }, (_, at) => `group ${at}`);
	const parts = fittedTables({ kind: "results", title: "Wide", columns, rows: [columns] });
	expect(parts.length).toBeGreaterThan(1);
	expect(parts.every((part) => part.columns[0] === "group 0")).toBe(true);
	expect(parts.flatMap(({ rows }) => rows[0]!.slice(1))).toEqual(columns.slice(1));
});
