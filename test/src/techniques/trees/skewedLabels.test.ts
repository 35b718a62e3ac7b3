/** Private trees predict a skewed label's mean, although they clip its residuals. */
import { expect, it } from "vitest";
import { drawRecords, drawSample, POPULATIONS, type Population } from "#bench/metrics/populations.ts";
import { type ModelKind, trainModel } from "#bench/metrics/trainedModels.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { sumOf } from "#src/statistics/sumOf.ts";

const MOSTLY_ZERO: Population = {
	name: "mostly zero",
	label: [0, 20_000],
	drawLabel: ([first = 0], _, random) =>
		Number(random() < 1 / (1 + Math.exp(1.3 - first))) * 3000 * (1 + random()),
};
const SKEWED = POPULATIONS.find(({ name }) => name === "skewed")!;

it.each<[ModelKind, string, Population, number]>([
	["boosted_trees", "mostly zero", MOSTLY_ZERO, 600],
	["boosted_trees", "log-normal", SKEWED, 3000],
	["explainable_boosting", "mostly zero", MOSTLY_ZERO, 600],
	["explainable_boosting", "log-normal", SKEWED, 3000],
])("%s predict the mean of a %s label within 15%", { tags: "slow" }, async (kind, _, population, rows) => {
	const random = seededRandomForTests(2);
	const words = (target: Uint32Array) => target.set(target.map(() => random() * 2 ** 32));
	const records = drawRecords(population, 9000, random);
	const draw = (count: number) => drawSample(records, count, random).dataset;
	const sites = [0, 1, 2].map(() => ({ train: draw(rows), heldOut: draw(100) }));

	const model = await trainModel({ kind, schema: records.schema, epsilon: 2, sites, words });
	const ratio = sumOf([...(await model.predict(records))]) / sumOf([...records.raw.labels]);
	expect(Math.abs(ratio - 1)).toBeLessThan(0.15);
});
