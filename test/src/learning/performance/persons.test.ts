/** A person with many rows, such as hourly scores, has the event in one of them. The cases then weigh far less than one each. */
import { describe, expect, it } from "vitest";
import { compareRows } from "#src/learning/performance/localMeasures.ts";
import { selectValues } from "#src/learning/performance/localRows.ts";
import type { Estimate } from "#src/learning/performance/report.ts";
import { measure } from "./measure.ts";
import { BINARY, drawNormals, groupIntoPersons, pool } from "./pooled/pooling.ts";

const [PERSONS, EVENTS] = [120, 40];
const CLASSIFIER = { task: "classification", thresholds: [0.001] } as const;

function expectAlike(found: Estimate | undefined, expected: Estimate | undefined): void {
	const measureWidth = ({ interval: [low, high] }: Estimate) => high - low;
	expect(Math.abs(found!.standardError / expected!.standardError - 1)).toBeLessThan(0.1);
	expect(Math.abs(measureWidth(found!) / measureWidth(expected!) - 1)).toBeLessThan(0.1);
}

// All scores are independent and all weights are equal, so the rows without their persons give the right intervals.
describe.each([12, 120])("with %d rows for each person", (size) => {
	const normals = drawNormals(PERSONS * size, 1);
	const outcomes = normals.map((_, row) => Number(row < EVENTS * size && row % size === 0));
	const toRisks = (noise: Float64Array) => noise.map((x, row) => 1 / (1 + Math.exp(3 - x - outcomes[row]!)));
	const rows = { predictions: [toRisks(normals)], outcomes };
	const persons = groupIntoPersons(rows, size);

	it("counts the persons with a case in the intervals of the AUC and of a sensitivity of 1", () => {
		const expected = measure(rows, CLASSIFIER);
		for (const found of [measure(persons, CLASSIFIER), pool(persons, { ...BINARY, thresholds: [0.001] })]) {
			expectAlike(found.measures.auc, expected.measures.auc);
			expect(found.thresholds![0]!.sensitivity).toEqual(expected.thresholds![0]!.sensitivity);
		}
	});

	it("does so in a comparison", () => {
		const reversed = Uint32Array.from(normals.keys()).reverse();
		const other = { predictions: [toRisks(selectValues(normals, reversed))] };
		const [found, expected] = [persons, rows].map(
			(some) => compareRows(some, other, CLASSIFIER).measures.auc,
		);
		expectAlike(found!.gain, expected!.gain);
	});

	it("does so for a survival model", () => {
		const followUp = { times: outcomes.map((event) => 3 - 2 * event), scores: rows.predictions[0]! };
		const [found, expected] = [persons, rows].map((some) =>
			measure({ ...some, ...followUp }, { task: "survival", horizons: [2] }),
		);
		expectAlike(found!.measures.concordance, expected!.measures.concordance);
		expectAlike(found!.horizons![0]!.measures.auc, expected!.horizons![0]!.measures.auc);
	});
});
