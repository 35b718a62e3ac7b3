/** A cohort's rows and codes, and their place in the registered dataset's split. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { collectParts } from "#src/data/collect.ts";
import type { ColumnChunk, RecordSource } from "#src/data/columns.ts";
import { cohortSizes, cohortSource } from "#src/data/derivation/cohortSource.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { type EffectiveSchema, registeredSchemaShape } from "#src/data/schema.ts";
import { type SplitKind, splitterOf } from "#src/data/split/split.ts";

const FROM = registeredSchemaShape.parse({
	name: "pairs",
	label: { kind: "class", column: "y", classes: ["a", "b"] },
	features: {
		scale: "none",
		columns: { u: { kind: "number", bounds: [0, 2] }, v: { kind: "number", bounds: [0, 9], missing: 0 } },
	},
});
type Row = readonly [u: number, v: number, y: number];

const schemaOf = (keys: object) =>
	effectiveSchema(FROM, derivationKeys.parse(keys), "model") as EffectiveSchema;
const splitOf = (kind: SplitKind, rows: number) => ({
	kind,
	key: new Uint8Array(32).fill(7),
	heldOutFraction: 0.4,
	rows,
});

function chunkOf(rows: readonly Row[]): ColumnChunk {
	const cells = [0, 1, 2].map((at) => Float64Array.from(rows, (row) => row[at]!));
	return {
		rows: rows.length,
		columns: cells.slice(0, 2),
		labels: cells[2]!,
		cells,
		raw: cells.map((column) => new Float32Array(column)),
		keys: rows.map((row) => row.join()),
		persons: Uint32Array.from(rows.flatMap(([u, v]) => [u, v, 5, 6])),
	};
}

function sourceOf(rows: readonly Row[], chunkRows = 7): RecordSource {
	async function* chunks() {
		for (let first = 0; first < rows.length; first += chunkRows)
			yield chunkOf(rows.slice(first, first + chunkRows));
	}
	return { name: "pairs", columns: ["u", "v"], chunks, interrupt() {}, close: async () => {} };
}

// Few distinct values, so that identical rows are common.
const tables = fc.array(fc.tuple(fc.nat(4), fc.nat(2), fc.nat(1)), { maxLength: 60, size: "max" });

it.each<SplitKind>(["occurrences", "cells", "person", "raw", "scaled"])(
	"keeps each row's side, lot, key and person under the split %s",
	async (kind) => {
		const dealt = async (rows: Row[], keys: object) => {
			const source = cohortSource(sourceOf(rows), schemaOf(keys), splitOf(kind, rows.length));
			return (await Array.fromAsync(source.chunks())).flatMap(({ keys, persons, sides }) =>
				keys!.map((key, row) => [key, persons![4 * row], sides!.heldOut[row] === 1, sides!.lots[row]]),
			);
		};
		const property = fc.property(tables, fc.nat(5), async (rows, least) => {
			const whole = await dealt(rows, { label: "y" });
			const { isHeldOut, lot } = splitterOf(splitOf(kind, 0), sourceOf(rows), FROM);
			const chunk = chunkOf(rows);
			expect(whole).toEqual(
				rows.map((row, at) => [row.join(), row[0], isHeldOut(chunk, at), lot?.() ?? whole[at]![3]]),
			);
			const cohort = await dealt(rows, { where: `u >= ${least}`, label: "v", features: ["y"] });
			expect(cohort).toEqual(whole.filter((_, at) => rows[at]![0] >= least));
		});
		await fc.assert(property, { seed: 30, numRuns: 15 });
	},
);

async function collected(rows: readonly Row[], keys: object, kind: SplitKind = "occurrences") {
	const [description, split] = [schemaOf(keys), { ...splitOf(kind, rows.length), heldOutFraction: 0 }];
	const source = cohortSource(sourceOf(rows), description, split);
	const sizes = await cohortSizes(source);
	return (await collectParts({ source, description, split, ...sizes, float32Codes: true })).train;
}

it("computes on unclamped values, marks nulls, and leaves out rows without a label", async () => {
	const rows: Row[] = [
		[4, 2, 0],
		[3, 0, 1],
		[1, Number.NaN, 1],
		[3, 1e-300, 0],
	];
	const derive = { ratio: { expression: "u / v", bounds: [0, 10] }, high: { expression: "v > 1" } };
	const { features, labels } = await collected(rows, { derive, label: "high", features: ["ratio", "u"] });
	expect([...features]).toEqual([...[2, 0, 2], ...[5, 1, 2], ...[10, 0, 2]]);
	expect([...labels]).toEqual([1, 0, 0]);
});

it("collects an empty cohort, and has lots under a legacy split", async () => {
	const rows: Row[] = [
		[1, 1, 0],
		[1, 2, 0],
	];
	expect((await collected(rows, { where: "u > 9" })).rows).toBe(0);
	expect(new Set((await collected(rows, { features: ["u"] }, "raw")).lots).size).toBe(2);
});

it("notices a changed source whether or not the change is in the cohort", async () => {
	for (const where of ["v = 1", "v = 2"]) {
		await expect(collected([[Number.NaN, 1, 0]], { where })).rejects.toMatchObject({ code: "data.changed" });
		const longer = cohortSource(sourceOf([[1, 1, 0]]), schemaOf({ where }), splitOf("cells", 0));
		await expect(cohortSizes(longer)).rejects.toMatchObject({ code: "data.changed" });
	}
});
