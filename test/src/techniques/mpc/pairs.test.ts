/** Two parties that compute with each other alone. */
import { describe, expect, it } from "vitest";
import { CircuitBuilder, type Vector } from "#src/techniques/mpc/circuitBuilder.ts";
import { ringFor } from "#src/techniques/mpc/execution/party.ts";
import { runInTheClear } from "./inTheClear.ts";
import { opened } from "./parties.ts";

const of = (...values: number[]) => Float64Array.from(values);

/** By round and party: what happens to ciphertexts on their way. */
const DAMAGES: readonly (readonly [number, number, (message: Uint8Array) => Uint8Array])[] = [
	[0, 1, (message) => message.subarray(1)],
	[1, 1, (message) => Uint8Array.from(message, (byte, i) => (i === 3 ? byte ^ 1 : byte))],
];

describe("two parties", () => {
	it.each(["p61", "p127"] as const)("add up and multiply exactly in %s", (field) => {
		const circuit = new CircuitBuilder(field, 2);
		const [a, b] = [0, 1].map((party) => circuit.input(party, "x", 3)) as [Vector, Vector];
		const product = circuit.multiply(a, b);
		circuit.output(
			"sum",
			circuit.combine(
				[
					[a, 1n],
					[b, -2n],
				],
				5n,
			),
		);
		circuit.output("square", circuit.multiply(b, b));
		circuit.output("cube", circuit.multiply(product, a));
		circuit.output("matrix", circuit.matmul(a, b, { rows: 3, inner: 1, columns: 3 }));
		circuit.output("inner", circuit.matmul(a, b, { rows: 1, inner: 3, columns: 1 }));
		const bits = circuit.randomBits(6);
		const both = circuit.multiply(circuit.gather(bits, [0, 1, 2]), circuit.gather(bits, [3, 4, 5]));
		circuit.output("bits", bits);
		circuit.output("both", both);
		circuit.output("three", circuit.multiply(both, circuit.gather(bits, [1, 1, 1])));
		const result = opened(circuit.build(), [{ x: of(1, -2, 300) }, { x: of(40, 50, 60) }]);
		expect(result.sum).toEqual([-74n, -97n, 185n]);
		expect(result.square).toEqual([1600n, 2500n, 3600n]);
		expect(result.cube).toEqual([40n, 200n, 5400000n]);
		expect(result.matrix).toEqual([40n, 50n, 60n, -80n, -100n, -120n, 12000n, 15000n, 18000n]);
		expect(result.inner).toEqual([17940n]);
		const drawn = result.bits as bigint[];
		for (const bit of drawn) expect([0n, 1n]).toContain(bit);
		expect(result.both).toEqual([0, 1, 2].map((i) => drawn[i]! * drawn[i + 3]!));
		expect(result.three).toEqual([0, 1, 2].map((i) => drawn[i]! * drawn[i + 3]! * drawn[1]!));
	});

	it("make many products under encryption", { tags: "slow", timeout: 120_000 }, async () => {
		const circuit = new CircuitBuilder("p61", 2);
		const length = 1000;
		const [a, b] = [0, 1].map((party) => circuit.input(party, "x", length)) as [Vector, Vector];
		const sum = circuit.combine([
			[a, 1n],
			[b, 3n],
		]);
		circuit.output("products", circuit.multiply(a, sum));
		circuit.output("squares", circuit.multiply(sum, sum));
		const first = (vector: Vector, count: number, from = 0) =>
			circuit.gather(
				vector,
				Array.from({ length: count }, (_, i) => from + i),
			);
		circuit.output("length", circuit.matmul(sum, sum, { rows: 1, inner: length, columns: 1 }));
		const left = first(sum, 600);
		for (let i = 0; i < 12; i++)
			circuit.output(
				`matrix ${i}`,
				circuit.matmul(left, first(b, 12, i), { rows: 200, inner: 3, columns: 4 }),
			);
		const built = circuit.build();
		const inputs = [7, 8].map((step) => Array.from({ length }, (_, i) => ((i * step) % 1000) - 500));
		const ring = await ringFor([built]);
		const { outputs } = runInTheClear(built, { inputs: inputs.map((x) => ({ x: x.map(BigInt) })) });
		const shared = inputs.map((x) => ({ x: Float64Array.from(x) }));
		expect(opened(built, shared, { ring })).toEqual(outputs);
		// A stream that does not hold together is refused, and its sender named.
		for (const [round, from, changed] of DAMAGES) {
			const tamper = (at: number, party: number, messages: readonly Uint8Array[]) =>
				at !== round || party !== from ? messages : messages.map((message) => changed(message));
			expect(() => opened(built, shared, { ring, tamper })).toThrow(
				expect.objectContaining({
					code: "mpc.malformed",
					facts: expect.objectContaining({ places: [from] }),
				}),
			);
		}
	});
});
