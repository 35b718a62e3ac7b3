/**
 * Mistakes in training on a file, or in naming one for another member's job. Each test follows the error's remedy.
 * @module-tag slow
 */
import { readFile } from "node:fs/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { TrainingStep } from "#node/api/jobs/trainings.ts";
import { namedSchema } from "#node/cli/data/addDataset.ts";
import { withTemplate } from "#node/cli/train/declaring.ts";
import { schemaFrom } from "#node/data/declarations.ts";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { MAX_DESCRIBED_COLUMNS } from "#node/data/files/limits.ts";
import { UNNAMED_CLASS } from "#node/data/measuring/measuredSchema.ts";
import { deliverFile } from "#node/training/again/delivery.ts";
import { buildMeasuringJob } from "#node/training/agree/agreedTraining.ts";
import { buildOpenSchema } from "#node/training/agree/openSchema.ts";
import { explainFixedSchema } from "#node/training/agree/validatedFile.ts";
import { matchGivenFile } from "#node/training/member/fileCheck.ts";
import { prepareRegistration, registerFile } from "#node/training/member/ownFile.ts";
import { isForAdditive } from "#node/training/models.ts";
import { planFile, requireFewColumns } from "#node/training/read/filePlan.ts";
import type { FileRequest } from "#node/training/run.ts";
import { TASKS } from "#node/training/runs/tasks.ts";
import { confirmRows } from "#node/training/warnings.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { provoke } from "../../src/data/refusals.ts";
import { Site } from "../data/deliveries/site.ts";
import { numbers, PLAIN, visits } from "../data/deliveries/visits.ts";
import { ScriptedNode } from "./scriptedNode.ts";

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
});
afterEach(() => site.end());

function writeTable(header: string, count: number, listCells: (row: number) => unknown[]): Promise<string> {
	return site.write("visits.csv", [header, ...numbers(0, count).map(listCells)].join("\n"));
}

describe("proposing a training", () => {
	const writeVisits = (count = 3000) =>
		writeTable("patient,age,ill", count, (row) => [`p${row}`, 20 + (row % 61), row % 2]);

	function propose(
		node: ScriptedNode,
		file: FileRequest["file"],
		flags = {},
		isYes?: (step: TrainingStep) => boolean,
	) {
		return node.start({ label: "ill", federation: true, epsilon: 4, file, ...flags }, isYes);
	}

	it("declining the proposal", async () => {
		const [node, file] = [new ScriptedNode(), { path: await writeVisits(), ignore: ["patient"] }];
		await provoke("train.cancelled", () => propose(node, file, {}, ({ kind }) => kind !== "proposal"));
		expect([node.published.length, node.charges.length]).toEqual([0, 1]);
		await propose(node, file);
		expect([node.published.length, node.charges.length]).toEqual([1, 1]);
	});

	it("with --sites-per-person and no person", async () => {
		const path = await writeVisits();
		const buildJob = async (flags: object) => {
			const node = new ScriptedNode();
			await propose(node, { path, ...flags }, { sitesPerPerson: 2 });
			const { schema, request } = node.published[0]!;
			return buildMeasuringJob("visits", schema, { choices: { ...request, delta: 1e-6 } } as never);
		};
		(await provoke("usage.invalid", () => buildJob({ ignore: ["patient"] }))).find("--person");
		expect(JSON.stringify(await buildJob({ person: "patient" }))).toContain('"sitesPerPerson":2');
	});

	it("with only rare codes, for a linear model", async () => {
		const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
		const columns = { code: { kind: "category", values: [], codes: true } };
		const schema = schemaFrom({ name: "visits", label, features: { scale: "symmetric", columns } });
		const open = (flags: object) => {
			const learnsCodes = isForAdditive({ epsilon: 4, format: "onnx", ...flags } as never);
			return buildOpenSchema(schema, schema, { declared: new Set(), opensBounds: true, learnsCodes });
		};
		(await provoke("train.no_features", () => open({ model: "logistic_regression" }))).find("--model");
		expect(open({}).features).toMatchObject({ columns: [{ name: "code" }, { name: "ill" }] });
	});

	it("with one frequent class", async () => {
		// Whether a measurement finds the unnamed class depends on its noise.
		const label = { kind: "class", column: "ill", classes: [UNNAMED_CLASS, "flu"], otherwise: UNNAMED_CLASS };
		const measured = schemaFrom({ ...PLAIN, label });
		const opening = { declared: new Set<string>(), opensBounds: true, learnsCodes: true };
		const message = await provoke("train.too_few_records", () =>
			buildOpenSchema(measured, measured, opening),
		);

		const path = await writeTable("age,ill", 3000, (row) => [20 + (row % 61), row < 5 ? "rare" : "flu"]);
		const node = new ScriptedNode();
		await propose(
			node,
			{ path, categories: [message.find("ill=A,B").replace("A,B", "flu,rare")] },
			{ event: "rare" },
		);
		expect(columnsOf(node.published[0]!.schema.features).at(-1)).toMatchObject({ values: ["flu", "rare"] });
	});
});

