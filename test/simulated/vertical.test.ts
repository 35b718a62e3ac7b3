/** Organizations with different columns of the same records. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { catalog } from "../../src/data/catalog.ts";
import type { VerticalTreesModel } from "../../src/techniques/vertical/trees/model.ts";
import { approveFromInbox, pageText, untilMissed } from "../daemon/asPeopleDo.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { startCli } from "../node/cli/cli.ts";

const RECORDS = 200;
const whole = await loadCatalogDataset("breast-cancer", "data");
const { features, label } = catalog.get("breast-cancer")!.description;
const classes = label.kind === "class" ? label.classes : [];

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({
		budgets: { epsilon: 24, delta: 1e-5 },
		policy: {
			techniques: ["vertical_learning", "homomorphic_encryption", "psi"],
			autoApproveJobs: index !== 2,
		},
	}));
	await fleet.found({
		privacyFloor: {
			requireDifferentialPrivacy: false,
			techniques: ["distributed_gaussian", "site_gaussian", "none"],
		},
	});
	await Promise.all(fleet.nodes.map(register));
});

afterAll(() => fleet?.end());

/**
 * Every third column of the first records, in an order of its own; the first node has the labels, too. Each writes the
 * keys in its own way, and has records that no other one has.
 */
async function register(node: FleetNode, index: number): Promise<void> {
	const columns = whole.columns.flatMap((_, column) => (column % 3 === index ? [column] : []));
	const holdsLabels = index === 0;
	const header = [
		"patient",
		...columns.map((column) => whole.columns[column]),
		...(holdsLabels ? ["class"] : []),
	];
	const shared = Array.from({ length: RECORDS }, (_, i) => (i + 37 * index) % RECORDS);
	const own = Array.from({ length: 10 + 7 * index }, (_, i) => RECORDS + 100 * index + i);
	const rows = [...own, ...shared].map((row) => [
		[`Patient ${row}`, `PATIENT-${row}`, `patiënt${row}`][index],
		...columns.map((column) => whole.features[row * whole.columns.length + column]),
		...(holdsLabels ? [whole.labelNames[whole.labels[row]!]] : []),
	]);
	const path = join(node.directory, "people.csv");
	await writeFile(path, [header, ...rows].map((line) => line.join(",")).join("\n"));
	const { bounds } = features as { bounds: [number, number][] };
	await node.call("data.add", {
		name: "people",
		path,
		description: {
			name: `columns-${index}`,
			key: "patient",
			label: holdsLabels ? { kind: "class", column: "class", classes: [...classes] } : { kind: "none" },
			features: {
				count: columns.length,
				bounds: columns.map((column) => bounds[column]!),
				scale: "symmetric",
			},
		},
	});
}

function verticalJob(changes: Record<string, unknown> = {}) {
	return {
		name: "vertical",
		technique: "vertical_learning",
		data: { set: "people", records: RECORDS, classes: [...classes] },
		keys: {},
		model: { kind: "split_logistic_regression" },
		training: { epochs: 2, batch: 80, learningRate: 1 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-5, activationNorm: 1 },
		aggregation: { phaseTimeoutMs: 3000 },
		...changes,
	};
}

const approve = (job: string) => approveFromInbox([fleet.node(2)], job);

