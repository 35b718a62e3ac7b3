/** `althing train` against a scripted node: failures that a real one gives only at the wrong moment, or on large files. */

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { Session } from "#node/cli/common/session.ts";
import type { TrainOptions } from "#node/cli/train/options.ts";
import { train } from "#node/cli/train/train.ts";
import { looksMeasured } from "#node/data/measuring/measuredSchema.ts";
import { omittedLabelWarnings, trainedSchema } from "#node/training/cohort.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { type Answers, OPENED, ScriptedNode } from "../../training/scriptedNode.ts";
import { runCli } from "../cli.ts";

const TEST = { timeout: 60_000 };
const SCHEMA = {
	name: "table",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
};

let folder: string;
beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-train-"));
	const rows = Array.from({ length: 3000 }, (_, i) => `${20 + (i % 40)},${i % 2 ? "yes" : "no"}`);
	await writeFile(join(folder, "table.csv"), `age,y\n${rows.join("\n")}\n`);
	await writeFile(join(folder, "schema.json"), JSON.stringify(SCHEMA));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

function trainWith(
	answers: Answers,
	description?: string,
	flags: Partial<TrainOptions> = {},
	path = join(folder, "table.csv"),
) {
	const { client } = new ScriptedNode({
		...(description && { "data.add": ({ name }) => ({ name, records: SCHEMA }) }),
		...answers,
	});
	const session = { out: { note: () => {}, json: true } } as unknown as Session;
	const options = {
		label: "y",
		epsilon: 2,
		delta: 1e-6,
		format: "onnx",
		output: folder,
		force: true,
	} as const;
	return train(session, client, path, {
		...options,
		description,
		...flags,
	});
}

const failing = (code: string) => () => {
	throw new AlthingError(code, "It failed.");
};

it.each([
	["train.charge", "budget.exceeded", 0],
	["train.charge", "rpc.timeout", 0.32],
	["query.ask", "budget.exceeded", 0.32],
	["query.ask", "data.changed", 0.36],
	["job.submit", "policy.epsilon", 0.36],
	["job.submit", "rpc.timeout", 2],
])("states the cost when %s fails with %s", TEST, async (method, code, epsilon) => {
	await expect(
		trainWith({ [method]: failing(code) }, undefined, { where: ["age > 1"] }),
	).rejects.toMatchObject({
		code,
		facts: { epsilonSpent: expect.closeTo(epsilon) },
	});
});

