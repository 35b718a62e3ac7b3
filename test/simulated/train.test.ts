/** `althing train` against a running node: refusals, small tables, and what is left after each. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { shortenTrainings } from "./shortTrainings.ts";

const SCHEMA = datasetSchemaShape.parse({
	name: "killed",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
});

let fleet: Fleet;
let node: FleetNode;

shortenTrainings();
beforeAll(async () => {
	const policy = { maximumDelta: 1e-6, maximumParameters: 500 };
	fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 8, delta: 1e-5 }, policy }));
	node = fleet.node(0);
});

afterAll(() => fleet?.end());

/** As R writes it, with row names. One patient has a diagnosis of their own. */
async function patients(name: string, rows: number, firstAge: number): Promise<string> {
	const lines = Array.from({ length: rows }, (_, i) => {
		const age = firstAge + ((i * 37) % 70) + (i % 97) / 100;
		return [
			i + 1,
			age,
			i === 0 ? "UNIQUE" : ["flu", "asthma"][i % 2],
			age > firstAge + 35 ? "yes" : "no",
		].join();
	});
	const path = join(node.directory, `${name}.csv`);
	await writeFile(path, `"",age,diagnosis,y\n${lines.join("\n")}\n`);
	return path;
}

async function althing(args: readonly string[]) {
	return JSON.parse((await runCli(args)).stdout);
}

const train = (file: string, ...flags: string[]) =>
	althing([
		"--json",
		"--data-dir",
		node.directory,
		"train",
		file,
		"--label",
		"y",
		"--epsilon",
		"3",
		"--output",
		`${file}.model`,
		...flags,
	]);

it("refuses before the first charge, and leaves no dataset", async () => {
	const file = await patients("refused", 2000, 10);
	for (const [code, ...flags] of [
		["policy.delta", "--delta", "1e-5"],
		["policy.model_size", "--hidden", "400"],
		["budget.exceeded", "--epsilon", "10"],
		["train.bad_output", "--output", join(file, "below a file")],
		["train.bad_declaration", "--categories", "y=yes,maybe"],
	]) {
		const refusal = await train(file, ...flags);
		expect(refusal).toMatchObject({
			code,
			facts: { epsilonSpent: 0 },
			detail: expect.stringMatching(/No privacy budget was spent/),
		});
	}
	// No query can name this label, and a cohort needs a count.
	const label = "y".repeat(201);
	await writeFile(`${file}.long`, (await readFile(file, "utf8")).replace(",y\n", `,${label}\n`));
	expect(await train(`${file}.long`, "--label", label, "--where", "age > 1")).toMatchObject({
		code: "query.invalid",
		facts: { epsilonSpent: 0 },
	});
	expect(await node.call("data.list", {})).toEqual({ datasets: [] });
	expect((await node.call("budget.show", {})).budgets.map(({ epsilonSpent }) => epsilonSpent)).toEqual([0]);
});

it("writes a schema file for a tiny table, and the command that it prints trains", async () => {
	const { code, facts } = await train(await patients("small", 60, 20));
	expect({ code, facts }).toMatchObject({
		code: "train.too_few_records",
		facts: { columns: ["age", "diagnosis", "y"], epsilonSpent: 0 },
	});
	const template = await readFile(facts.schemaFile, "utf8");
	expect(template).not.toMatch(/UNIQUE|asthma|flu/);
	const filled = template
		.replace("[ FILL, FILL ]", "[0, 110]")
		.replace("values: FILL", "values: [flu]")
		.replace("values: FILL", "values: [no, yes]");
	await writeFile(facts.schemaFile, filled);
	const trained = await althing(facts.command.split(" ").slice(1));
	expect(trained).toMatchObject({ dataset: "small", epsilon: { description: 0 } });
	expect((await node.call("data.show", { name: "small" })).columns.map(({ name }) => name)).toEqual([
		"age",
		"diagnosis",
		"y",
	]);
});

it("trains a small table with bounds alone, and charges the selection of its classes", async () => {
	const file = await patients("bounded", 600, 30);
	const trained = await train(file, "--bounds", "age=0,110");
	expect(trained).toMatchObject({
		epsilon: { description: 0.6, size: 0.04, training: trained.jobEpsilon },
		totalEpsilon: 3,
	});
	expect(trained.epsilon.description + trained.jobEpsilon).toBeGreaterThan(3);
	const { records } = await node.call("data.show", { name: "bounded" });
	expect(records).toMatchObject({
		features: { columns: [{ name: "age", bounds: [0, 110] }, { name: "diagnosis" }, { name: "y" }] },
	});
	for (const { path } of trained.files) expect(await readFile(path, "latin1")).not.toContain("UNIQUE");
	expect(await readFile(join(`${file}.model`, "model-card.md"), "utf8")).toMatch(
		/epsilon 3 at delta 0.000001 in all.*\| 3\.000 \|.*Not protected:\n\n- the column names\n.*- the file's format/s,
	);
	// The schema marks no label, but the node remembers it.
	const { schema } = await node.call("train.plan", { data: "bounded", epsilon: 3 });
	expect(schema).toMatchObject({ label: { column: "y" } });
	const { differences, charges } = await node.call("budget.audit", {});
	expect({ differences, open: charges.open }).toEqual({ differences: [], open: 0 });
	expect(await train(file, "--bounds", "age=0,110")).toMatchObject({
		code: "model.file_exists",
		facts: { epsilonSpent: 0 },
	});
});

