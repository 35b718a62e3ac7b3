/** Input bits that take several turns and checks, with turns of 20 bytes and batches of 8 bits in place of millions. */
import { expect, it, vi } from "vitest";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { opened, type Together } from "./parties.ts";

vi.mock(import("#src/techniques/mpc/execution/inputs.ts"), async (original) => ({
	...(await original()),
	BITS_PER_CHECK: 8,
	INPUT_BYTES_PER_TURN: 20,
}));

const LENGTHS = [7, 10, 1];

/** Counts all bits, which are 1 except for one wrong one. */
function count(
	parties: number,
	wrong?: { readonly party: number; readonly index: number },
	options?: Together,
) {
	const circuit = new CircuitBuilder("p61", parties);
	const bits = LENGTHS.map((length, party) => circuit.inputBits(party, "bits", length));
	circuit.output("count", circuit.sums(circuit.join(bits)));
	const inputs = LENGTHS.map((length, party) => ({
		bits: Float64Array.from({ length }, (_, index) =>
			party === wrong?.party && index === wrong.index ? 2 : 1,
		),
	}));
	return opened(circuit.build(), inputs, options).count;
}

it.each([3, 11])("has enough randomness for every batch among %i parties", (parties) => {
	expect(count(parties)).toEqual([18n]);
});

it("checks every bit, on either side of a batch's end", () => {
	for (const [party, length] of LENGTHS.entries())
		for (let index = 0; index < length; index++)
			expect(() => count(3, { party, index })).toThrow(
				expect.objectContaining({
					code: "mpc.bad_input",
					facts: expect.objectContaining({ places: [party] }),
				}),
			);
});

it.each([-1, 1])("names a party whose second turn of inputs is off by %i byte", (change) => {
	let turns = 0;
	const tamper: Together["tamper"] = (_, from, messages) =>
		from === 1 && messages[0]!.length === 20 && ++turns === 2
			? messages.map(() => new Uint8Array(20 + change))
			: messages;
	expect(() => count(3, undefined, { tamper })).toThrow(
		expect.objectContaining({ code: "mpc.malformed", facts: expect.objectContaining({ places: [1] }) }),
	);
});