describe("vertical learning among nodes", () => {
	it("trains over columns of the records that all have, over a restart, and charges each ledger what its rows pay", async () => {
		const { id } = await fleet.node(0).call("job.submit", { spec: verticalJob() });
		const { facts, budget } = await approve(id);
		expect(facts.Columns).toMatch(new RegExp(`^patient \\(key\\), ${whole.columns[2]}, ${whole.columns[5]}`));
		const away = fleet.node(2);
		await away.untilJob(id, ({ round }) => (round ?? 0) >= 2);
		await away.kill();
		await untilMissed(away, fleet.node(0), id);
		await away.start();
		const done = await Promise.all(fleet.nodes.map((node) => node.untilState(id, ["completed", "failed"])));
		expect(done.map(({ state, reason }) => ({ state, reason }))).toEqual(
			Array(3).fill({ state: "completed", reason: undefined }),
		);
		// 1 comparison of orders, then twice 2 x 2 batches, 1 held-out chunk and 1 score.
		expect(done[0]?.history).toHaveLength(13);
		expect(done[0]?.answer).toMatchObject({ warnings: [{ code: "fit.not_converged" }] });
		expect(pageText(done[0]!)).toMatch(/^Epsilon spent,\d/m);
		const paid = (await away.call("budget.show", { dataset: "people" })).budgets[0]!.epsilonSpent!;
		expect(budget?.epsilonAfter).toBeGreaterThanOrEqual(0.999 * paid);
		const { budgets } = await fleet.node(0).call("budget.show", { dataset: "people" });
		const { budgets: others } = await fleet.node(1).call("budget.show", { dataset: "people" });
		expect(others[0]?.epsilonSpent).toBeGreaterThan(0);
		expect(budgets[0]?.epsilonSpent).toBeGreaterThan(others[0]?.epsilonSpent ?? Number.NaN);
	});

	it("costs the label holder no more than the job's epsilon over a restart within an epoch", async () => {
		const holder = fleet.node(0);
		const privacy = { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6, activationNorm: 1 };
		const training = { epochs: 1, batch: 40, learningRate: 1 };
		const { id } = await holder.call("job.submit", {
			spec: verticalJob({ name: "again", privacy, training }),
		});
		await approve(id);
		await holder.untilJob(id, ({ round }) => (round ?? 0) >= 3);
		await holder.kill();
		await holder.start();
		const { history, notices } = await holder.untilCompleted(id);
		expect(history.at(-1)?.epsilonSpent).toBeCloseTo(4, 1);
		expect(history.at(-1)?.epsilonSpent).toBeLessThanOrEqual(4);
		expect(notices ?? []).not.toContainEqual(expect.stringContaining("has cost epsilon"));
		expect(await holder.call("budget.audit", {})).toMatchObject({ differences: [] });
	});

	it("ends everywhere where too few records are common, and is refused where the labels are not", async () => {
		const data = { set: "people", records: RECORDS + 1, classes: [...classes] };
		const { id } = await fleet.node(0).call("job.submit", { spec: verticalJob({ name: "too-few", data }) });
		await approve(id);
		for (const node of fleet.nodes) {
			const failed = await node.untilJob(id, ({ state }) => state === "failed");
			expect(failed.reason).toMatch(/fewer than 201 records in common/);
		}
		const unlabelled = await fleet.node(1).call("job.submit", { spec: verticalJob({ name: "unlabelled" }) });
		const refused = await fleet
			.node(1)
			.untilJob(unlabelled.id, ({ participants }) =>
				participants.some(({ decision }) => decision === "rejected"),
			);
		expect(JSON.stringify(refused.participants)).toMatch(/classes/);
	});

	it("trains between two of them under encryption, over a restart of one", async () => {
		const spec = {
			name: "encrypted",
			technique: "homomorphic_encryption",
			data: { set: "people", records: RECORDS, from: [fleet.node(0).peer, fleet.node(1).peer] },
			keys: {},
			model: { kind: "logistic_regression" },
			training: { steps: 20, batch: 150 },
			privacy: { mechanism: "none" },
		};
		const { id } = await fleet.node(0).call("job.submit", { spec });
		expect(await approve(id)).toMatchObject({
			facts: { Dataset: expect.stringMatching(/^none/), Privacy: "exact, no differential privacy" },
		});
		const away = fleet.node(1);
		await away.untilJob(id, ({ round }) => (round ?? 0) >= 1);
		await away.kill();
		await untilMissed(away, fleet.node(0), id);
		await away.start();
		const done = await Promise.all(fleet.nodes.map((node) => node.untilState(id, ["completed", "failed"])));
		expect(done.map(({ state, reason }) => ({ state, reason }))).toEqual(
			Array(3).fill({ state: "completed", reason: undefined }),
		);
		const [submitter, other, third] = done.map(({ answer }) => answer);
		expect(submitter).toMatchObject({ heldOutRecords: 40 });
		// Each job holds out another 40: two are wrong on average, six or more once in a hundred jobs.
		expect(submitter?.accuracy).toBeGreaterThan(0.7);
		expect(other).toEqual(submitter);
		expect(third).toBeUndefined();
		expect(pageText(done[0]!)).toContain("Held out records,40");
	});

	it("counts the records that two of them have in common, at no cost to the third", async () => {
		const spec = {
			name: "overlap",
			technique: "psi",
			data: { set: "people", maximumRecords: 1000, from: [fleet.node(0).peer, fleet.node(1).peer] },
			results: { kind: "count" },
			privacy: { mechanism: "site_gaussian", epsilon: 2, delta: 1e-6 },
		};
		const { id } = await fleet.node(0).call("job.submit", { spec });
		const { facts, budget } = await approve(id);
		expect([facts.Result, facts.Columns, budget]).toEqual(["count", undefined, undefined]);
		expect(facts["Result goes to"]).toBe(facts["Records from"]);
		await fleet.node(0).until("the comparison", async () => {
			const { state, now } = await fleet.node(0).call("job.status", { job: id });
			expect(now?.members.length).toBe(state === "completed" ? undefined : 3);
			return state === "completed" || undefined;
		});
		expect(pageText(await fleet.node(0).call("job.show", { job: id }))).toMatch(/^Matches,[12]\d\d/m);
	});
});

