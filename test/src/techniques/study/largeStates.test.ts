/** Studies whose totals and answers are far larger than a network message. */
import { expect, test } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { JobReports } from "#node/jobs/reporting/jobReports.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { KaplanMeier } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { planOf, recordsOfSites } from "./pooledTable.ts";
import { detailOfStudy } from "./presentation/jobDetail.ts";
import { runStudy } from "./wholeStudy.ts";

const ARMS = ["control", "low", "high"];
const CURVES = { kind: "kaplan_meier", time: "time", event: "died", by: "arm", revealTimes: true };

function trialOf(lastTime: number, analyses: readonly object[]): ResolvedStudyJob {
	const columns = {
		time: { kind: "number", bounds: [0, lastTime] },
		died: { kind: "yes-no" },
		arm: { kind: "category", values: ARMS },
	};
	const schema = datasetSchemaShape.parse({ name: "trial", features: { scale: "symmetric", columns } });
	const job = {
		name: "trial",
		technique: "study",
		data: { set: "trial" },
		privacy: { mechanism: "none" },
		analyses,
	};
	return resolveSpecification(asProposed(checkAnyJob(job)), schema) as ResolvedStudyJob;
}

/** Each arm has one record at each time from 1 on. */
function recordsOf(job: ResolvedStudyJob, length: number): Promise<CodedRecords[]> {
	const lines = Array.from(
		{ length },
		(_, i) => `${1 + Math.floor(i / 3)},${i % 5 < 3 ? "yes" : "no"},${ARMS[i % 3]}`,
	);
	return recordsOfSites(job, ["time,died,arm", ...lines]);
}

test("fits a model after curves whose totals exceed 1 MiB", { tags: "slow" }, async () => {
	const job = trialOf(240, [CURVES, { kind: "cox", formula: "Surv(time, died) ~ arm" }]);
	const { analyses } = await runStudy(job, planOf(job), await recordsOf(job, 300));
	expect(analyses).toMatchObject([
		{ step: 0.01, records: 300 },
		{ records: 300, events: 180 },
	]);
});

test("reports curves with a point in all 120,000 intervals", { tags: "slow" }, async () => {
	const job = trialOf(40_000, [{ ...CURVES, step: 1 }]);
	const answer = await runStudy(job, planOf(job), await recordsOf(job, 120_000));
	const { curves } = answer.analyses[0] as KaplanMeier;
	expect(curves.map(({ points }) => points.length)).toEqual([40_000, 40_000, 40_000]);

	const detail = detailOfStudy({ job, answer });
	const context = { caller: { role: "admin" }, signal: new AbortController().signal } as CallContext;
	const report = async (format: "html" | "pdf" | "csv") =>
		atob((await new JobReports(async () => []).file(detail, format, context)).base64);
	expect((await report("csv")).match(/,survival,/g)).toHaveLength(120_000);
	expect(await report("html")).toContain("Survival curves of arm: control");
	expect(await report("pdf")).toMatch(/^%PDF/);
});

test("refuses one more interval", () => {
	expect(() => trialOf(40_001, [{ ...CURVES, step: 1 }])).toThrow("more than 40000 intervals");
});
