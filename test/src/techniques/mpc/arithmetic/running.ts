/** Operations on one vector, or two, of whole numbers in the clear. */

import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { Numbers, type Range } from "#src/techniques/mpc/arithmetic/numbers.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { type ClearRun, runInTheClear } from "../inTheClear.ts";

export interface Given {
	readonly values: readonly bigint[];
	readonly range: Range;
	readonly fraction?: number;
}

export interface Ran extends ClearRun {
	readonly result: readonly bigint[];
	/** The result over its fraction. */
	readonly numbers: readonly number[];
	readonly range: Range;
}

export function run(given: readonly Given[], compute: (...numbers: Numbers[]) => Numbers, seed = 1): Ran {
	const circuit = new CircuitBuilder("p127", 3);
	const numbers = given.map(
		({ values, range, fraction = 0 }, i) =>
			new Numbers(circuit, circuit.input(0, String(i), values.length), fraction, range),
	);
	const result = compute(...numbers);
	circuit.output("result", result.vector);
	const ran = runInTheClear(circuit.build(), {
		inputs: [Object.fromEntries(given.map(({ values }, i) => [String(i), values]))],
		random: seededRandomForTests(seed),
	});
	const integers = ran.outputs.result!;
	for (const value of integers)
		if (value < result.range.least || value > result.range.largest)
			throw new Error(`${value} is outside of its range`);
	return {
		...ran,
		result: integers,
		numbers: integers.map((value) => Number(value) / 2 ** result.fraction),
		range: result.range,
	};
}
