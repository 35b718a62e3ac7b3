/** `althing train` with persons, cohorts and derived columns, against a running node. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

/** Each cell of a count has Laplace noise of scale 25. Two cells exceed this bound in 7 of a million runs. */
const MAX_COUNT_ERROR = 350;

let fleet: Fleet;
let node: FleetNode;

beforeAll(async () => {
	fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 24, delta: 1e-4 } }));
	node = fleet.node(0);
});

afterAll(() => fleet?.end());

async function written(name: string, lines: readonly string[]): Promise<string> {
	const path = join(node.directory, name);
	await writeFile(path, `${lines.join("\n")}\n`);
	return path;
}

/** Each patient has three visits. One more has 1,000 that nobody else's resemble. */
function visits(prefix: string, patients: number): string[] {
	const usual = Array.from({ length: 3 * patients }, (_, i) => {
		const age = 20 + ((i * 37) % 71) + (i % 97) / 100;
		return [`${prefix}${i % patients}`, age, ["icu", "cardio"][i % 2], age > 55 ? "up" : "down"].join();
	});
	return ["patient_id,age,ward,trend", ...usual, ...Array(1000).fill(`${prefix}X,9000,ISOLATION,ODD`)];
}

async function althing(...args: string[]) {
	return JSON.parse((await runCli(["--json", "--data-dir", node.directory, ...args])).stdout);
}

const train = (file: string, ...flags: string[]) =>
	althing("train", file, "--epsilon", "4", "--output", `${file}.model`, "--force", ...flags);

