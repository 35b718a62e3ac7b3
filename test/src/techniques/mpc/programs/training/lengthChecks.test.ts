import { expect, it } from "vitest";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { areShorter, holdsAlways, shortRows } from "#src/techniques/mpc/programs/training/lengthChecks.ts";
import { run } from "../../arithmetic/running.ts";
import { runInTheClear } from "../../inTheClear.ts";

const rows = (...values: bigint[]) => [{ values, range: { least: -(2n ** 20n), largest: 2n ** 20n } }];

it("replaces the rows that reach the bound with zeros, and no others", () => {
	const given = rows(3n, -3n, 3n, -4n, -(2n ** 20n), 0n, 0n, 4n);
	const { result } = run(given, (x) => shortRows(x, areShorter(x, 2, 5), 5));
	expect(result).toEqual([3n, -3n, 0n, 0n, 0n, 0n, 0n, 4n]);
});

it("reports a row that was too long in any step", () => {
	const holds = (...values: bigint[]) =>
		run(rows(...values), (x) =>
			holdsAlways([x.slice(0, 2), x.slice(2)].map((step) => areShorter(step, 1, 5))),
		).result;
	expect(holds(4n, 4n, 4n)).toEqual([1n]);
	expect(holds(4n, 5n, 4n)).toEqual([0n]);
	expect(holds(4n, 4n, 5n)).toEqual([0n]);
});

it.each([2 ** 10, 2 ** 25])(
	"tells short from long rows despite the rounding errors of 16 parties, for numbers up to %i",
	(largest) => {
		const FRACTION = 18;
		const values = [0, 0, 2, 2, 2, 2, 2, 2, 4, 4, 4, 4, 0, -largest / 2];
		const circuit = new CircuitBuilder("p127", 16);
		const range = { least: -BigInt(largest * 2 ** FRACTION), largest: BigInt(largest * 2 ** FRACTION) };
		const x = new Numbers(circuit, circuit.input(0, "x", values.length), FRACTION, range);
		circuit.output("short", areShorter(x, 2, 4.5).vector);
		const inputs = [{ x: values.map((value) => BigInt(value * 2 ** FRACTION)) }];
		const { outputs } = runInTheClear(circuit.build(), { inputs, roundingSets: 11_440 });
		expect(outputs.short).toEqual([1n, 1n, 1n, 1n, 0n, 0n, 0n]);
	},
);
