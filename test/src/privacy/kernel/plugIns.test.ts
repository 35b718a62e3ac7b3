/** A plug-in's sum equals that of the generic path, which calls a function for each unit. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { blankRows } from "#src/data/blankRecords.ts";
import { sumOverUnits, type Unit } from "#src/jobs/kernel/sumOverUnits.ts";
import { type Model, parameterCount } from "#src/learning/model.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { sensitivityOf } from "#src/privacy/kernel/unitSums.ts";
import { signedSums } from "#src/privacy/signedSums.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { sumRecords } from "#src/techniques/queries/streamedSums.ts";
import { opened } from "./unpaid.ts";

const SCALE = 2 ** 20;

/** Returns the sum in units of the bound. */
function genericSum(
	dataset: object,
	length: number,
	bound: number,
	write: (unit: Unit, vector: Float64Array) => void,
) {
	const sum = { length, bound, scale: SCALE, coordinateBound: 2 ** 30, modulusBits: 32, write } as const;
	const { vector } = opened(sumOverUnits({ records: { kind: "whole", dataset } }, sum));
	return Array.from(signedSums(vector, 32), (value) => value / SCALE);
}

function tableOf(rows: number, persons?: number) {
	const table = blankRows(2, { rows, persons });
	table.features.set(table.features.map((_, i) => 3 * Math.sin(i * i)));
	table.labels.set(table.labels.map((_, row) => Math.cos(row)));
	return table;
}

it.each([undefined, 40])("gradient clipping agrees, with %s persons", async (persons) => {
	const model: Model = {
		inputs: 2,
		layers: [{ kind: "dense", units: 1, useBias: true }],
		task: "regression",
	};
	const table = tableOf(150, persons);
	const trainer = await createTrainer({ model });
	const parameters = Float32Array.of(0.5, -0.25, 0.1);
	const { sum } = await trainer.clippedGradientSum(parameters, table, { mode: "flat", norm: 2 });
	await trainer.dispose();

	// The mean gradient of the squared error.
	const generic = genericSum(table, parameterCount(model), 2, ({ features, labels, rows }, vector) => {
		for (let row = 0; row < rows; row++) {
			const inputs = [features[2 * row]!, features[2 * row + 1]!, 1];
			const error = inputs.reduce((total, input, i) => total + input * parameters[i]!, -labels[row]!);
			for (const [i, input] of inputs.entries()) vector[i]! += (2 * error * input) / rows;
		}
	});
	for (const [i, value] of generic.entries()) expect(sum[i]! / 2 / value).toBeCloseTo(1, 2);
});

it("a query's histogram agrees", () => {
	const table = { ...tableOf(500), columns: ["dose", "age"] };
	const by = { column: "dose", edges: [-3, -1, 0, 3] };
	const spec = parseQuerySpec({ kind: "histogram", by, privacy: { epsilon: 1, delta: 1e-6 } });
	const sums = sumRecords({ dataset: table, label: { kind: "none" }, features: [] } as never, spec).totals;

	const generic = genericSum(table, 3, 1, ({ features: [dose = 0] }, vector) => {
		vector[Number(dose >= -1) + Number(dose >= 0)] = 1;
	});
	expect(Array.from(sums, (sum) => sum / VALUE_STEPS)).toEqual(generic);
});

it("one unit moves a sum by at most its sensitivity, whatever it writes or throws", async () => {
	const vectors = fc.array(fc.array(fc.double(), { minLength: 3, maxLength: 3 }), { minLength: 1 });
	await fc.assert(
		fc.property(vectors, (units) => {
			const [all, others] = [units.length, units.length - 1].map((rows) => {
				const labels = Float32Array.from({ length: rows }, (_, row) => row);
				return genericSum({ ...blankRows(1, { rows }), labels }, 3, 1, (unit, vector) => {
					vector.set(units[unit.labels[0]!]!);
					if (vector[0]! < 0) throw new Error("this unit fails after it has written");
				});
			});
			const moved = Math.hypot(...all!.map((value, i) => value - others![i]!));
			expect(moved * SCALE).toBeLessThanOrEqual(sensitivityOf(SCALE, 3, 32));
		}),
		{ seed: 1, numRuns: 200 },
	);
});