describe("training on a file", () => {
	const declared = { bounds: ["age=0,100"], categories: ["ill=no,yes"] };
	const listCells = (row: number) => [20 + (row % 61), row % 2 ? "yes" : "no"];

	/** Answers as a script does. Returns the registered columns. */
	async function train(file: FileRequest["file"], label = "ill"): Promise<string[]> {
		const node = new ScriptedNode();
		await node.start({ label, epsilon: 4, file }, ({ kind }) => kind !== "header");
		const { records } = await node.client.call("data.show", { name: "visits" });
		return columnsOf(schemaFrom(records!).features).map(({ name }) => name);
	}

	it("whose header could be a record", async () => {
		const file = {
			path: await writeTable("age,yes", 400, listCells),
			...declared,
			categories: ["yes=no,yes"],
		};
		const message = await provoke("data.no_header", () => train(file, "yes"));
		const headerLine = Number(message.match(/(?<=--header-line )\d+/));
		expect(await train({ ...file, headerLine }, "yes")).toContain("age");
	});

	it("with only identifiers and ignored text", async () => {
		const path = await writeTable("id,note,ill", 400, (row) => [
			row,
			`seen in room ${row}`,
			listCells(row)[1],
		]);
		const file = { path, categories: declared.categories };
		(await provoke("train.no_features", () => train({ ...file, ignore: ["note"] }))).find("--text");
		expect(await train({ ...file, embedded: [{ name: "note", kind: "text", width: 8 }] })).toContain("note");
	});

	it("with --person and a built-in schema", async () => {
		await provoke("usage.invalid", () => namedSchema("simulated-trial", "id"));
		const description = await namedSchema(await site.write("schema.yaml", JSON.stringify(PLAIN)), "id");
		await site.add("set", { path: await site.write("set.csv", visits(numbers(0))), description });
		expect(site.datasets.require("set").description.person).toBe("id");
	});

	it("with repeated records", async () => {
		const rows = visits(numbers(0));
		const decline = async (name: string, text: string) => {
			await site.add(name, { path: await site.write(`${name}.csv`, text), person: false });
			await confirmRows(
				{ show: async () => false },
				await site.datasets.show({ name }, { caller: { role: "admin" } } as never),
			);
		};
		await provoke("train.cancelled", () => decline("twice", rows + rows.replace(/^.*\n/, "")));
		await decline("corrected", rows);
	});

	describe("with too many columns", () => {
		const header = [...numbers(0, MAX_DESCRIBED_COLUMNS + 1).map((index) => `g${index}`), "ill"];

		it("then --columns", async () => {
			const path = await writeTable(header.join(), 3, (row) => header.map(() => row));
			const look = (columns?: string[]) => lookInto({ path }, undefined, {}, [], columns);
			(await provoke("data.past_limit", look)).find("--columns");
			expect((await look(["g1", "g2"])).cells.get("g1")?.size).toBe(3);
		});

		it.each([1000, 1_000_000])("and %i records, then --features", async (publicRows) => {
			// A real file of this size is too slow, so the plan ends where it would read the records.
			const tally = () => Promise.reject(new AlthingError("test.planned", "The plan is complete."));
			const file = { header, publicRows, partial: [], rare: [], tally };
			const plan = (flags = {}) =>
				planFile({ label: "ill", epsilon: 4, delta: 1e-6, ...flags } as never, "genes", file as never);
			const check = async (flags = {}) => requireFewColumns({ label: "ill", ...flags } as never, header);
			(await provoke("data.past_limit", check)).find("--features");
			await check({ features: ["g1", "g2"] });
			await check({ ignore: ["g0"] });
			await provoke("test.planned", () => plan({ features: ["g1", "g2"] }));
		});
	});
});

