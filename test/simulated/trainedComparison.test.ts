/** "Is it better than mine?" among three organizations with a rare label, of which the first is small. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const MARKERS = [..."abcdefghijklmnopqrst"];
const SCHEMA = {
	name: "stays",
	label: { kind: "class", column: "died", classes: ["no", "yes"] },
	ignore: ["risk", "points", "remark", "later"],
	features: {
		scale: "symmetric",
		columns: Object.fromEntries(MARKERS.map((name) => [name, { kind: "number", bounds: [-1, 1] }])),
	},
};

type Row = Record<string, string | number>;
const random = seededRandomForTests(1);

/** Each marker adds a little. `risk` is the truth, and `points` a poor score that falls with it. */
function stay(): Row {
	const markers = MARKERS.map(() => Number((2 * random() - 1).toFixed(3)));
	const risk = 1 / (1 + Math.exp(2.6 - 0.6 * markers.reduce((sum, marker) => sum + marker)));
	return {
		...Object.fromEntries(MARKERS.map((name, at) => [name, markers[at]!])),
		died: random() < risk ? "yes" : "no",
		risk: random() < 0.1 ? "NA" : risk.toFixed(4),
		points: Math.round(600 - 100 * (markers[0]! + markers[1]!)),
		remark: "seen",
	};
}

const tables = [600, 6000, 6000].map((length) => Array.from({ length }, stay));
const csv = (rows: Row[], separator = ",") =>
	`${[Object.keys(rows[0]!), ...rows.map(Object.values)].map((cells) => cells.join(separator)).join("\n")}\n`;

let fleet: Fleet;
let [good, poor] = ["", ""];

const cli = (node: FleetNode, ...args: string[]) => runCli(["--data-dir", node.directory, ...args]);

async function answerOf(node: FleetNode, ...args: string[]) {
	const { code, stdout, stderr } = await cli(node, "--json", ...args);
	expect(code, stderr + stdout).toBe(0);
	return JSON.parse(stdout);
}

/** Registers one file, or a folder of several. */
async function register(node: FleetNode, name: string, files: string[], schema: object = SCHEMA) {
	const [folder, schemaPath] = [join(node.directory, `${name}-files`), join(node.directory, `${name}.json`)];
	await mkdir(folder);
	await writeFile(schemaPath, JSON.stringify(schema));
	for (const [at, text] of files.entries()) await writeFile(join(folder, `${at}.csv`), text);
	await answerOf(
		node,
		"data",
		"add",
		name,
		files.length > 1 ? folder : join(folder, "0.csv"),
		"--schema",
		schemaPath,
	);
}

async function train(nodes: readonly FleetNode[], model: object, serverLearningRate: number, rounds: number) {
	const spec = {
		name: "mortality",
		technique: "federated_learning",
		data: { set: "stays" },
		model,
		training: { rounds, optimizer: "sgd", serverLearningRate },
		privacy: { mechanism: "distributed_gaussian", epsilon: 3, delta: 1e-6, samplingRate: 0.5 },
	};
	const { id } = await fleet.node(0).call("job.submit", { spec });
	await Promise.all(nodes.map((node) => node.untilCompleted(id)));
	return id;
}

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.found();
	await register(fleet.node(0), "stays", [csv(tables[0]!)]);
	await register(fleet.node(1), "stays", [csv(tables[1]!)]);
	// A folder of files with a decimal comma.
	const halves = [tables[2]!.slice(0, 3000), tables[2]!.slice(3000)];
	await register(
		fleet.node(2),
		"stays",
		halves.map((rows) => csv(rows, ";").replaceAll(".", ",")),
	);
	good = await train(fleet.nodes, { kind: "logistic_regression" }, 8, 12);
	// A network keeps its random start. A regression starts from zero, and ranks well after one step of any size.
	poor = await train(fleet.nodes, { kind: "multilayer_perceptron", hidden: [4] }, 0.001, 1);
});

afterAll(() => fleet.end());

it("compares with an own model on the test set, for free", async () => {
	const node = fleet.node(1);
	const before = await node.call("budget.show", { dataset: "stays" });
	const { comparison, records, measures } = await node.call("model.evaluate", { job: poor, against: "own" });
	expect(comparison).toMatchObject({ verdict: "worse", learner: "ridge regression", records });
	expect(comparison!.trainingRows).toBe(6000 - records);
	expect(comparison!.measures.auc!.model).toBeCloseTo(measures.auc!.value, 6);
	expect(comparison!.measures.auc!.other).toBeGreaterThan(0.7);
	expect(await node.call("budget.show", { dataset: "stays" })).toEqual(before);

	const { stdout } = await cli(fleet.node(0), "model", "evaluate", good, "--against", "own");
	expect(stdout).toMatch(/THIS MODEL +YOUR OWN +GAIN.*\nAUC .*\nlog loss .*Net benefit.*your own model/s);
});

