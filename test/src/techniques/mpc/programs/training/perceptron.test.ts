import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { catalog } from "#src/data/catalog.ts";
import { perceptron } from "#src/techniques/mpc/programs/training/perceptron.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { runProgram } from "../clearProgram.ts";
import { shippedRecords } from "../shippedRecords.ts";

const { description, sites } = await shippedRecords("breast-cancer", 3);
const question = {
	target: { column: "diagnosis", categories: ["benign", "malignant"] },
	recordsPerSite: 190,
};
const [UNITS, FEATURES] = [4, 31];

/** A perceptron of the same shape with the sigmoid itself, on the same rows, by as many steps on all of them. */
function plainAccuracy(): number {
	const choice = perceptron.schema.parse({ name: "perceptron", ...question });
	const given = sites.map((records) => perceptron.inputs(choice, records, [], description));
	const rows = (kind: "training" | "testing") =>
		given.flatMap((site) =>
			Array.from({ length: site[kind]!.length / FEATURES }, (_, row) => ({
				x: Array.from(site[kind]!.subarray(row * FEATURES, (row + 1) * FEATURES), (value) => value / 4096),
				target: site[`${kind}Targets`]![2 * row + 1]!,
			})).filter(({ x }) => x[FEATURES - 1] === 1),
		);
	const sigmoid = (z: number) => 1 / (1 + Math.exp(-z));
	const hidden = Array.from({ length: UNITS }, (_, unit) =>
		Float64Array.from({ length: FEATURES }, (_, i) => 0.25 * Math.sin(7 * i + 3 * unit + 1)),
	);
	const output = new Float64Array(UNITS + 1);
	const forward = (x: readonly number[]) => {
		const units = hidden.map((weights) => sigmoid(x.reduce((sum, value, i) => sum + value * weights[i]!, 0)));
		return { units, score: units.reduce((sum, unit, i) => sum + unit * output[i]!, output[UNITS]!) };
	};
	const training = rows("training");
	for (let step = 0; step < 300; step++) {
		const [hiddenStep, outputStep] = [
			hidden.map((one) => new Float64Array(one.length)),
			new Float64Array(UNITS + 1),
		];
		for (const { x, target } of training) {
			const { units, score } = forward(x);
			const error = (sigmoid(score) - target) / training.length;
			outputStep[UNITS]! += error;
			for (const [unit, value] of units.entries()) {
				outputStep[unit]! += error * value;
				const back = error * output[unit]! * value * (1 - value);
				for (const [i, feature] of x.entries()) hiddenStep[unit]![i]! += back * feature;
			}
		}
		for (const [i, value] of outputStep.entries()) output[i]! -= value;
		for (const [unit, gradient] of hiddenStep.entries())
			for (const [i, value] of gradient.entries()) hidden[unit]![i]! -= value;
	}
	const testing = rows("testing");
	return testing.filter(({ x, target }) => forward(x).score > 0 === (target === 1)).length / testing.length;
}

describe("a perceptron on shares", () => {
	it("is about as often right as one that is trained in the clear", { tags: "slow" }, () => {
		const { result, rounds } = runProgram(perceptron, question, sites, description);
		const { accuracy } = result as { accuracy: number };
		expect(accuracy).toBeGreaterThan(0.93);
		expect(Math.abs(accuracy - plainAccuracy())).toBeLessThan(0.03);
		expect(rounds).toBeLessThanOrEqual(17 * 100 + 30);
	});

	it("learns with the settings of the example job, although half of its rows are padding", {
		tags: "slow",
	}, () => {
		const file = new URL("../../../../../../configs/jobs/mpc-perceptron.yaml", import.meta.url);
		const { result } = runProgram(perceptron, parse(readFileSync(file, "utf8")).program, sites, description);
		expect((result as { accuracy: number }).accuracy).toBeGreaterThan(0.93);
	});

	it("learns nothing from padding: twice the rows at twice the rate give the same network", async () => {
		const small = await shippedRecords("breast-cancer", 3, 20);
		const outputs = (recordsPerSite: number, rate: number) => {
			const asked = { ...question, recordsPerSite, rate, l2: 0, batches: 1, heldOut: 0, steps: 5 };
			return runProgram(perceptron, asked, small.sites, description).outputs.outputs!.map(
				(weight) => Number(weight) / 4096,
			);
		};
		expect(outputs(40, 1)).toEqual(outputs(20, 0.5).map((weight) => expect.closeTo(weight, 1)));
	});

	it("has room for ten categories and eight units", () => {
		const circuit = new StageCircuit("p127", { parties: 5, contributors: 5, isPrivate: false });
		const choice = perceptron.schema.parse({
			name: "perceptron",
			target: { column: "digit", categories: Array.from({ length: 10 }, (_, digit) => String(digit)) },
			...{ recordsPerSite: 300, batches: 16, hidden: 8, steps: 1 },
		});
		perceptron.write(circuit, choice, catalog.get("digits-8x8")!.description);
		expect(Object.keys(circuit.build().outputs)).toContain("hidden");
	});
});

it.each([3, 16])("fits its masks with the most hidden units and categories, among %i parties", (parties) => {
	const circuit = new StageCircuit("p127", { parties, contributors: 3, isPrivate: false });
	const choice = perceptron.schema.parse({
		name: "perceptron",
		target: { column: "y", categories: Array.from({ length: 10 }, (_, i) => i) },
		features: [{ column: "x", bounds: [0, 1] }],
		...{ recordsPerSite: 100, hidden: 8, steps: 3, rate: 2 },
	});
	expect(() => perceptron.write(circuit, choice, {} as never)).not.toThrow();
});
