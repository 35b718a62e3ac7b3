import { expect, it } from "vitest";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { columnsOfSchema } from "#src/techniques/training/automatic/columns.ts";
import { whitenRow } from "#src/techniques/training/automatic/whitening.ts";

const [WIDTH, WARDS] = [200, 99];
/** 301 inputs in blocks of 217, so the categories lie in both. */
const columns = columnsOfSchema(
	datasetSchemaShape.parse({
		name: "notes",
		label: { kind: "class", column: "ill", classes: ["no", "yes"] },
		features: {
			scale: "symmetric",
			columns: {
				age: { kind: "number", bounds: [0, 100] },
				note: { kind: "text", width: WIDTH },
				ward: { kind: "category", values: Array.from({ length: WARDS }, (_, i) => `ward ${i}`) },
			},
		},
	}),
);
const matrix = Float64Array.from({ length: columns.matrixLength }, (_, at) => (at % 7) - 3);

function rowIn(ward: number): Float32Array {
	const row = new Float32Array(columns.inputs).fill(0.5, 0, 1 + WIDTH);
	row[1 + WIDTH + ward] = 1;
	return row;
}

/** Returns a row's mapped inputs, and how many entries of the matrix it took. */
function whitenedWithCost(row: Float32Array) {
	let reads = 0;
	const get = (values: Float64Array, at: string | symbol) => {
		reads++;
		return values[Number(at)];
	};
	const offset = new Float64Array(columns.inputs).fill(-1);
	const mapped = new Float64Array(columns.inputs);
	whitenRow(
		columns,
		{ matrix: new Proxy(matrix, { get }), offset, totalVariance: 1, largestVariance: 1 },
		row,
		mapped,
	);
	return { mapped, reads };
}

it.each([0, 15, 16, WARDS])("multiplies a row of category %i by each block's upper triangle", (ward) => {
	const row = rowIn(ward);
	const expected = columns.blocks.flatMap(({ first, size, matrixAt }) =>
		Array.from({ length: size }, (_, j) =>
			row
				.subarray(first, first + j + 1)
				.reduce((sum, value, i) => sum + value * matrix[matrixAt + i * size + j]!, 1),
		),
	);
	expect([...whitenedWithCost(row).mapped]).toEqual(expected);
});

it.each([0, 15, 16, WARDS])("works on a blank row as much as on one of category %i", (ward) => {
	const blank = whitenedWithCost(new Float32Array(columns.inputs));
	const { reads } = whitenedWithCost(rowIn(ward));
	expect(blank.reads).toBeGreaterThanOrEqual(reads);
	expect(blank.reads).toBeLessThan(1.01 * reads);
	expect(new Set(blank.mapped)).toEqual(new Set([1]));
});