it("writing the schema of a small file beside an output that has no folder", async () => {
	const path = await writeTable("age,ill", 30, (row) => [20 + row, row % 2]);
	const train = (output: string, flags = {}) =>
		new ScriptedNode().start({ label: "ill", epsilon: 1, file: { path, ...flags } }).catch(async (error) => {
			throw await withTemplate(error.facts, output);
		});
	const blocked = `${path}/model`;
	const message = await provoke("train.bad_output", () => train(blocked));

	message.find("--output");
	const { text } = await provoke("train.too_few_records", () => train(site.path("model")));
	expect(await readFile(/\S+\.schema\.yaml/.exec(text)![0], "utf8")).toContain("age");
	message.find("--bounds");
	await train(blocked, { bounds: ["age=0,100"], categories: ["ill=0,1"] });
});

describe("naming a file for a proposal", () => {
	const columns = {
		dose: { kind: "number", bounds: [0, 1000] },
		ill: { kind: "category", values: ["no", "yes"] },
	};
	const writeVisits = (firstDose = "0") =>
		writeTable("patient,visit,dose,ill", 300, (row) => [
			`p${row % 50}`,
			`v${row}`,
			row === 0 ? firstDose : (row * 79) % 997,
			row % 5 ? "no" : "yes",
		]);

	/** Returns the dataset's person column. */
	async function nameFile(name: string, person: string, file = {}, trainedOn?: string) {
		const run = (task: keyof typeof TASKS, input: never) => TASKS[task](input);
		const parts = { datasets: site.datasets, run, ledger: site.budgets.ledger, runs: new Map() } as never;
		const schema = schemaFrom({ name, person, features: { scale: "symmetric", columns } });
		const [given, proposal] = [
			{ path: site.path("visits.csv"), ...file },
			{ schema, targets: ["ill"], ranges: [], trainedOn },
		];
		const { mapping, header } = await matchGivenFile(parts, given, proposal);
		const checked = await prepareRegistration(parts, given, schema, mapping, header);
		await registerFile(parts, checked, undefined as never).catch((error) =>
			explainFixedSchema(error, proposal),
		);
		return site.datasets.require(name).description.person;
	}

	it("with another person column than the file's dataset", async () => {
		await writeVisits();
		await nameFile("own", "patient");
		const message = await provoke("budget.unit", () => nameFile("joint", "visit"));

		message.find("--mapping");
		expect(await nameFile("mapped", "visit", { mapping: { visit: "patient" } })).toBe("visit");
		expect(await nameFile("other", message.match(/(?<=--person )\w+/))).toBe("patient");
	});

	it("after a registration with the wrong person column", async () => {
		await writeVisits();
		await nameFile("own", "visit");
		const message = await provoke("budget.unit", () => nameFile("joint", "patient"));
		await site.datasets.remove({ name: message.findCommand("data rm").split(" ").at(-1)! });
		expect(await nameFile("joint", "patient")).toBe("patient");
	});

	it("under the name of a dataset that a restored node has missed", async () => {
		await writeVisits();
		await nameFile("found", "patient");
		await site.budgets.openUnclaimed("joint");
		(await provoke("data.budget_unclaimed", () => nameFile("joint", "patient"))).findCommand("budget missed");
		await site.budgets.missed.attribute(site.budgets.ledger.unattributed[0]!, "found", "test");
		expect(await nameFile("joint", "patient")).toBe("patient");
	});

	it.each([{ accept: true }, { missingValues: ["-99"] }])(
		"with a likely code in a delivery: %j",
		async (remedy) => {
			await site.write("first", visits(numbers(0)));
			const x = { ...PLAIN.features.columns.x, missing: 0 };
			await site.add("first", {
				description: { ...PLAIN, features: { scale: "unit", columns: { x } }, ignore: ["id", "y"] },
			});
			const path = await site.write("later", visits(numbers(100)).replace(/^(p10[0-2]),[\d.]+/gm, "$1,-99"));
			const run = (task: keyof typeof TASKS, input: never) => TASKS[task](input);
			const parts = { datasets: site.datasets, run, runs: new Map() } as never;
			const deliver = (flags = {}) => deliverFile(parts, "first", { path, ...flags }, [], undefined as never);

			(await provoke("data.unlikely_values", deliver)).find("--missing-values x=-99");
			const { delivery, warnings } = await deliver(remedy);
			expect(delivery).toBeDefined();
			expect(warnings.join()).not.toContain("remove the dataset");
		},
	);

	it("of a validation, with a word in a column of numbers", async () => {
		const validate = () => nameFile("validation", "patient", {}, "visits");
		await writeVisits("high");
		await provoke("data.not_numeric", validate);
		await writeVisits("900");
		expect(await validate()).toBe("patient");
	});
});