it("keeps the ledger within a small epsilon, and registers the file again under other options", async () => {
	// Unlike the other tables in every column, so that it has a budget of its own.
	const file = join(node.directory, "again.csv");
	const lines = Array.from({ length: 300 }, (_, i) => `${i / 3},remark ${i},${i > 150 ? "yes" : "no"}`);
	await writeFile(file, `age,diagnosis,y\n${lines.join("\n")}\n`);
	const flags = ["--epsilon", "0.1", "--bounds", "age=0,110", "--categories", "y=no,yes", "--force"];
	const first = await train(file, ...flags, "--ignore", "diagnosis");
	expect(first.budget.spent).toBeGreaterThan(0.09);
	expect(first.budget.spent).toBeLessThanOrEqual(0.1);
	expect(first.warnings.join()).not.toContain("diagnosis");
	const second = await train(file, ...flags, "--categories", "diagnosis=remark 1");
	expect(second.dataset).toBe("again-2");
	expect(second.budget.spent).toBeGreaterThan(first.budget.spent);
});

it("charges a measurement's delta, keeps the charge over a kill, and has no dataset until it is measured", async () => {
	const file = {
		path: await patients("killed", 900, 5),
		header: ["column 1", "age", "diagnosis", "y"],
		label: "y",
	};
	await node.call("train.open", { dataset: "killed", file });
	const spec = {
		technique: "differential_privacy",
		data: { set: "killed", description: SCHEMA },
		model: { kind: "softmax_regression" },
		privacy: { epsilon: 5 },
	};
	await node.call("train.check", { dataset: "killed", spec });
	// Each fits the budget by itself.
	const both = { dataset: "killed", spec, measurement: { noiseMultiplier: 0.75, selectionDelta: 1e-10 } };
	await expect(node.call("train.check", both)).rejects.toMatchObject({ code: "budget.exceeded" });
	const charge = (selectionDelta: number) =>
		node.call("train.charge", { dataset: "killed", measurement: { noiseMultiplier: 10, selectionDelta } });
	// The account keeps 2^-10 of its delta for such terms.
	await charge(6e-9);
	await expect(charge(6e-9)).rejects.toMatchObject({ code: "budget.exceeded" });
	await node.kill();
	await node.start();
	await expect(node.call("data.show", { name: "killed" })).rejects.toMatchObject({ code: "data.not_found" });
	await node.call("train.open", { dataset: "renamed", file });
	const { budgets } = await node.call("budget.show", { dataset: "renamed" });
	expect(budgets[0]!.epsilonSpent).toBeGreaterThan(0.3);
});

it("reads a file by its stated formats, in training and in predictions", async () => {
	const cli = (...args: string[]) => althing(["--json", "--data-dir", node.directory, ...args]);
	const written = async (name: string, text: string) => {
		await writeFile(join(node.directory, name), text);
		return join(node.directory, name);
	};
	const lines = Array.from({ length: 2000 }, (_, i) => {
		const level = i % 50 === 0 ? "-99" : `${1 + (i % 7)},${100 + ((i * 37) % 900)}`;
		return [`0${1 + (i % 9)}/0${1 + (i % 4)}/1980`, level, i % 7 > 3 ? "yes" : "no"].join(";");
	});
	const file = await written("lab.csv", `day;level;y\n${lines.join("\n")}\n`);
	expect(await train(file)).toMatchObject({
		code: "data.ambiguous_numbers",
		facts: { epsilonSpent: 0 },
		detail: expect.stringMatching(/"level".*lines 3, 4, 5.*--decimal/),
	});
	const flags = ["--decimal", "comma", "--date-format", "day=DD/MM/YYYY", "--missing-values", "-99"];
	const { job, dataset } = await train(file, ...flags);
	const shown = await cli("data", "show", dataset);
	expect(shown.formats).toEqual([
		{ column: "day", dateFormat: "dmy", missingValues: ["-99"] },
		{ column: "level", decimal: "comma", missingValues: ["-99"] },
		{ column: "y", missingValues: ["-99"] },
	]);
	expect(shown.records.features.columns[1].bounds[1]).toBeLessThan(1000);

	const predicted = async (text: string, ...flags: string[]) =>
		cli("model", "predict", job, await written("rows", text), ...flags);
	const expected = await predicted('[["1980-04-03", 1.2], ["1980-04-03", null]]');
	expect(expected.outputs).toHaveLength(2);
	expect(await predicted("day;level\n03/04/1980;1,200\n03/04/1980;-99\n")).toEqual(expected);
	expect(await predicted('[["03/04/1980", "1,200"], ["03/04/1980", -99]]')).toEqual(expected);
	const american = "day,level\n04/03/1980,1.2\n04/03/1980,\n";
	expect((await predicted(american)).detail).toMatch(/"level" is stated to have.*line 2/);
	expect(await predicted(american, "--decimal", "point", "--date-format", "mdy")).toEqual(expected);

	const output = join(node.directory, "lab-model");
	expect((await cli("model", "export", job, "--output", output)).warnings).toEqual([
		expect.stringContaining("althing model inputs"),
	]);
	const inputs = await runCli(["--data-dir", node.directory, "model", "inputs", job, file]);
	expect(inputs.stdout.split("\n", 2)).toEqual([
		'{"day":"1980-01-01T00:00","level":""}',
		'{"day":"1980-02-02T00:00","level":"2.137"}',
	]);
});
