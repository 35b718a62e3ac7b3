/**
 * Searches the results of exact programs and trainings for a planted patient. These jobs hide small groups while they
 * compute. Studies pass a gate, which has [its own test](../src/techniques/study/gate/plantedPatient.test.ts).
 */
import { afterAll, expect, it } from "vitest";
import { exactTrainingSchema, planExactJob } from "#src/techniques/training/job/exactTraining.ts";
import type { GeneratedJob } from "./generator/jobs.ts";
import type { Table } from "./generator/tables.ts";
import { runInProcess } from "./runners/inProcess.ts";
import { Sites } from "./runners/sites.ts";

/** All other ages are whole numbers up to 120, so the patient is alone in the last of `AGES`. */
const PLANTED = { age: "119.731", cost: "987654.321" };
const AGES = [{ column: "age", edges: [0, 60, 119.5, 119.9] }];
const TABLE: Table = { units: 150, label: "binary", hasPersons: false, cells: "clean", planted: PLANTED };
const EXACT = { name: "planted", data: { set: "patients" }, privacy: { mechanism: "none" } };
const COST = { column: "cost", bounds: [0, 1e6] };
const AGE = { column: "age", bounds: [0, 120] };

const sites = new Sites();
afterAll(() => sites.remove());

async function listShown(file: object): Promise<string[]> {
	const texts: string[] = [];
	const job = { file, table: TABLE, members: 3, stretched: [] } as GeneratedJob;
	expect(await runInProcess(job, sites, undefined, (text) => texts.push(text))).toEqual({ end: "completed" });
	for (const text of texts) expect(text).not.toMatch(/(?<![\d.])(119\.73|987,?654)/);
	return texts;
}

function runProgram(program: object): Promise<string[]> {
	return listShown({ ...EXACT, technique: "secure_mpc", protocol: "secret_sharing", program });
}

it.each([
	{ name: "sum", ...COST },
	{ name: "mean", ...COST },
	{ name: "variance", ...COST },
	{ name: "correlation", columns: [AGE, COST] },
	{ name: "linear_regression", target: COST, features: [AGE] },
])("the program $name shows none of the patient's values", async (program) => {
	await runProgram(program);
});

it.each([
	{ name: "histogram", by: AGES },
	{ name: "group_by", by: AGES, ...COST },
])("the program $name hides the patient's group", async (program) => {
	const [detail] = await runProgram(program);
	const sizes: (number | null)[] = JSON.parse(detail!).answer.groups.map(({ records }: never) => records);
	// Otherwise the program `mean` would give the patient by subtraction.
	expect(sizes).toEqual([expect.any(Number), null, null]);
});

it("a training without noise shows none of the patient's values", async () => {
	await listShown(planExactJob(exactTrainingSchema.parse(EXACT)).job);
});
