/**
 * Jobs without an edition certify their final metrics together with nodes of 0.4.0, so every bit must stay as it was.
 *
 * @module-tag core
 */
import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { QualityTally } from "../../src/learning/measures/quality/qualityTally.ts";
import { mapTotals } from "../../src/privacy/kernel/encodeCells.ts";
import { qualityMetrics } from "../../src/techniques/training/evaluation/qualityMetrics.ts";

/** Uses arithmetic alone, so that the records are the same on every processor. */
function digestMetrics(classes: number): string {
	const random = seededRandomForTests(4);
	const bell = () => 2 * (random() + random() + random()) - 3;
	const drawRecord = (skew: number): [number[], number] => {
		const signal = random() * random() * (skew > 1 ? random() : 1);
		if (classes === 0) return [[signal], signal + (skew * bell() * signal) / (random() + 0.02)];
		if (classes === 2) return [[signal], Number(random() < signal)];
		return [
			[signal, (1 - signal) / 4, (3 * (1 - signal)) / 4],
			random() < signal ? 0 : 1 + Number(random() < 0.75),
		];
	};

	const digest = createHash("sha256");
	for (const rows of [30, 300, 2000])
		for (const deviation of [0, 3])
			for (const skew of [0.1, 2]) {
				const records = Array.from({ length: rows }, () => drawRecord(skew));
				const [outputs, labels] = [records.flatMap(([output]) => output), records.map(([, label]) => label)];
				const tally = new QualityTally({ classes, width: classes === 0 ? 512 : 1 }, 2 ** 18);
				tally.add({ predictions: { classes, outputs, labels }, centre: 0.25 });
				if (deviation > 0)
					tally.sums.set(
						mapTotals({ layout: tally.layout(), totals: tally.sums }).map((sum) => sum + deviation * bell()),
					);
				digest.update(
					JSON.stringify([tally.layout(), qualityMetrics(tally, deviation * deviation, 256, 0.25)]),
				);
			}
	return digest.digest("hex").slice(0, 16);
}

// The digests were computed by commit d6ae07fd2.
it.each([
	[0, "b8021248e857fca6"],
	[2, "94d6fd63bbee9e82"],
	[3, "81bdd204c55d1542"],
])("derives the final metrics of %i classes as 0.4.0 does", (classes, digest) => {
	expect(digestMetrics(classes)).toBe(digest);
});
