/** What parties have to share, and what is told of squares alone. */
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { Client } from "#src/techniques/mpc/execution/client.ts";
import { bitWeights, encodeBits } from "#src/techniques/mpc/execution/inputBits.ts";
import { checkedBits } from "#src/techniques/mpc/execution/inputs.ts";
import { areSquares } from "#src/techniques/mpc/execution/squares.ts";
import { opened, openedByCommittee } from "./parties.ts";

const bitsOfThree = (() => {
	const circuit = new CircuitBuilder("p61", 3);
	const inputs = [0, 1, 2].map((party) => circuit.inputBits(party, "bits", 3));
	circuit.output("count", circuit.combine(inputs.map((input) => [input, 1n])));
	return circuit.build();
})();

it("counts bits that parties share", () => {
	const inputs = [
		[0, 1, 1],
		[1, 1, 0],
		[0, 1, 0],
	].map((bits) => ({ bits: Float64Array.from(bits) }));
	expect(opened(bitsOfThree, inputs).count).toEqual([1n, 3n, 1n]);
});

it("names who shares another number in place of a bit, and opens nothing", () => {
	const inputs = [
		[0, 1, 1],
		[1, 2, 0],
		[0, 1, -1],
	].map((bits) => ({ bits: Float64Array.from(bits) }));
	expect(() => opened(bitsOfThree, inputs)).toThrow(
		expect.objectContaining({ code: "mpc.bad_input", facts: expect.objectContaining({ places: [1, 2] }) }),
	);
});

it("lets nobody speak against others by answering wrongly", () => {
	const inputs = [0, 1, 1].map((bit) => ({ bits: Float64Array.of(bit, 1, 0) }));
	// The turns from the first product after the inputs to the verdicts.
	for (const at of [4, 5, 6, 7, 8, 9]) {
		const tamper = (round: number, from: number, messages: readonly Uint8Array[]) =>
			round !== at || from !== 2
				? messages
				: messages.map((message) => message.map((byte, i) => (i === 0 ? byte ^ 1 : byte)));
		expect(() => opened(bitsOfThree, inputs, { tamper })).toThrow(
			expect.objectContaining({ facts: { places: [] } }),
		);
	}
});

const RANGE = { least: -5n, largest: 1000n };
const naming = (...places: number[]) =>
	expect.objectContaining({ code: "mpc.bad_input", facts: expect.objectContaining({ places }) });

/** Outputs one input of the last owner. */
function echo(parties: number, owners: number) {
	const circuit = new CircuitBuilder("p127", parties);
	const inputs = Array.from({ length: owners }, (_, party) => circuit.input(party, "x", 2, RANGE));
	circuit.output("x", inputs.at(-1)!);
	const given = (...last: number[]) =>
		inputs.map((_, party) => ({ x: Float64Array.from(party === owners - 1 ? last : [0, 1]) }));
	return { circuit: circuit.build(), given };
}

it("encodes every value of a range in bits whose weights add up to its width", async () => {
	const width = fc.oneof(fc.bigInt(0n, 20n), fc.bigInt(0n, 2n ** 53n), fc.constant(2n ** 53n));
	await fc.assert(
		fc.property(width, fc.bigInt(0n, 2n ** 53n), (width, some) => {
			const range = { least: -width / 2n, largest: width - width / 2n };
			const weights = bitWeights(range);
			expect(weights.reduce((sum, weight) => sum + weight)).toBe(width);
			expect(weights.every((weight) => weight >= 0n)).toBe(true);
			for (const value of [range.least, range.least + (some % (width + 1n)), range.largest]) {
				const bits = encodeBits(Float64Array.of(Number(value)), range);
				expect(bits.every((bit) => bit === 0 || bit === 1)).toBe(true);
				expect(weights.reduce((sum, weight, i) => sum + weight * BigInt(bits[i]!), range.least)).toBe(value);
			}
		}),
		{ seed: 1 },
	);
	const circuit = new CircuitBuilder("p127", 3);
	expect(() => circuit.input(0, "x", 1, { least: -1n, largest: 2n ** 53n })).toThrow(/wider than 2\^53/);
});

it.each([
	["a party", 3, 3, opened],
	["a party among many, who deal their randomness", 11, 11, opened],
	["an organization outside the committee", 3, 5, openedByCommittee],
])(
	"passes both ends of a range from %s, and names it for a value beyond either",
	(_, parties, owners, run) => {
		const { circuit, given } = echo(parties, owners);
		expect(run(circuit, given(-5, 1000)).x).toEqual([-5n, 1000n]);
		for (const wrong of [-6, 1001]) expect(() => run(circuit, given(0, wrong))).toThrow(naming(owners - 1));
	},
);

it("names an organization that shares a field element in place of a bit", () => {
	const field = FIELDS.p127;
	const { circuit, given } = echo(3, 4);
	const { share } = Client.prototype;
	const spy = vi.spyOn(Client.prototype, "share").mockImplementation(function (this: Client, ...shared) {
		return field.encode(field.addConstant(field.decode(share.apply(this, shared), 20), 2n ** 126n));
	});
	try {
		expect(() => openedByCommittee(circuit, given(0, 0))).toThrow(naming(3));
	} finally {
		spy.mockRestore();
	}
});

it("shares values whole between two parties, who are semi-honest", () => {
	const { circuit, given } = echo(2, 2);
	expect(checkedBits(circuit)).toBe(0);
	expect(opened(circuit, given(-5, 1000)).x).toEqual([-5n, 1000n]);
});

it("ends where a number is not what it is required to be, by coins that follow the inputs", () => {
	const circuit = new CircuitBuilder("p61", 3);
	const pairs = [0, 1, 2].map(
		(party) => [circuit.input(party, "x", 2), circuit.input(party, "same", 2)] as const,
	);
	const coins = circuit.coins(2);
	const checked = pairs.map(([x, same], party) => {
		const difference = circuit.sums(circuit.multiply(circuit.subtract(x, same), coins));
		return circuit.require(x, circuit.open(difference), party);
	});
	circuit.output("sum", circuit.combine(checked.map((x) => [x, 1n])));
	const built = circuit.build();
	const shared = (x: number[], same = x) => ({ x: Float64Array.from(x), same: Float64Array.from(same) });
	expect(opened(built, [shared([1, 2]), shared([3, 4]), shared([5, 6])]).sum).toEqual([9n, 12n]);
	expect(() => opened(built, [shared([1, 2]), shared([3, 4]), shared([5, 6], [6, 5])])).toThrow(
		expect.objectContaining({ code: "mpc.bad_input", facts: expect.objectContaining({ places: [2] }) }),
	);
});

it("tells squares from other elements, in both fields", () => {
	for (const field of Object.values(FIELDS)) {
		const numbers = field.random(50);
		const squares = field.multiply(numbers, numbers);
		expect(field.toIntegers(areSquares(field, squares))).toEqual(new Array(50).fill(1n));
		// p = 3 mod 4: -1 is none.
		expect(field.toIntegers(areSquares(field, field.scale(squares, -1n)))).toEqual(new Array(50).fill(0n));
	}
});
