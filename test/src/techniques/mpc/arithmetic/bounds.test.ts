import { describe, expect, it, vi } from "vitest";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { countInputs, heldToLength, sumOfCounts } from "#src/techniques/mpc/arithmetic/bounds.ts";
import { bitsToHold, overflowOf } from "#src/techniques/mpc/arithmetic/comparison.ts";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { Client } from "#src/techniques/mpc/execution/client.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { opened, openedByCommittee } from "../parties.ts";

const { modulus } = FIELDS.p127;
const HALF = (modulus + 1n) / 2n;
const naming = (...places: number[]) =>
	expect.objectContaining({ code: "mpc.bad_input", facts: expect.objectContaining({ places }) });

describe("counts of records", () => {
	const circuit = new StageCircuit("p127", { parties: 3, contributors: 3, isPrivate: false });
	const total = sumOfCounts(circuit, "x", 2, 1000);
	circuit.output("square", total.times(total).vector);
	const built = circuit.build();
	const counts = (...x: number[]) => countInputs("x", Float64Array.from(x));

	it("pass up to the limit", () => {
		expect(opened(built, [counts(0, 1000), counts(3, 997), counts(0, 0)]).square).toEqual([9n, 1997n ** 2n]);
	});

	it("name an owner whose own counts are invalid, even where the sum of all would be valid", () => {
		const understated = { ...counts(600, 600), records: Float64Array.of(1000) };
		for (const wrong of [counts(-1, 5), counts(0, 1001), counts(500, 501), understated])
			expect(() => opened(built, [counts(7, 7), wrong, counts(7, 7)])).toThrow(naming(1));
	});
});

it("finds every field element outside of a range, fractions of the field included", () => {
	for (const largest of [1n, 15n, 1000n, 2n ** 40n]) {
		const bits = bitsToHold(largest);
		const end = 1n << BigInt(bits);
		const x = [0n, end - 1n, end, -1n, HALF, HALF + 1n, (HALF * HALF) % modulus, modulus / 3n];
		const circuit = new CircuitBuilder("p127", 3);
		const fractions = circuit.multiply(circuit.input(0, "ones", x.length), circuit.constant(x));
		circuit.output("overflow", overflowOf(circuit, fractions, bits));
		const { overflow } = opened(circuit.build(), [{ ones: new Float64Array(x.length).fill(1) }]);
		expect(overflow!.map((value) => value === 0n)).toEqual(x.map((_, index) => index < 2));
	}
});

describe("vectors that are validated by their length", () => {
	const range = { least: -5000n, largest: 5000n };
	const write = (owners: readonly number[]) => {
		const circuit = new CircuitBuilder("p127", 3);
		const inputs = owners.map((party) => new Numbers(circuit, circuit.input(party, "x", 40), 0, range));
		circuit.output("x", Numbers.join(heldToLength(inputs, owners[0])).vector);
		return circuit.build();
	};
	const vector = (...first: number[]) => ({ x: Float64Array.from({ length: 40 }, (_, i) => first[i] ?? 0) });

	it("pass at the bound, and name their owner just above it", () => {
		const circuit = write([0, 1]);
		expect(opened(circuit, [vector(), vector(3000, -4000)]).x!.slice(40, 42)).toEqual([3000n, -4000n]);
		for (const wrong of [vector(3000, -4000, 1), vector(-(2 ** 52))])
			expect(() => opened(circuit, [vector(5000), wrong])).toThrow(naming(1));
	});

	it("are refused where the check would not bound them", () => {
		const checking = (field: "p61" | "p127", least: bigint, largest: bigint) => () => {
			const circuit = new CircuitBuilder(field, 3);
			heldToLength([new Numbers(circuit, circuit.input(0, "x", 1), 0, { least, largest })]);
		};
		expect(checking("p61", -1n, 1n)).toThrow(/needs the field p127/);
		expect(checking("p127", 0n, 1n)).toThrow(/a symmetric range/);
		expect(checking("p127", -(2n ** 31n), 2n ** 31n)).not.toThrow();
		expect(checking("p127", -(2n ** 32n), 2n ** 32n)).toThrow(/may need 66 bits/);
	});

	it("do not pass from outside the committee with halves, whose squares add up to 1", () => {
		const field = FIELDS.p127;
		const halves = field.fromIntegers(Array.from({ length: 40 }, (_, i) => (i < 4 ? HALF : 0n)));
		const { share } = Client.prototype;
		const spy = vi.spyOn(Client.prototype, "share").mockImplementation(function (this: Client, ...given) {
			return field.encode(field.add(field.decode(share.apply(this, given), 40), halves));
		});
		const circuit = write([3]);
		try {
			for (let run = 0; run < 10; run++)
				expect(() => openedByCommittee(circuit, [{}, {}, {}, vector()])).toThrow(naming(3));
		} finally {
			spy.mockRestore();
		}
	});
});
