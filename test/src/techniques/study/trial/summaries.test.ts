/** The trial of exact jobs that are not studies, such as trainings and MPC programs. */
import { expect, it } from "vitest";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import type { DerivationKeys } from "#src/data/features/derivationKeys.ts";
import type { OtherJob, Summary } from "#src/techniques/study/trial/question.ts";
import { jobOf, schemaOf, TABLES, type Table, tryOn } from "./trying.ts";

const { age, sex, bili, albumin, protime } = TABLES.pbc as Table;
const table = { age, sex, bili, albumin, protime } as Table;
const schema = schemaOf(table);
/** One patient has the highest bilirubin, 28. */
const WITHOUT_ONE = "bili < 28";

function summarize(keys: DerivationKeys, conditions?: Summary["conditions"]): Summary {
	return { description: effectiveSchema(schema, keys, "statistics"), columns: undefined, conditions };
}

function deriveLabel(expression: string): Summary {
	return summarize({ derive: [{ name: "y", expression, bounds: [0, 100] }], label: "y", features: ["sex"] });
}

const accept = (job: Summary | { study: ReturnType<typeof jobOf> }): OtherJob[] => [
	{ title: "job first", isAccepted: true, ...job },
];

async function findIn(job: Summary, others: OtherJob[] = [], records = table): Promise<string> {
	const outcome = await tryOn(records, { ...job, dataset: "t", smallestCell: 10 }, others);
	expect(outcome).toMatchObject({ flaggedAnalyses: [] });
	expect(outcome).not.toHaveProperty("acceptanceNote");
	return outcome.findings.join(" ");
}

it("flags a derived label that is zero for all but one patient", async () => {
	expect(await findIn(deriveLabel("case when bili = 28 then albumin else 0 end"))).toMatch(
		/`y` in this job is the same for all but 1 of your records/,
	);
});

it("flags a derived label that singles out a patient within the level of a feature", async () => {
	const other = sex![bili!.indexOf(28)] === "f" ? "m" : "f";
	const expression = `case when sex = '${other}' or bili = 28 then age else 0 end`;
	expect(await findIn(deriveLabel(expression))).toMatch(/Within a group of .*1 of your records/);
});

it("flags a cohort of a few patients", async () => {
	expect(await findIn(summarize({ where: "bili > 25" }))).toMatch(/cover only \d of your records/);
});

it("checks the cohort of a job that only counts", async () => {
	const count = (keys: DerivationKeys) => ({ ...summarize(keys), columns: [] });
	expect(await findIn(count({ where: "age > 50" }), accept(count({})))).toBe("");
	expect(await findIn(count({ where: WITHOUT_ONE }), accept(count({})))).toMatch(/differ by 1 of/);
});

it("flags cohorts that differ by one patient, in either order and across techniques", async () => {
	const [whole, narrowed] = [summarize({}), summarize({ where: WITHOUT_ONE })];
	const study = jobOf(schema, { analyses: [{ kind: "glm", formula: "age ~ albumin", where: WITHOUT_ONE }] });
	const program = summarize({}, [{ column: "bili", between: [0, 27] }]);
	for (const [job, other] of [
		[narrowed, whole],
		[whole, narrowed],
		[whole, { study }],
		[program, whole],
		[whole, program],
	] as const)
		expect(await findIn(job, accept(other))).toMatch(/differ by 1 of your records/);
});

it("flags a registered column after a job with its near copy", async () => {
	const copy = deriveLabel("albumin + case when bili = 28 then 1 else 0 end");
	expect(await findIn(summarize({}), accept(copy))).toMatch(/differ for only 1 of your records/);
});

it("passes ordinary cohorts, conditions and derived columns", async () => {
	const ordinary = [
		summarize({}),
		summarize({ where: "age > 50", label: "bili" }),
		deriveLabel("bili / albumin"),
		summarize({}, [{ column: "sex", equals: "f" }]),
	];
	for (const job of ordinary) expect(await findIn(job, ordinary.flatMap(accept))).toBe("");
});

it("passes a registered column's outlier, unless the job has a cohort", async () => {
	const records = { ...table, bili: age!.map((_, row) => (row === 0 ? 28 : 1)) };
	const others = accept(summarize({ where: "age > 50" }));
	expect(await findIn(summarize({}), others, records)).toBe("");
	expect(await findIn(summarize({ where: "age > 40" }), [], records)).toMatch(/leverage/);
});