it.each([1, 2])("compares with a column that the schema ignores, at member %i", async (member) => {
	const against = async (column: string) =>
		(await answerOf(fleet.node(member), "model", "evaluate", good, "--against-column", column)).comparison;
	const points = await against("points");
	expect(points).toMatchObject({
		verdict: "better",
		notes: expect.arrayContaining([expect.stringContaining('Higher scores are taken to indicate "no"')]),
	});
	expect(points.measures.auc.other).toBeGreaterThan(0.5);
	expect(points.measures.logLoss).toBeUndefined();

	const risk = await against("risk");
	expect(risk.measures.auc.other).toBeGreaterThan(0.7);
	expect(risk.measures.logLoss.other).toBeLessThan(0.4);
	expect(risk.notes.join()).toContain(`${points.records - risk.records} test rows have no score`);
});

it("compares with one of the model's inputs, within a cohort", async () => {
	const asked = { job: good, againstColumn: "a", where: "b > 0" };
	const { comparison, records, measures } = await fleet.node(1).call("model.evaluate", asked);
	expect(comparison).toMatchObject({ verdict: "better", records });
	expect(comparison!.measures.auc!.model).toBeCloseTo(measures.auc!.value, 6);
});

it.each([
	[["--against-column", "absent"], "is not in the dataset"],
	[["--against-column", "died"], "is the label"],
	[["--against-column", "remark"], "not a number"],
	[["--against", "own", "--against-column", "risk"], "cannot be used with"],
	[["--against", "own", "--federation"], "stays on this node"],
])("refuses %j", async (flags, message) => {
	const { code, stderr } = await cli(fleet.node(0), "model", "evaluate", good, ...flags);
	expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
	expect(stderr).not.toContain("seen");
});

it("keeps the job's test set when the file gains a column, and refuses when it cannot", async () => {
	const node = fleet.node(1);
	await register(node, "scored", [csv(tables[1]!.map((row) => ({ ...row, later: row.points! })))]);
	const first = await node.call("model.evaluate", { job: good, againstColumn: "points" });
	const again = await node.call("model.evaluate", { job: good, againstColumn: "later", dataset: "scored" });
	expect(again.comparison!.measures).toEqual(first.comparison!.measures);

	await register(node, "cut", [csv(tables[1]!.map(({ remark: _, ...row }) => row))]);
	await expect(
		node.call("model.evaluate", { job: good, against: "own", dataset: "cut" }),
	).rejects.toMatchObject({
		code: "evaluation.other_split",
	});
	const { comparison } = await node.call("model.evaluate", { job: good, against: poor, dataset: "cut" });
	expect(comparison!.notes.join()).toContain("may have seen test records");
});

it("counts persons, on other records than the job's", async () => {
	const node = fleet.node(0);
	const rows = Array.from({ length: 400 }, stay).flatMap((row, id) => [1, 2, 3].map(() => ({ ...row, id })));
	await register(node, "visits", [csv(rows)], { ...SCHEMA, person: "id" });
	const { comparison, records } = await node.call("model.evaluate", {
		job: good,
		against: "own",
		dataset: "visits",
	});
	expect(comparison).toMatchObject({ records, trainingRows: 3 * (400 - records) });
});

it("tells two models apart by AUC and log loss, here and across the federation", async () => {
	const node = fleet.node(1);
	const { comparison } = await node.call("model.evaluate", { job: good, against: poor });
	expect(comparison).toMatchObject({ against: "model", verdict: "better" });

	const privacy = ["--federation", "--sites", "--epsilon", "5", "--delta", "1e-6"];
	const noised = await answerOf(node, "model", "evaluate", good, "--against", poor, ...privacy);
	expect(noised.comparison.measures.logLoss.gain.interval[0]).toBeGreaterThan(0);
	expect(noised.comparison.measures.auc.model).toBeGreaterThan(0.6);
	expect(
		noised.sites.each.filter(({ measures }: { measures: object }) => "auc" in measures).length,
	).toBeGreaterThan(1);
	expect(await node.call("budget.audit", {})).toMatchObject({ differences: [], overdrawn: [] });
});