it.each([
	["aborted", "aborted by its operator", "was aborted by its operator after 15 of 100 rounds."],
	["aborted", "consent withdrawn", "was aborted after 15 of 100 rounds: consent withdrawn."],
	["failed", "The disk is full.", "failed after 15 of 100 rounds: The disk is full."],
	["waiting", "no memory", "is waiting after 15 of 100 rounds: no memory."],
])("states what a job cost that is %s: %s", TEST, async (state, reason, summary) => {
	const totals = [4, 4.03];
	const answers: Answers = {
		"budget.show": () => ({ budgets: [{ epsilonSpent: totals.shift() }] }),
		"job.status": () => ({ state, reason, round: 15, rounds: 100, singleOrganization: true }),
		"budget.report": () => ({ rows: [{}] }),
	};
	const cost =
		state === "waiting"
			? /^This run spent epsilon 1\.8\d? at most: 0\.04 on counting records, 1\.7\d on training\.$/
			: "The dataset's spent privacy budget increased by epsilon 0.03 during the training. Before the training, this run spent epsilon 0.04 at most: 0.04 on counting records.";
	const { message, facts } = await trainWith(answers, join(folder, "schema.json"), {
		where: ["age > 1"],
	}).catch((error) => error);
	const ways =
		state === "waiting"
			? " Run `althing job resume JOB`, or `althing job abort JOB` to free its share of the budget."
			: "";
	const lines = message.replace(/(?<=job (?:resume|abort) )[^`]+/g, "JOB").split("\n");
	expect(lines).toEqual([`The training ${summary}${ways}`, expect.stringMatching(cost)]);
	expect(facts).toMatchObject({ epsilonSpent: expect.closeTo(1.8, 1) });
});

it.each<[string, string, Partial<TrainOptions>]>([
	["measures the schema", "train.charge", {}],
	["submits the job", "job.submit", { bounds: ["age=0,110"], categories: ["y=no,yes"] }],
])("logs the purpose before it %s", TEST, async (_, firstUse, flags) => {
	const stated: unknown[] = [];
	const answers: Answers = {
		"processing.state": ({ statement }) => void stated.push(statement),
		[firstUse]: failing("train.used"),
	};
	const training = trainWith(answers, undefined, { ...flags, purpose: "Research" });
	await expect(training).rejects.toMatchObject({ code: "train.used" });
	expect(stated).toEqual([{ purpose: "Research" }]);
});

it("counts no records if the public size is theirs, and gives the job the rest", TEST, async () => {
	const submitted: { privacy: { epsilon: number } }[] = [];
	const answers: Answers = {
		"query.ask": failing("query.reached"),
		"job.submit": ({ spec }) => {
			submitted.push(spec as never);
			return failing("job.reached")();
		},
	};
	const schema = join(folder, "schema.json");
	await expect(trainWith(answers, schema)).rejects.toMatchObject({ code: "job.reached" });
	expect(submitted[0]!.privacy.epsilon).toBeGreaterThan(1.7);

	const ofCapacity = () => ({ ...OPENED, publicTrainingRows: 1e6, hasCapacity: true });
	await expect(trainWith({ ...answers, "train.open": ofCapacity }, schema)).rejects.toMatchObject({
		code: "query.reached",
	});
	// With a measured schema, any number of labels may be missing.
	await expect(trainWith(answers)).rejects.toMatchObject({ code: "query.reached" });
});

it("checks the smallest model that it may get before it spends anything", TEST, async () => {
	const kindOf = (spec: unknown) => (spec as { model: { kind: string } }).model.kind;
	const answers: Answers = {
		"train.check": ({ spec }) => (kindOf(spec) === "additive" ? failing("policy.model_size")() : {}),
		"job.submit": failing("job.reached"),
	};
	await expect(trainWith(answers)).rejects.toMatchObject({ code: "job.reached" });
	await expect(trainWith(answers, undefined, { model: "additive" })).rejects.toMatchObject({
		code: "policy.model_size",
		facts: { epsilonSpent: 0 },
	});
});

it("keeps a rare JSON key out of the schema, and in the node's own mapping", TEST, async () => {
	const path = join(folder, "rare.json");
	const rows = Array.from({ length: 3000 }, (_, i) => ({ age: 20 + (i % 40), y: i % 2 ? "yes" : "no" }));
	await writeFile(path, JSON.stringify([{ ...rows[0], "call Ann": 1 }, ...rows]));
	const add = (params: object) => Promise.reject(new AlthingError("data.seen", JSON.stringify(params)));

	const { message } = await trainWith({ "data.add": add }, undefined, {}, path).catch((error) => error);

	const { description, mapping } = JSON.parse(message.split("\n")[0]);
	expect(JSON.stringify(description)).not.toContain("Ann");
	expect(mapping).toEqual({ ignore: ["call Ann"] });
});

it("reads a file with a given schema in passes where it does not fit the memory limit", TEST, async () => {
	let isStreamed = false;
	const answers: Answers = {
		"data.add": ({ stream }) => {
			isStreamed = stream === true;
			return { name: "table", records: SCHEMA };
		},
		"train.check": () => (isStreamed ? {} : failing("policy.memory")()),
		"job.submit": failing("job.reached"),
	};
	await expect(trainWith(answers, join(folder, "schema.json"))).rejects.toMatchObject({
		code: "job.reached",
	});
});

it(
	"measures nothing if every column that a cohort needs is declared, and sizes the job for the cohort",
	TEST,
	async () => {
		let submitted: unknown;
		const answers: Answers = {
			"train.open": () => ({ ...OPENED, publicTrainingRows: 80_000 }),
			"train.charge": failing("train.charged"),
			"job.submit": ({ spec }) => {
				submitted = spec;
				return failing("job.reached")();
			},
		};
		const flags = {
			bounds: ["age=0,110"],
			derive: ["old=age > 50"],
			label: "old",
			features: ["age"],
			where: ["age:30..60"],
		};
		await expect(trainWith(answers, undefined, flags)).rejects.toMatchObject({ code: "job.reached" });
		// The noisy count is 3,000. The whole file would get a sampling rate of 0.13.
		expect(submitted).toMatchObject({
			data: { where: "age between 30 and 60" },
			privacy: { samplingRate: 0.2 },
		});
	},
);

it("does not look for a mapped registration's person under the schema's name", TEST, async () => {
	const records = { ...SCHEMA, name: "shared", person: "patient" };
	const answers: Answers = {
		"data.list": () => ({ datasets: [{ name: "shared", path: join(folder, "table.csv") }] }),
		"data.show": () => ({ name: "shared", records, mapped: true, mapping: { patient: "PatNr" } }),
	};
	const schema = join(folder, "schema.json");
	await expect(trainWith(answers, schema, { person: "patient" })).rejects.toThrow(
		/"PatNr" instead of "patient"/,
	);

	const add = (params: object) => Promise.reject(new AlthingError("data.seen", JSON.stringify(params)));
	await expect(trainWith({ ...answers, "data.add": add }, schema)).rejects.toThrow('"person":"PatNr"');
});

it("states that nothing was spent when the node does not start", TEST, async () => {
	const { stdout } = await runCli([
		...["--json", "--data-dir", join(folder, "node"), "train", join(folder, "table.csv")],
		...["--label", "y", "--epsilon", "2", "--output", join(folder, "model")],
		...["--passphrase-file", join(folder, "absent")],
	]);
	expect(JSON.parse(stdout)).toMatchObject({ facts: { epsilonSpent: 0 } });
});

/** Runs the command on a table up to its job, and returns the error with what the node was sent. */
async function attempt(lines: readonly string[], flags: Partial<TrainOptions> = {}) {
	const path = join(folder, "other.csv");
	await writeFile(path, `${lines.join("\n")}\n`);
	const sent: { schema?: DatasetSchema; spec?: unknown } = {};
	const answers: Answers = {
		"data.add": ({ description }) => {
			sent.schema = description as DatasetSchema;
			return { records: description };
		},
		"job.submit": ({ spec }) => {
			sent.spec = spec;
			return failing("job.reached")();
		},
	};
	const options = { epsilon: 8, output: join(folder, "model"), ...flags };
	const error = await trainWith(answers, undefined, options, path).catch((thrown: unknown) => thrown);
	return { ...sent, error: error as AlthingError };
}

const labelled = (label: (i: number) => string | number, rows = 1500) => [
	"age,y",
	...Array.from({ length: rows }, (_, i) => `${20 + (i % 40)},${label(i)}`),
];
const withLabel = (label: object) => ({ data: { description: { label } } });
const classes = (i: number) => (i % 2 ? "YES" : "NO");
const amounts = (i: number) => 40 + (i % 800) / 10;

it.each<[string, typeof classes | typeof amounts, Partial<TrainOptions>]>([
	["measured classes", classes, {}],
	["declared classes", classes, { categories: ["y=NO,YES"] }],
	["a measured number", amounts, {}],
	["a declared number", amounts, { bounds: ["y=0,200"], where: ["y is not null"] }],
])("leaves out the rows that lack %s", TEST, async (_, label, flags) => {
	const lines = labelled((i) => (i % 5 === 0 ? "" : label(i)));
	const { schema, spec } = await attempt(lines, flags);
	expect(schema!.label).toEqual({ kind: "none" });
	expect(looksMeasured(schema!)).toBe(true);
	const kind = label === classes ? { classes: expect.arrayContaining(["NO", "YES"]) } : { kind: "number" };
	expect(spec).toMatchObject({ data: { label: "y", features: ["age"], description: { label: kind } } });
});

it.each<[string, typeof classes | typeof amounts, Partial<TrainOptions>]>([
	["measured classes", classes, {}],
	["declared classes", classes, { categories: ["y=NO,YES"] }],
	["a number", amounts, { bounds: ["y=0,200"] }],
])("sends the same schema and job with one more record that lacks %s", TEST, async (_, label, flags) => {
	const lines = labelled(label, 1450);
	// Noisy bounds would differ between any two runs.
	const declared = { ...flags, bounds: ["age=0,100", ...(flags.bounds ?? [])] };
	const { error, ...sent } = await attempt(lines, declared);

	expect(error.code).toBe("job.reached");
	expect(await attempt([...lines, "44,"], declared)).toEqual({ ...sent, error: expect.anything() });
});

it.each<[string, (i: number) => string | number, Partial<TrainOptions>]>([
	["data.missing_label", () => "NA", {}],
	["data.not_numeric", (i) => ["", "high"][i] ?? amounts(i), {}],
	["train.bad_declaration", (i) => ["", "MAYBE"][i] ?? classes(i), { categories: ["y=NO,YES"] }],
])("refuses labels that are all missing or do not fit, with %s", TEST, async (code, label, flags) => {
	expect((await attempt(labelled(label), flags)).error).toMatchObject({ code, facts: { epsilonSpent: 0 } });
});

it("keeps every other column as a feature, unless the label is computed from it", TEST, async () => {
	const lines = labelled((i) => `${classes(i)},${i % 3 ? "east" : "west"}`).with(0, "age,y,ward");
	const featuresWith = async (flags: Partial<TrainOptions>) => {
		const { spec } = await attempt(lines, flags);
		return (spec as { data: { features: string[] } }).data.features;
	};
	expect(await featuresWith({ label: "ward", event: "east", where: ["age > 1"] })).toEqual(["age", "y"]);
	expect(await featuresWith({ label: "old", derive: ["old=age > 40"] })).toEqual(["y", "ward"]);
	expect(await featuresWith({ label: "ill", derive: ["ill=y = 'YES'"] })).toEqual(["age", "ward"]);
	expect(await featuresWith({ label: "ward", event: "east", features: ["age"] })).toEqual(["age"]);
});

it("names the label of a written schema if another label leaves it out", () => {
	const columns = { ...SCHEMA.features.columns, weight: SCHEMA.features.columns.age };
	const written = datasetSchemaShape.parse({ ...SCHEMA, features: { ...SCHEMA.features, columns } });
	const warningsWith = (flags: { label: string } & Pick<TrainOptions, "features" | "where">) =>
		omittedLabelWarnings(trainedSchema(written, flags), flags);
	expect(warningsWith({ label: "age" })).toEqual([
		expect.stringContaining("Column y is not used as a feature"),
	]);
	expect(warningsWith({ label: "age", features: ["weight"] })).toEqual([]);
	expect(warningsWith({ label: "y", where: ["age > 1"] })).toEqual([]);
});

it("takes a label for a quantity if it has fractions that are each rare", TEST, async () => {
	const miles = (i: number) => (i % 10 === 0 ? 0.26 + i / 10_000 : 8 + (i % 3));
	expect((await attempt(labelled(miles, 2000))).spec).toMatchObject(withLabel({ kind: "number" }));
	expect((await attempt(labelled((i) => i % 3, 2000))).spec).toMatchObject(withLabel({ kind: "class" }));
});

it.each<[string, (i: number) => number]>([
	["  --bounds y=MIN,MAX", (i) => 8 + i / 10_000],
	["  --categories y=A,B\n\nIf the label is a quantity, pass --bounds y=MIN,MAX", (i) => 20 + i],
])("blames a large file's rare labels, not its size, and suggests %j", TEST, async (flag, rare) => {
	const { error } = await attempt(labelled((i) => (i < 60 ? rare(i) : 8 + (i % 3))));
	expect(error.message).toMatch(/^Too few records share the values of "y" /);
	expect(error.message).toContain(flag);
});

it.each([
	["yes,no", ["No", "Yes", "", "No"]],
	["A,B", ["No", "No", "No", "Partly"]],
	["A,B", ["No", "No", "Yes", "3"]],
])("suggests the categories %s for a small table's %j", TEST, async (values, cells) => {
	const lines = labelled((i) => `${classes(i)},${cells[i % 4]}`, 20).with(0, "age,y,view");
	expect((await attempt(lines)).error.message).toContain(`--categories view=${values}`);
});

/** 5,000 records with 30 numbers, 10 columns of five categories, and a label. */
function wide(label: (row: number) => string): string[] {
	const cells = (row: number) => [
		...Array.from({ length: 30 }, (_, column) => 20 + ((row * 7 + column) % 60)),
		...Array.from({ length: 10 }, (_, column) => `kind ${(row + column) % 5}`),
	];
	const header = [...cells(0).map((_, column) => `x${column}`), "y"];
	return [header, ...Array.from({ length: 5000 }, (_, row) => [...cells(row), label(row)])].map(String);
}

it.each([
	["no label", ["fraud"]],
	["some labels", ["fraud", ""]],
])(
	"keeps a wide table's categories, and a class too rare to be named, with %s missing",
	TEST,
	async (_, rare) => {
		const { schema, spec } = await attempt(
			wide((row) => rare[row % 100] ?? "honest"),
			{ epsilon: 2, event: "(other)" },
		);

		expect(spec).toMatchObject(withLabel({ classes: ["honest", "(other)"], otherwise: "(other)" }));
		const categories = columnsOf(schema!.features).flatMap((column) =>
			"values" in column ? column.values : [],
		);
		expect(categories.length).toBeGreaterThanOrEqual(48);
		expect(looksMeasured(schema!)).toBe(true);
	},
);

it.each<[string, (row: number) => string]>([
	["merging would leave one class", (row) => (row % 100 === 0 ? "maybe" : "no")],
	["too many records have rare classes", (row) => (row % 4 === 0 ? `rare ${row % 400}` : "common")],
])("asks for the classes if %s", TEST, async (_, label) => {
	const { error } = await attempt(wide(label), { epsilon: 2 });

	expect(error).toMatchObject({ code: "train.too_few_records", facts: { columns: ["y"], epsilonSpent: 0 } });
});

it("asks for the bounds of a count instead of merging its tail into zero", TEST, async () => {
	const visits = (row: number) =>
		String(row % 50 === 0 ? 3 + ((row / 50) % 8) : [0, 0, 0, 0, 1, 1, 2][row % 7]);
	const { error } = await attempt(wide(visits), { epsilon: 2 });

	expect(error).toMatchObject({ code: "train.too_few_records", facts: { columns: ["y"], epsilonSpent: 0 } });
	expect((error as Error).message).toContain("--bounds");
});
