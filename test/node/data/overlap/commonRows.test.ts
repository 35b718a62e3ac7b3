/** Rows without measurements are equal in unrelated tables. */
import { expect, it } from "vitest";
import { SketchBuilder } from "#node/data/overlap/sketch.ts";
import { equalRowsIn } from "#node/data/splitWarnings.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

/** Each patient has a sex and an outcome. One in ten has no laboratory values. */
function sketchPatients(key: Uint8Array, rows: number, random: () => number) {
	const raw = Array.from({ length: 5 }, () => new Float32Array(rows));
	for (let row = 0; row < rows; row++) {
		const isMeasured = random() > 0.1;
		for (const [at, column] of raw.entries())
			if (at < 2) column[row] = Number(random() < 0.5);
			else column[row] = isMeasured ? Math.round(1000 * random()) / 10 : Number.NaN;
	}
	const builder = new SketchBuilder(key, {}, raw.length);
	builder.add(raw, rows);
	return builder.finish();
}

it("finds no common records in a large and a small table of other patients", () => {
	const found = [1, 2, 3, 4, 5, 6].map((seed) => {
		const [key, random] = [new Uint8Array(32).fill(seed), seededRandomForTests(seed)];
		return equalRowsIn(sketchPatients(key, 100_000, random), sketchPatients(key, 300, random), false);
	});
	expect(found).toEqual([0, 0, 0, 0, 0, 0]);
});
