import { expect, it } from "vitest";
import { seededRandomForTests } from "../../../../src/data/testnetPartition.ts";
import { measure } from "../../../../src/learning/measures/measures.ts";
import { Tally } from "../../../../src/learning/measures/tally.ts";
import { testMetricsOf } from "../../../../src/learning/measures/testMetrics.ts";
import { refineMeasures } from "../../../../src/learning/measures/wholeTestSet.ts";

function measureWithLooseBounds(rows: number) {
	const random = seededRandomForTests(3);
	const outputs = Array.from({ length: rows }, () => 120 + 20 * random());
	const predictions = {
		classes: 0,
		outputs,
		labels: outputs.map((output) => output + 20 * (random() - 0.5)),
	};
	const tally = new Tally({
		classes: 0,
		bounds: [0, 2048],
		scoreBins: 1,
		groups: 0,
		sites: 0,
		hasReference: false,
	});
	tally.add({ predictions });
	const { measures } = testMetricsOf(tally, 0, { groups: [], sites: [] });
	return { predictions, measures, refined: refineMeasures(measures, predictions, tally.width) };
}

it("gives a regression intervals that loose bounds do not widen, around the exact values", () => {
	const { predictions, measures, refined } = measureWithLooseBounds(400);
	expect(measures.r2!.interval[0]).toBeLessThan(0);
	expect(refined.r2!.value).toBeCloseTo(measure(predictions).r2!, 6);
	const [low, high] = refined.r2!.interval;
	expect([low < 0.5, high > 0.5, high - low < 0.2]).toEqual([true, true, true]);
});

it("keeps the cautious intervals below 50 records", () => {
	const [few, enough] = [measureWithLooseBounds(49), measureWithLooseBounds(50)];
	expect(few.refined).toEqual(few.measures);
	expect(enough.refined).not.toEqual(enough.measures);
});