describe("vertical trees among nodes", () => {
	const vertical = (node: FleetNode, ...args: string[]) =>
		startCli(["--data-dir", node.directory, "vertical", ...args]).ended;
	let id: string;
	let model: VerticalTreesModel;

	it("come to one model over a restart of the label holder, with ledgers that pass their audit", async () => {
		const spec = verticalJob({
			name: "trees",
			model: { kind: "boosted_trees", trees: 8 },
			training: { spareRounds: 0 },
			privacy: { mechanism: "site_gaussian", epsilon: 8, delta: 1e-5 },
			aggregation: { phaseTimeoutMs: 3000, minimumSurvivors: 3 },
		});
		const holder = fleet.node(0);
		({ id } = await holder.call("job.submit", { spec }));
		expect((await approve(id)).facts.Computes).toContain("boosted trees");
		await holder.untilJob(id, ({ round }) => (round ?? 0) >= 1);
		await holder.kill();
		await holder.start();
		const done = await Promise.all(fleet.nodes.map((node) => node.untilState(id, ["completed", "failed"])));
		model = done[0]!.answer as unknown as VerticalTreesModel;
		expect(pageText(done[0]!)).toMatch(/^Part,Schema,Trees\n1,columns-\d,8$/m);
		expect(pageText(done[0]!)).toContain("Absent organizations,0");
		expect(model).toMatchObject({ absent: 0, parts: { length: 3 } });
		for (const [i, node] of fleet.nodes.entries()) {
			expect(done[i]).toMatchObject({ state: "completed", answer: model });
			expect((await node.call("budget.audit", {})).differences).toEqual([]);
			const report = JSON.stringify(await node.call("budget.report", { job: id }));
			expect(done[i]?.history.at(-1)?.epsilonSpent).toBeCloseTo(8, 1);
			expect(report.includes("randomizedResponse")).toBe(node === holder);
		}
	});

	it("predict from the scores of every organization's own file, and not from fewer", async () => {
		const files = await Promise.all(
			fleet.nodes.map(async (node, i) => {
				const part = 1 + model.parts.findIndex(({ description }) => description.name === `columns-${i}`);
				const scored = await vertical(
					node,
					"score",
					id,
					join(node.directory, "people.csv"),
					"--part",
					`${part}`,
				);
				expect(scored).toMatchObject({ code: 0, stderr: "" });
				const path = join(node.directory, "scores.json");
				await writeFile(path, scored.stdout);
				return path;
			}),
		);
		const predict = (...args: string[]) => vertical(fleet.node(0), "predict", id, ...args);
		const { predictions, unmatched } = JSON.parse((await predict(...files, "--json")).stdout);
		const right = predictions.filter(
			(one: { key: string; class: string }) =>
				one.class === classes[whole.labels[Number(one.key.split(" ")[1])]!],
		);
		expect([predictions.length, unmatched]).toEqual([RECORDS, 10]);
		expect(right.length / RECORDS).toBeGreaterThan(0.8);
		expect((await predict(...files.slice(1))).stderr).toMatch(/each of the model's 3 parts/);
		expect((await predict(join(fleet.node(0).directory, "people.csv"))).stderr).toMatch(/contains no scores/);
	});

	it("score a file with decimal commas the same, and heed the format flags", async () => {
		const node = fleet.node(1);
		const part = 1 + model.parts.findIndex(({ description }) => description.name === "columns-1");
		const [points, commas] = [join(node.directory, "people.csv"), join(node.directory, "commas.csv")];
		const text = await readFile(points, "utf8");
		await writeFile(commas, text.replaceAll(",", ";").replace(/(?<=\d)\.(?=\d)/g, ","));
		const score = (path: string, mark: string) =>
			vertical(node, "score", id, path, "--part", `${part}`, "--decimal", mark);
		expect(await score(commas, "comma")).toEqual({ ...(await score(points, "point")), code: 0 });
		expect((await score(commas, "point")).stderr).toMatch(/stated to have numbers with a decimal point/);
	});
});
