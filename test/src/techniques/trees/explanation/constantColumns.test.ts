import { expect, it } from "vitest";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { datasetSchemaShape, prepare } from "#src/data/schema.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { orderedShares } from "#src/techniques/trees/bins/constantColumn.ts";
import { fitDistribution, sharesBetween, sharesOf } from "#src/techniques/trees/bins/distribution.ts";
import { explain } from "#src/techniques/trees/explanation/effects.ts";
import { predict } from "#src/techniques/trees/model/treeModel.ts";
import type { Probe } from "#src/techniques/trees/state/treeState.ts";
import { seededWordsForTests } from "#test/src/privacy/seededWordsForTests.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { BEACON, PRIVATE, treeJob, WHO } from "../training/treeJobs.ts";

const description = datasetSchemaShape.parse({
	name: "flat",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: {
		scale: "symmetric",
		columns: [
			{ name: "age", kind: "number", bounds: [0, 110] },
			{ name: "version", kind: "number", bounds: [0, 10] },
			{ name: "zero", kind: "number", bounds: [0, 10] },
			{ name: "ward", kind: "category", values: [..."abcdefghijkl"] },
		],
	},
});

/** Only the age matters, and the other columns have one value. */
function records(rows: number, offset: number, random: () => number) {
	const ages = Array.from({ length: rows }, () => 20 + Math.floor(70 * random()));
	return {
		features: Float32Array.from(ages.flatMap((age) => [age, 5, 0, 3])),
		labels: Float32Array.from(ages, (age) =>
			Number(random() < 1 / (1 + Math.exp(offset - (age - 55) * 0.03))),
		),
		rows,
		columns: ["age", "version", "zero", "ward"],
		labelNames: ["no", "yes"],
	};
}

it.each([
	["explainable_boosting", 2.5, 2],
	["explainable_boosting", 4.5, 4],
	["boosted_trees", 2.5, 1],
])("%s gives constant columns no importance, at log-odds of -%d", { tags: "slow" }, (kind, offset, seed) => {
	const random = seededRandomForTests(seed);
	const parts = [0, 1, 2].map(() => records(1600, offset, random));
	const heldOut = prepare(records(1, offset, random), description);
	const sites = parts.map((part) => ({ train: prepare(part, description), heldOut }));
	const spec = treeJob(description, { kind }, { training: {}, privacy: { ...PRIVATE, epsilon: 1 } });
	const { model } = trainTrees(spec, sites, WHO, BEACON, seededWordsForTests(seed));
	const { effects, baseline } = explain(model);
	const [first, ...others] = effects;
	expect(first!.axes.map(({ column }) => column)).toEqual([0]);
	expect(Math.max(0, ...others.map(({ importance }) => importance))).toBeLessThan(0.05);
	const logOdds = Array.from(predict(model, parts[0]!.features), (p) => Math.log(p / (1 - p)));
	expect(Math.abs(baseline[0]! - sumOf(logOdds) / logOdds.length)).toBeLessThan(0.15);
});

const AROUND_FIVE: Probe[] = [
	[1.7, 0.03],
	[5, 0.01],
	[5.001, 1.02],
	[5.01, 0.93],
	[5.5, 0.96],
];

it("keeps a jump of the distribution between the probes around it", () => {
	const shares = sharesBetween(fitDistribution([0, 10], AROUND_FIVE), [5, 5.001, 5.01]);
	expect(shares).toEqual([0.02, 0.95, 0, 0.03].map((share) => expect.closeTo(share, 9)));
});

it("takes a column for constant only if noise explains what lies outside its value", () => {
	const shares = [0.02, 0.95, 0.03];
	expect(orderedShares(shares, [5, 5.001], AROUND_FIVE, 0.03)).toEqual([0, 1, 0]);
	expect(orderedShares(shares, [5, 5.001], AROUND_FIVE, 0.01)).toEqual(shares);
	expect(orderedShares([0.8, 0.2], [1], [[1, 0.8]], 10)).toEqual([0.8, 0.2]);
});

it("takes the negative noise of counts from the positive ones", () => {
	expect(sharesOf([104, 2, -8, 2])).toEqual([1, 0, 0, 0]);
	expect(sharesOf([30, 0, 70])).toEqual([0.3, 0, 0.7]);
	expect(sharesOf([-1, -2])).toEqual([1, 0]);
});
