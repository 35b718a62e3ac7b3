/** The circuits that the planner refuses for what they open before their outputs. */
import { expect, it, vi } from "vitest";
import { heldToLength, heldToZeros } from "#src/techniques/mpc/arithmetic/bounds.ts";
import { isAtLeast } from "#src/techniques/mpc/arithmetic/comparison.ts";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import type { Vector } from "#src/techniques/mpc/circuitBuilder.ts";
import { requireSafeOpenings } from "#src/techniques/mpc/openingCheck.ts";
import { planMpc } from "#src/techniques/mpc/plan.ts";
import { sum } from "#src/techniques/mpc/programs/statistics/sum.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { programJob } from "./programJobs.ts";

const RANGE = { least: -100n, largest: 100n };
const numbers = (circuit: StageCircuit, vector: Vector) => new Numbers(circuit, vector, 0, RANGE);

/** @param write gets an input of party 0 without a range, and inputs of parties 1 and 2 with one */
function checking(write: (circuit: StageCircuit, free: Vector, first: Vector, second: Vector) => unknown) {
	const circuit = new StageCircuit("p127", { parties: 3, contributors: 3, isPrivate: false });
	write(circuit, circuit.input(0, "x", 1), circuit.input(1, "x", 1, RANGE), circuit.input(2, "x", 1, RANGE));
	return () => requireSafeOpenings(circuit.build());
}

it("accepts validated inputs anywhere, and others in sums that are outputs", () => {
	expect(
		checking((circuit, free, first, second) => {
			const [short] = heldToLength([numbers(circuit, free)]);
			isAtLeast(short!.times(numbers(circuit, first)), [0n]);
			circuit.truncate(circuit.multiply(first, second), 2);
			circuit.output("sum", circuit.add(free, first));
		}),
	).not.toThrow();
});

it.each<[string, Parameters<typeof checking>[0]]>([
	["a product", (circuit, free, first) => circuit.multiply(free, first)],
	["a rounding", (circuit, free, first) => circuit.truncate(circuit.add(free, first), 2)],
	["a comparison", (circuit, free, first) => isAtLeast(numbers(circuit, circuit.add(free, first)), [0n])],
	[
		"a product after a check that bounds nothing",
		(circuit, free, first) =>
			circuit.multiply(
				heldToZeros([numbers(circuit, free)], circuit.subtract(free, free), 0)[0]!.vector,
				first,
			),
	],
])("refuses an unvalidated input in %s", (_, write) => {
	expect(checking(write)).toThrow(/an unvalidated input/);
});

it("refuses a verdict on a sum, or on another party than the accused", () => {
	const verdict = (circuit: StageCircuit, on: Vector) =>
		circuit.open(isAtLeast(numbers(circuit, on), [0n]).vector);
	for (const check of [
		checking((circuit, _, first, second) =>
			circuit.require(first, verdict(circuit, circuit.add(first, second)), 1),
		),
		checking((circuit, _, first, second) => circuit.require(first, verdict(circuit, second), 1)),
	])
		expect(check).toThrow(/a verdict that depends on other inputs/);
});

it.each<[string, Parameters<typeof checking>[0]]>([
	["a sum", (circuit, _, first, second) => circuit.open(circuit.add(first, second))],
	[
		"the result of a comparison",
		(circuit, _, first) => circuit.open(isAtLeast(numbers(circuit, first), [10n]).vector),
	],
	[
		"a value under a mask that is public",
		(circuit, _, first) => circuit.open(circuit.add(first, circuit.open(circuit.random(1)))),
	],
	[
		"two values under one mask",
		(circuit, _, ...values) => {
			const mask = circuit.masks(1, 8);
			for (const value of values) circuit.open(circuit.add(value, mask));
		},
	],
])("refuses to open %s early", (_, write) => {
	expect(checking(write)).toThrow(/before its stage ends, without a mask/);
});

it("runs when a job is planned", () => {
	const write = vi
		.spyOn(sum, "write")
		.mockImplementation((circuit) => circuit.output("sum", circuit.truncate(circuit.sumOfInputs("x", 1), 2)));
	const who = { participants: 3, minimumSurvivors: 3, corruption: 1 };
	expect(() => planMpc(programJob("sum", "secret_sharing"), who)).toThrow(/an unvalidated input/);
	write.mockRestore();
});
