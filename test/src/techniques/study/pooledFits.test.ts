/** Exact studies from CSV files and schemas as users write them, against statsmodels and lifelines. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "../../../../src/catalog/specification.ts";
import { datasetSchemaShape } from "../../../../src/data/schema.ts";
import type { SumPlan } from "../../../../src/jobs/sumRounds.ts";
import type {
	CoxFit,
	GlmFit,
	KaplanMeier,
	TableOne,
} from "../../../../src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "../../../../src/techniques/study/job/studyJob.ts";
import { studies } from "../../../../src/techniques/study/technique.ts";
import { recordsIn, unread } from "../../../node/data/reading.ts";
import { codesOf, expectAgreement } from "./regression/fitting.ts";
import { runStudy } from "./wholeStudy.ts";

const vector = (name: string) => readFileSync(new URL(`../../../vectors/study/${name}`, import.meta.url));
const POOLED = JSON.parse(String(vector("pooled.json")));
const [HEADER, ...LINES] = String(gunzipSync(vector("pooled.csv.gz")))
	.trim()
	.split("\n");
const ORGANIZATIONS = ["a", "b", "c", "d"];
const WHO = {
	participants: 4,
	minimumSurvivors: 4,
	corruption: 0,
	largestSize: 128,
	organizations: ORGANIZATIONS,
};
const DATE = { kind: "date", bounds: ["2019-01-01", "2035-01-01"] };
const COLUMNS = {
	age: { kind: "number", bounds: [0, 120], missing: 60 },
	stage: { kind: "category", values: ["I", "II", "III", "IV"] },
	smoker: { kind: "yes-no", missing: "no" },
	start: DATE,
	stop: DATE,
	visits: { kind: "number", bounds: [0, 1000] },
	w: { kind: "number", bounds: [0, 10] },
};
const DERIVE = {
	days: { expression: "stop - start", bounds: [0, 5000] },
	coded: { expression: "if(status == 'dead', 2, 1)", bounds: [1, 2] },
};
const TERMS = "~ age + stage + smoker";
const GLMS = [
	{ kind: "glm", family: "binomial", formula: `status ${TERMS}` },
	{ kind: "glm", family: "poisson", formula: `visits ${TERMS}`, offset: "log(days)", weights: "w" },
	{ kind: "glm", family: "gaussian", formula: `log(days) ${TERMS}`, weights: "w" },
];

const folder = mkdtempSync(join(tmpdir(), "althing-study-"));
afterAll(() => rmSync(folder, { recursive: true }));

async function answersTo(analyses: readonly object[], patient: object = { ignore: ["patient"] }) {
	const schema = datasetSchemaShape.parse({
		name: "trial",
		label: { kind: "class", column: "status", classes: ["dead", "alive"] },
		features: { scale: "unit", columns: COLUMNS },
		...patient,
	});
	const data = { set: "trial", derive: DERIVE };
	const job = checkAnyJob({ name: "s", technique: "study", data, privacy: { mechanism: "none" }, analyses });
	const spec = resolveSpecification(job, schema) as ResolvedStudyJob;
	const parts = ORGANIZATIONS.map((name, index) => {
		const path = join(folder, `${name}.csv`);
		writeFileSync(path, [HEADER, ...LINES.slice(100 * index, 100 * (index + 1))].join("\n"));
		return recordsIn(unread(path), spec.data.description);
	});
	const plan = studies.jobPlan(spec, WHO, studies.plan(spec, WHO)) as SumPlan;
	return (await runStudy(spec, plan, await Promise.all(parts))).analyses;
}

describe("an exact study of files with missing values", { tags: "slow" }, () => {
	it.each([
		["model", "model", undefined],
		["robust", "robust", undefined],
		["clustered", undefined, { person: "patient" }],
	])("agrees with statsmodels, with %s errors", async (name, errors, patient) => {
		const analyses = GLMS.map((glm) => ({ ...glm, ...(errors && { errors }) }));
		for (const fit of (await answersTo(analyses, patient)) as GlmFit[]) {
			expect(fit).toMatchObject({ errors: name, records: POOLED.records, dropped: 400 - POOLED.records });
			expectAgreement(fit, POOLED.glm[`${fit.family} ${name}`]);
		}
	});

	it("agrees with lifelines", async () => {
		const [cox, { curves, logRank }] = (await answersTo([
			{ kind: "cox", formula: `Surv(days, status) ${TERMS}` },
			{ kind: "kaplan_meier", time: "days", event: "status", by: "smoker" },
		])) as [CoxFit, KaplanMeier];
		expectAgreement(cox, POOLED.cox);
		expect(cox.concordance).toBeCloseTo(POOLED.cox.concordance, 8);
		expect(logRank!.statistic).toBeCloseTo(POOLED.curves.logRank, 8);
		expect(curves[1]!.median.estimate).toBe(POOLED.curves.median);
		for (const [time, ...expected] of POOLED.curves.points as number[][]) {
			const { estimate, lower, upper } = curves[1]!.points.find((point) => point.time === time)!;
			expect([estimate, lower, upper]).toEqual(expected.map((value) => expect.closeTo(value, 8)));
		}
	});

	it("takes 1 and 2 as a binomial outcome, and warns of unlisted groups", async () => {
		const [fit, table] = (await answersTo([
			{ kind: "glm", family: "binomial", formula: `coded ${TERMS}` },
			{ kind: "table_one", by: "stage", columns: ["age", "start", "status"] },
		])) as [GlmFit, TableOne];
		expectAgreement(fit, POOLED.glm["binomial model"]);
		expect(codesOf(fit)).toEqual(["study.outside_bounds"]);
		expect(table.rows.map(({ kind }) => kind)).toEqual(["number", "date", "category"]);
		expect(table.warnings).toMatchObject([{ message: expect.stringContaining('"stage"') }]);
	});
});
