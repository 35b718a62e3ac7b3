/** An exact study of a REDCap export whose values exceed the dictionary's validation ranges. */
import { describe, expect, it } from "vitest";
import { readSchemaFile } from "#node/cli/data/schemaFile.ts";
import type { CoxFit, StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import { studyTable } from "#src/techniques/study/rounds/studyTable.ts";
import { coxDesignOf } from "#src/techniques/study/survival/coxModel.ts";
import { scratch } from "#test/node/data/files/tables.ts";
import { planOf, recordsOfSites } from "./pooledTable.ts";
import { jobOf, type Study, schemaOf, tryOn } from "./trial/trying.ts";
import { runStudy } from "./wholeStudy.ts";

const { saved } = scratch();

const fraction = (row: number, step: number) => ((row + 1) * step) % 1;
const RECORDS = Array.from({ length: 400 }, (_, row) => {
	const creatinine = Number((0.4 + 7 * fraction(row, Math.SQRT2) ** 4).toFixed(2));
	const survived = (-Math.log(fraction(row, Math.E)) * 900) / Math.exp(0.3 * creatinine);
	const followed = 3000 * fraction(row, Math.PI);
	return {
		record_id: row + 1,
		creatinine,
		days: Math.ceil(Math.min(survived, followed)),
		died: Number(survived <= followed),
		grade: row % 4,
		seen: `${2018 + (row % 5)}-03-01`,
		form_complete: 2,
	};
});
type Records = readonly Record<string, string | number>[];

const SOFT = { creatinine: "0.5,2", days: "0,1000", grade: "0,2", seen: "2020-01-01,2021-12-31" };
const WIDE = { creatinine: "0,20", days: "0,5000", grade: "0,3", seen: "2000-01-01,2030-12-31" };

async function study(ranges: typeof SOFT, keys: Study, records: Records = RECORDS) {
	const dictionary = saved(`field_name,form_name,section,type,label,choices,note,check,min,max,identifier
record_id,form,,text,ID,,,,,,
creatinine,form,,text,Creatinine,,,number,${ranges.creatinine},
days,form,,text,Days,,,integer,${ranges.days},
died,form,,yesno,Died,,,,,,
grade,form,,text,Grade,,,integer,${ranges.grade},
seen,form,,text,Seen,,,date_ymd,${ranges.seen},`);
	const { description } = await readSchemaFile(dictionary);
	const spec = jobOf(description, keys);
	const lines = records.map((record) => Object.values(record).join());
	return runStudy(
		spec,
		planOf(spec),
		await recordsOfSites(spec, [Object.keys(records[0]!).join(), ...lines]),
	);
}

const COX = { kind: "cox", formula: "Surv(days, died) ~ creatinine" };
const hazardRatio = ({ analyses }: StudyAnswer) => (analyses[0] as CoxFit).coefficients[0]!.ratio!.estimate!;
const messagesOf = ({ warnings = [] }: StudyAnswer) => warnings.map(({ message }) => message).join("\n");

/** Returns every estimate, standard error, mean, median and count of records, in order. */
function listNumbers({ analyses }: StudyAnswer): number[] {
	const numbers: number[] = [];
	JSON.stringify(analyses, (key, value) => {
		if (key === "refused") throw new Error(value.reason);
		if (key === "pearson" || key === "means") return undefined;
		if (["estimate", "standardError", "mean", "median", "records"].includes(key)) numbers.push(value);
		return value;
	});
	return numbers;
}

function expectSameNumbers(found: StudyAnswer, wanted: StudyAnswer): void {
	const expected = listNumbers(wanted).map((value) => (value === null ? null : expect.closeTo(value, 5)));
	expect(listNumbers(found)).toEqual(expected);
}

describe("values outside the bounds", () => {
	it("give the hazard ratio of the recorded values", async () => {
		const keys = { analyses: [COX] };
		const kept = await study(SOFT, keys);

		expect(hazardRatio(kept)).toBeCloseTo(hazardRatio(await study(WIDE, keys)), 6);
		expect(hazardRatio(kept)).toBeCloseTo(Math.exp(0.3), 1);
		expect(messagesOf(kept)).toMatch(/"creatinine" are outside its bounds, and were used as recorded/);
		expect(messagesOf(kept)).toMatch(/"days" are above its upper bound, and were used as recorded/);
	});

	it("change no result of a summary, a model or a derived column", async () => {
		const analyses = [
			{ kind: "table_one", by: "died", columns: ["creatinine", "seen", "doubled"] },
			{ kind: "glm", formula: "log(creatinine) ~ days + grade" },
			{ kind: "glm", family: "poisson", formula: "grade ~ doubled", offset: "log(days)" },
			{ kind: "propensity", formula: "died ~ creatinine", name: "ipw" },
			{ ...COX, kind: "meta_analysis" },
		];
		const keysWith = (bounds: number[]) => ({
			analyses,
			derive: { doubled: { expression: "2 * creatinine", bounds } },
		});
		expectSameNumbers(await study(SOFT, keysWith([1, 4])), await study(WIDE, keysWith([0, 40])));
	});

	it("are missing as levels, with a remedy that keeps them", async () => {
		const analyses = [{ kind: "glm", formula: "died ~ factor(grade)" }];
		const dropped = await study(SOFT, { analyses });
		expect(dropped.analyses[0]).toMatchObject({ records: 300, dropped: 100 });
		expect(messagesOf(dropped)).toContain("unless the job lists them under `levels`");

		const listed = await study(SOFT, { analyses, levels: { grade: [0, 1, 2, 3] } });
		expectSameNumbers(listed, await study(WIDE, { analyses }));
		const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
		const clamping = {
			analyses: [{ kind: "table_one", columns: ["grade"] }],
			levels: { grade: [0, 3] },
			privacy,
		};
		await expect(study(SOFT, clamping as Study)).rejects.toThrow("within the bounds");
	});

	it("are censored with a warning where times are summed on a grid", async () => {
		const analyses = [
			{ kind: "kaplan_meier", time: "days", event: "died" },
			{ ...COX, baseline: "common" },
		];
		const { warnings } = await study(SOFT, { analyses });
		expect(warnings!.filter(({ code }) => code === "study.late_times")).toHaveLength(2);
	});

	const withOutliers = (creatinine: number, count = 1) =>
		RECORDS.map((one, row) => (row < count ? { ...one, creatinine } : one));
	const TABLE = { kind: "table_one", columns: ["creatinine", "days"] };
	const FAR = expect.stringContaining('"creatinine" is far outside its bounds');

	it.each([
		[152, 1],
		[99_999, 10],
	])("are summed in Table 1 if they are %d in %d records", async (value, count) => {
		const records = withOutliers(value, count);
		const mean = records.reduce((sum, one) => sum + one.creatinine, 0) / records.length;

		expect((await study(SOFT, { analyses: [TABLE] }, records)).analyses[0]).toMatchObject({
			rows: [{ overall: { mean: expect.closeTo(mean, 4) } }, { kind: "number" }],
		});
	});

	it.each([
		[153, 1, undefined],
		[-1e12, 9, undefined],
		[99_999, 12, "died"],
	])("withhold their column of Table 1 if they are %d in %d records, by %s", async (value, count, by) => {
		const analyses = [{ ...TABLE, ...(by && { by }) }];

		expect((await study(SOFT, { analyses }, withOutliers(value, count))).analyses[0]).toMatchObject({
			rows: [{ kind: "withheld", reason: FAR }, { kind: "number" }],
		});
	});

	it.each([99_999, -99_999])(
		"refuse a model that one of %d dominates, with a remedy that works",
		async (code) => {
			const analyses = [COX, { kind: "glm", formula: "creatinine ~ grade" }];
			const refused = { refused: { code: "study.disclosive", reason: FAR } };
			expect((await study(SOFT, { analyses }, withOutliers(code))).analyses).toMatchObject([
				refused,
				refused,
			]);

			const where = "creatinine > 0 and creatinine < 100";
			const kept = await study(SOFT, { analyses, where }, withOutliers(code));
			expect(kept.analyses).toMatchObject([{ records: 399 }, { records: 399 }]);
		},
	);

	it("refuse an analysis whose sums cannot hold them", async () => {
		expect((await study(SOFT, { analyses: [COX] }, withOutliers(1e12))).analyses[0]).toMatchObject({
			refused: { code: "study.overflow", reason: expect.stringContaining("far outside") },
		});
	});
});

describe("the trial", () => {
	const within = {
		y: RECORDS.map(({ died }) => died),
		x: RECORDS.map((_, row) => 100 * fraction(row, Math.E)),
	};
	const schema = schemaOf(within);
	const job = jobOf(schema, { analyses: [{ kind: "glm", formula: "y ~ x" }] });
	const earlier = [{ title: "earlier", isAccepted: true, study: { ...job, revision: 4 as const } }];

	it("flags a few values that an earlier study clamped, because the difference reveals them", async () => {
		const { findings } = await tryOn({ ...within, x: within.x.with(7, 130) }, job, earlier);
		expect(findings.join()).toMatch(
			/differ for only 1 of your records\. .*same column differently.*clamping/,
		);
	});

	it.each([
		{ kind: "glm", formula: "y ~ x" },
		{ kind: "table_one", columns: ["x"] },
	])("flags one value that dominates a $kind, however narrow the bounds are", async (analysis) => {
		const narrow = { ...within, x: within.x.map((x) => x / 50) };
		const job = jobOf(schemaOf(narrow), { analyses: [analysis] });

		expect((await tryOn(narrow, job)).findings).toEqual([]);
		expect((await tryOn({ ...narrow, x: narrow.x.with(7, 150) }, job)).findings.join()).toContain(
			"single out 1",
		);
	});

	it("passes the same study if no value is outside", async () => {
		expect((await tryOn(within, job, earlier)).findings).toEqual([]);
	});
});

describe("a private study, which scales its sums by the bounds,", () => {
	const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
	const schema = schemaOf({ x: [0, 5], died: [0, 1] });
	const build = (analysis: object, keys: object) =>
		studyOf(jobOf(schema, { analyses: [analysis], ...keys } as Study));
	const readTable = ({ columns }: ReturnType<typeof studyOf>) =>
		studyTable({ rows: 1, codesOf: (name) => () => (name === "x" ? 9 : 1) }, columns, 0);

	it.each([
		[{ privacy }, 5],
		[{}, 9],
	])("clamps a value, unlike an exact one: %j", (keys, value) => {
		const study = build({ kind: "table_one", columns: ["x"] }, keys);
		expect([...readTable(study).values("x")]).toEqual([value]);
	});

	it.each([
		[{ privacy }, 5, 0],
		[{}, 9, 1],
	])("censors a time at its bound, unlike an exact one: %j", (keys, time, event) => {
		const cox = { kind: "cox", formula: "Surv(x, died) ~ x" } as const;
		const study = build(cox, keys);
		const frame = coxDesignOf(cox, study.setting).frame(readTable(study));
		expect([frame.time[0], frame.y[0]]).toEqual([time, event]);
	});
});
