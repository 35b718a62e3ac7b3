import { expect, it } from "vitest";
import type { Batch } from "#src/learning/batch.ts";
import { initialAdditiveState } from "#src/techniques/training/additive/additiveState.ts";
import { drawsOf, fitted, jobOf, mean, numbers, predictions, TWO_CLASSES } from "./fitting.ts";

const WIDTH = 32;
const note = { name: "note", kind: "text", width: WIDTH };
const age = numbers(1, [-5, 5]);

/** Returns rows of a number and an embedding that both bear on the label, and their true risks. */
function recordsOf(rows: number, seed: number) {
	const { normal, uniform } = drawsOf(seed);
	const [features, risks] = [new Float32Array(rows * (1 + WIDTH)), new Float64Array(rows)];
	for (let row = 0; row < rows; row++) {
		// Like an encoder's, these embeddings share a direction.
		const sums = Array.from({ length: WIDTH }, () => 1 + normal());
		const [x, norm] = [normal(), Math.hypot(...sums)];
		features.set([x / 5, ...sums.map((sum) => sum / norm)], row * (1 + WIDTH));
		risks[row] = 1 / (1 + Math.exp(2 - x - (8 * (sums[0]! - sums[1]!)) / norm));
	}
	return { features, risks, rows, labels: Float32Array.from(risks, (risk) => (uniform() < risk ? 1 : 0)) };
}

it("clips a classifier more tightly, the more of it is embeddings", () => {
	const residualOf = (...parts: Parameters<typeof jobOf>) =>
		initialAdditiveState(jobOf(...parts).terms).residual;
	expect(residualOf(age, TWO_CLASSES)).toBe(1);
	expect(residualOf([note], TWO_CLASSES)).toBeCloseTo(0.3);
	expect(residualOf([...numbers(8, [0, 1]), note], TWO_CLASSES)).toBeCloseTo(0.64, 2);
	expect(residualOf([note], { column: "y", kind: "number", bounds: [0, 1] })).toBe(1);
});

it.each([
	["record", 1],
	["person", 2],
])("learns the risks from an embedding beside a number, per %s", { tags: "slow" }, async (_, rowsEach) => {
	const job = jobOf([...age, note], TWO_CLASSES);
	const personStarts = Uint32Array.from({ length: 4001 }, (_, person) => person * rowsEach);
	const train: Batch = { ...recordsOf(4000 * rowsEach, 1), ...(rowsEach > 1 && { personStarts }) };
	const test = recordsOf(2000, 2);

	const predicted = await predictions(job, fitted(job, train).parameters, test);
	// Either column alone misses the true risks by more than 0.09.
	expect(mean(predicted.map((risk, row) => Math.abs(risk - test.risks[row]!)))).toBeLessThan(0.06);
	expect(mean(predicted) / mean(test.risks)).toBeCloseTo(1, 0.6);
});