it("learns per person, and releases nothing of a person with 1,000 extreme rows", async () => {
	const file = await written("visits.csv", visits("P", 1500));
	const trained = await train(file, "--label", "trend", "--event", "up");
	expect(trained).toMatchObject({
		unit: "person",
		rowsPerPerson: 8,
		epsilon: { description: 0.68, size: 0.04, training: expect.closeTo(3.5, 1) },
		budget: { unit: "person" },
	});
	expect(trained.budget.spent).toBeLessThanOrEqual(4);
	expect(trained.accuracy).toBeGreaterThan(0.75);
	const { records } = await node.call("data.show", { name: "visits" });
	// The noise can move a bound, but the upper one stays below the extreme person's 9,000.
	const bounds = [expect.toBeOneOf([0, -128]), expect.toBeOneOf([2048, 4096])];
	expect(records).toMatchObject({
		person: "patient_id",
		features: { columns: [{ bounds }, { values: ["cardio", "icu"] }, { values: ["down", "up"] }] },
	});
	expect(trained.warnings).toEqual(
		expect.arrayContaining([
			expect.stringMatching(/are clamped: 1000 in "age"/),
			expect.stringMatching(/unlisted values: 1000 in "ward" \(2 kept\)/),
		]),
	);
	for (const { path } of trained.files)
		expect(await readFile(path, "latin1")).not.toMatch(/ISOLATION|1000 in "/);
	expect(await readFile(join(`${file}.model`, "model-card.md"), "utf8")).toMatch(
		/epsilon 4 per person.*its number of persons rounded/s,
	);

	const flags = ["--derive", "old:0..1=case when age > 30 then age / 100 end", "--label", "old"];
	const again = await train(
		file,
		...flags,
		"--where",
		"ward=icu",
		"--features",
		"age",
		"--model",
		"boosted_trees",
		"--rows-per-person",
		"2",
	);
	expect(again).toMatchObject({
		dataset: "visits-2",
		unit: "person",
		rowsPerPerson: 2,
		epsilon: { size: 0.04 },
	});
	// 750 of the 1,501 patients are in the ward.
	expect(Math.abs(again.cohort.size - 750)).toBeLessThan(MAX_COUNT_ERROR);
	expect(await train(file, "--label", "trend", "--person", "age")).toMatchObject({
		detail: expect.stringContaining('which identifies persons by "patient_id"'),
		facts: { epsilonSpent: 0 },
	});
	const { differences, charges } = await node.call("budget.audit", {});
	expect({ differences, open: charges.open }).toEqual({ differences: [], open: 0 });
});

it("trains a cohort on a derived label, and its model predicts from the file's columns", async () => {
	const rows = Array.from({ length: 4000 }, (_, i) => {
		const [weight, height] = [50 + ((i * 37) % 61) + (i % 89) / 100, 1.5 + ((i * 13) % 41) / 100];
		return [
			`MRN-${100_000 + (i % 2000)}`,
			weight,
			height,
			["east", "west"][i % 2],
			(4 * weight) / height ** 2 - 110,
		].join();
	});
	const file = await written("bodies.csv", ["mrn,weight,height,wing,risk", ...rows]);
	const flags = ["--derive", "ill=risk > 0", "--label", "ill", "--features", "bmi", "--no-person"];
	const bmi = "weight / (height * height)";
	for (const [code, detail, ...more] of [
		["train.bad_declaration", "bmi:MIN..MAX=", "--derive", `bmi=${bmi}`],
		["expression.invalid", "--where: ", "--derive", `bmi:10..50=${bmi}`, "--where", "wing = 'north'"],
	])
		expect(await train(file, ...flags, ...more)).toMatchObject({
			code,
			detail: expect.stringContaining(detail!),
			facts: { epsilonSpent: 0 },
		});
	const trained = await train(file, ...flags, "--derive", `bmi:10..50=${bmi}`, "--where", "wing = 'east'");
	expect(trained.accuracy).toBeGreaterThan(0.75);
	expect(Math.abs(trained.cohort.size - 2000)).toBeLessThan(MAX_COUNT_ERROR);
	expect(trained.warnings).toContainEqual(
		expect.stringMatching(/"mrn" looks like an identifier.*--person mrn/),
	);
	for (const { path } of trained.files) expect(await readFile(path, "latin1")).not.toContain("looks like");
	const asked = await written("asked.csv", ["weight,height", "50,1.9", "110,1.5"]);
	expect((await althing("model", "predict", trained.job, asked)).classes).toEqual(["no", "yes"]);
});

it("trains on the labelled rows, and charges one budget whichever label is chosen", async () => {
	const rows = Array.from({ length: 3000 }, (_, i) => {
		const depth = 100 + i / 7;
		return [depth, i % 3 === 0 ? "" : depth / 10, i % 5 === 0 ? "NA" : depth > 300 ? "YES" : "NO"].join();
	});
	const file = await written("wells.csv", ["depth,heat,dry", ...rows]);
	const heat = await train(file, "--label", "heat");
	expect(heat.warnings).toContainEqual(
		expect.stringContaining("missing in 1000 of 3000 records, which are left out"),
	);
	expect(Math.abs(heat.cohort.size - 2000)).toBeLessThan(MAX_COUNT_ERROR);
	const card = await readFile(join(`${file}.model`, "model-card.md"), "utf8");
	expect(card).not.toContain("whether any label is missing");
	expect(heat.cost).toMatchObject({
		epsilon: 4,
		parts: [{ kind: "training" }, { kind: "schema" }, { kind: "count" }],
	});
	expect(card).not.toContain("1000 of");
	const dry = await train(file, "--label", "dry", "--categories", "dry=NO,YES");
	expect(Math.abs(dry.cohort.size - 2400)).toBeLessThan(MAX_COUNT_ERROR);
	expect(dry.accuracy).toBeGreaterThan(0.75);
	expect(dry.budget.spent).toBeGreaterThan(heat.budget.spent + 1);
});

it("refuses what does not fit a person before any charge", async () => {
	const lines = visits("Q", 100);
	const file = await written("few.csv", lines);
	// One of a patient's 1,001 rows lacks its label, so a draw would almost never find it.
	const unlabeled = await written("unlabeled.csv", [...lines, "QX,50,icu,"]);
	const person = ["--label", "trend", "--event", "up", "--person", "patient_id"];
	for (const [code, path, ...flags] of [
		["usage.invalid", file, "--label", "trend", "--no-person", "--rows-per-person", "2"],
		["usage.invalid", file, "--label", "trend", "--person", "trend"],
		["usage.invalid", file, ...person, "--mapping", "mapping.yaml"],
		["data.no_person", file, "--label", "trend", "--person", "nobody"],
		["train.bad_declaration", file, ...person, "--categories", "patient_id=Q1,Q2"],
	])
		expect(await train(path!, ...flags)).toMatchObject({ code, facts: { epsilonSpent: 0 } });
	const { schemaFile } = (await train(unlabeled, ...person, "--epsilon", "0.5")).facts;
	expect(await readFile(schemaFile, "utf8")).not.toMatch(/^label/m);
	const { code, facts } = await train(
		file,
		"--person",
		"patient_id",
		"--derive",
		"old=age > 50",
		"--label",
		"old",
		"--epsilon",
		"1",
	);
	expect({ code, columns: facts.columns }).toEqual({
		code: "train.too_few_records",
		columns: ["age", "ward", "trend"],
	});
	const template = await readFile(facts.schemaFile, "utf8");
	expect(template).toMatch(/^person: patient_id/m);
	expect(template).not.toMatch(/^label|ISOLATION/m);
});
