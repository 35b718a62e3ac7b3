import { expect, it } from "vitest";
import { SketchBuilder } from "#node/data/overlap/sketch.ts";
import { unionOf } from "#node/data/overlap/union.ts";
import { numbers } from "./visits.ts";

function sketchOf(rows: number[]) {
	const builder = new SketchBuilder(new Uint8Array(32), { allColumns: ["a", "b"] }, 2);
	builder.add([Float32Array.from(rows), Float32Array.from(rows, (row) => row % 3)], rows.length);
	return builder.finish();
}

it.each([100, 6000, 10_000])("samples two tables of %i rows as one pass does", (rows) => {
	const [one, other] = [numbers(0, rows), numbers(rows - 5, rows)];
	const { detail, ...sample } = sketchOf([...one, ...other]);
	const profiles = detail!.profiles.map((profile) => ({
		...profile,
		shares: profile.shares.map(([hash, share]) => [hash, expect.closeTo(share, 4)]),
	}));
	expect(unionOf(sketchOf(one), sketchOf(other))).toEqual({ ...sample, detail: { ...detail, profiles } });
	expect(unionOf(sketchOf(one), { ...sketchOf(other), detail: undefined })).toEqual(sample);
});
