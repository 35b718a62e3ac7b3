import { describe, expect, it } from "vitest";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { withValues } from "#src/techniques/trees/growth/leaves.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { TREE_KINDS } from "#src/techniques/trees/job/treeJob.ts";
import { binOf, isBranch, leavesOf, predict, type Tree } from "#src/techniques/trees/model/treeModel.ts";
import { TreeParticipant } from "#src/techniques/trees/rounds/treeParticipant.ts";
import { decodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { accuracyOf, type DescribedTable, dealt, generatedTable } from "#testnet/simulate/generatedTables.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { BEACON, PRIVATE, treeJob, WHO } from "./treeJobs.ts";

const patients = generatedTable("readmissions", 6000);
const mean = (values: ArrayLike<number>) => sumOf(values) / values.length;
const depthOf = (tree: Tree): number =>
	isBranch(tree) ? 1 + Math.max(depthOf(tree.left), depthOf(tree.right)) : 0;

function trained(table: DescribedTable, model: object, keys?: object, count = 3) {
	const { sites, pooled } = dealt(table, count);
	const random = seededRandomForTests(5);
	const seededWords = (words: Uint32Array) => words.set(words.map(() => random() * 2 ** 32));
	const who = { ...WHO, participants: count, minimumSurvivors: count };
	return {
		...trainTrees(treeJob(table.description, model, keys), sites, who, BEACON, seededWords),
		...pooled,
	};
}

/** The same records, labelled by their codes. */
function relabelled(
	{ description, records }: DescribedTable,
	labelOf: (codes: Float32Array) => number,
	classes?: string[],
): DescribedTable {
	const labels = records.labels.map((_, row) => labelOf(records.features.subarray(8 * row, 8 * row + 8)));
	if (classes === undefined) return { description, records: { ...records, labels } };
	return {
		description: { ...description, label: { kind: "class", column: "class", classes } },
		records: { ...records, labels, labelNames: classes },
	};
}

it("learns many classes under an assumed curvature", { tags: "slow" }, () => {
	const random = seededRandomForTests(1);
	const classes = Array.from({ length: 16 }, (_, k) => `c${k}`);
	const description = datasetSchemaShape.parse({
		name: "corners",
		label: { kind: "class", column: "corner", classes },
		features: { count: 4, bounds: [0, 1], scale: "unit" },
	});
	const features = Float32Array.from({ length: 4 * 4000 }, random);
	const labels = Float32Array.from({ length: 4000 }, (_, row) =>
		features.subarray(4 * row, 4 * row + 4).reduce((corner, value) => 2 * corner + Math.round(value), 0),
	);
	const { inputs: columns } = new FeatureEncoder(description.features);
	const records = { features, labels, rows: 4000, columns, labelNames: classes };
	const keys = { privacy: { ...PRIVATE, epsilon: 1 }, training: { rounds: 30 } };
	const { model, heldOut } = trained(
		{ description, records },
		{ kind: "boosted_trees", growth: "automatic" },
		keys,
	);
	expect(accuracyOf(model, heldOut)).toBeGreaterThan(0.8);
});

describe.each(TREE_KINDS)("%s", (kind) => {
	it.each([
		["no privacy", { mechanism: "none" }, 0.74],
		["noise in shares", PRIVATE, 0.68],
		["sampled records", { ...PRIVATE, samplingRate: 0.5 }, 0.65],
		["site noise", { ...PRIVATE, mechanism: "site_gaussian", epsilon: 8 }, 0.68],
	])("learns with %s, and reports how well", { tags: "slow" }, (_, privacy, least) => {
		const { model, metrics, heldOut } = trained(patients, { kind }, { privacy });
		expect(accuracyOf(model, heldOut)).toBeGreaterThan(least);
		expect(metrics.accuracy).toBeCloseTo(accuracyOf(model, heldOut), 1);
	});

	it("learns from many organizations that are each protected as a whole", { tags: "slow" }, () => {
		const table = relabelled(patients, (codes) => codes[5]!);
		const { model, heldOut } = trained(
			table,
			{ kind },
			{ privacy: { ...PRIVATE, epsilon: 8, unit: "client" } },
			150,
		);
		expect(accuracyOf(model, heldOut)).toBeGreaterThan(0.85);
	});

	it("tells three classes by a missing value and by categories that are not neighbours", {
		tags: "slow",
	}, () => {
		const table = relabelled(patients, (codes) => (Number.isNaN(codes[2]) ? 2 : codes[6]! % 2), [
			"a",
			"b",
			"c",
		]);
		const { model, heldOut } = trained(table, { kind }, { training: { rounds: 20 } });
		expect(accuracyOf(model, heldOut)).toBeGreaterThan(0.99);
	});

	it("predicts a number in its unit, though its bounds are far too wide", { tags: "slow" }, () => {
		const { model, metrics, heldOut } = trained(generatedTable("stays", 4000), { kind });
		const error = mean(
			predict(model, heldOut.features).map((days, row) => Math.abs(days - heldOut.labels[row]!)),
		);
		expect(error).toBeLessThan(1.25);
		expect(metrics.error).toBeCloseTo(error, 1);
	});

	it("predicts a cost that nine in ten do not have", { tags: "slow" }, () => {
		const table = relabelled(generatedTable("stays", 3000), (codes) =>
			codes[5] === 1 && codes[6] === 2 ? 200 : 0,
		);
		const { metrics } = trained(table, { kind }, { training: { rounds: 50 } });
		expect(metrics.error).toBeLessThan(4);
	});

	it("predicts a rare outcome as often as it happens, in spite of clipping", { tags: "slow" }, () => {
		const random = seededRandomForTests(3);
		const table = relabelled(generatedTable("readmissions", 10_000), (codes) =>
			Number(random() < 0.05 + 0.1 * codes[5]!),
		);
		const { model, train } = trained(
			table,
			{ kind },
			{ privacy: { ...PRIVATE, epsilon: 8 }, training: { rounds: 60 } },
		);
		// Clipping alone would make it a half.
		expect(Math.abs(mean(predict(model, train.features)) / mean(train.labels) - 1)).toBeLessThan(0.15);
	});

	it("stays finite where there are no records, or only noise", () => {
		for (const privacy of [{ mechanism: "none" }, { ...PRIVATE, epsilon: 0.01 }]) {
			const { model } = trained(generatedTable("stays", 0), { kind }, { privacy });
			expect(predict(model, patients.records.features.subarray(0, 80)).every(Number.isFinite)).toBe(true);
		}
	});
});

describe("bins", () => {
	const kind = "explainable_boosting";

	it("are quantiles of skewed values within wide bounds, with their true shares", { tags: "slow" }, () => {
		const { model, train } = trained(generatedTable("loans", 3000), { kind, bins: { count: 16 } });
		const debt = model.bins[1]!;
		const bins = train.labels.map((_, row) => binOf(debt, train.features[10 * row + 1]!));
		expect(debt.edges).toHaveLength(15);
		expect(Math.max(...debt.shares)).toBeLessThan(2 / 16);
		for (const [bin, share] of debt.shares.entries())
			expect(share).toBeCloseTo(bins.filter((own) => own === bin).length / train.rows, 3);
	});

	it("give a frequent zero its share, in spite of noise", () => {
		const features = patients.records.features.map((code, i) => (i % 8 === 7 && code < 80 ? 0 : code));
		const { model } = trained(
			{ ...patients, records: { ...patients.records, features } },
			{ kind },
			{ privacy: PRIVATE },
		);
		expect(model.bins[7]!.shares[0]).toBeCloseTo(0.8, 1);
	});

	it("part frequent values in predictions as they did in training", () => {
		const features = new Float32Array(600).map((_, row) => row % 4);
		const table: DescribedTable = {
			description: { ...patients.description, features: { count: 1, bounds: [0, 1e6], scale: "symmetric" } },
			records: {
				...patients.records,
				features,
				labels: features.map((code) => code % 2),
				rows: 600,
				columns: ["visits"],
			},
		};
		const { model, heldOut } = trained(table, { kind, bins: { count: 256 } });
		expect(accuracyOf(model, heldOut)).toBe(1);
	});

	it("stay the public ones that the job asks for, and a value on an edge is in the bin above it", () => {
		const table = relabelled(patients, (codes) => Number(codes[0]! >= 65));
		const { model, heldOut } = trained(table, {
			kind,
			bins: { by: "bounds", count: 4, edges: { age: [65, 64, 66] } },
		});
		expect([model.bins[0]!.edges, model.bins[7]!.edges]).toEqual([
			[64, 65, 66],
			[25, 50, 75],
		]);
		expect(model.bins[2]!.shares.at(-1)).toBeCloseTo(0.3, 1);
		expect(accuracyOf(model, heldOut)).toBe(1);
	});
});

describe("pairs", () => {
	const pairsFor = (pairs: unknown, privacy?: object) =>
		trained(patients, { kind: "explainable_boosting", pairs }, privacy && { privacy })
			.model.terms.slice(8)
			.map(({ axes }) => axes.map(({ column }) => column));

	it("are the two that the records were made with", () =>
		expect(pairsFor(2)).toEqual([
			[0, 5],
			[3, 6],
		]));
	it("are those that the job names", () => expect(pairsFor([["weight", "age"]])).toEqual([[0, 4]]));
	it("are not made of noise", () => expect(pairsFor(10, { ...PRIVATE, epsilon: 0.1 })).toEqual([]));
});

describe("trees", () => {
	it("come one a round, and grow by depth or by leaf", () => {
		const { trees: byDepth } = trained(patients, { kind: "boosted_trees", depth: 3 }).model;
		const { trees: byLeaf } = trained(patients, { kind: "boosted_trees", leaves: 8 }).model;
		expect([byDepth.length, byLeaf.length]).toEqual([27, 27]);
		expect(Math.max(...byDepth.map(depthOf))).toBe(3);
		expect(Math.max(...byLeaf.map(depthOf))).toBeGreaterThan(3);
		expect(Math.max(...byLeaf.map((tree) => leavesOf(tree).length))).toBe(8);
	});

	it("give no value of its own to a leaf with few records", () => {
		const leaf = (residual: number, records: number) => ({
			residual: [residual],
			curvature: [records],
			records,
		});
		const split = (left: object, right: object) =>
			({ column: 0, goesLeft: Uint8Array.of(1, 0), left, right }) as never;
		const rules = { stepSize: 1, regularization: 0, fewestRecords: 5 };
		expect(withValues(split(leaf(4, 4), leaf(0, 12)), rules)).toEqual({ values: [0.25], records: 16 });
		const deep = withValues(split(leaf(4, 4), split(leaf(3, 6), leaf(-3, 6))), rules);
		expect(leavesOf(deep).map(({ values }) => values[0])).toEqual([0.25, 0.5, -0.5]);
	});

	it("leave nothing in a site's scores when another takes the place of the newest", () => {
		const [model, keys] = [{ kind: "boosted_trees", depth: 2 }, { training: { rounds: 6 } }];
		const state = decodeTreeState(trained(patients, model, keys).state);
		const table = tableOf(treeJob(patients.description, model, keys));
		const [records] = dealt(patients, 3).sites;
		const site = new TreeParticipant(table, records!);
		site.sums(4, { ...state, trees: state.trees.with(-1, state.trees[0]!) });
		expect(site.sums(5, state)).toEqual(new TreeParticipant(table, records!).sums(5, state));
	});

	it("are the same bytes for the same sums, and refuse damaged ones", () => {
		const state = () => trained(patients, { kind: "boosted_trees" }, { training: { rounds: 6 } }).state;
		expect(state()).toEqual(state());
		expect(() => decodeTreeState(state().subarray(1))).toThrow(/damaged/);
	});
});
