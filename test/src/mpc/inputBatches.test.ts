/** Input bits that take several checks, with batches of 8 bits in place of a million. */
import { expect, it, vi } from "vitest";
import { CircuitBuilder } from "../../../src/mpc/circuitBuilder.ts";
import { opened } from "./parties.ts";

vi.mock(import("../../../src/mpc/execution/inputs.ts"), async (original) => ({
	...(await original()),
	BITS_PER_CHECK: 8,
}));

const LENGTHS = [7, 10, 1];

/** Counts all bits, which are 1 except for one wrong one. */
function count(parties: number, wrong?: { readonly party: number; readonly index: number }) {
	const circuit = new CircuitBuilder("p61", parties);
	const bits = LENGTHS.map((length, party) => circuit.inputBits(party, "bits", length));
	circuit.output("count", circuit.sums(circuit.join(bits)));
	const inputs = LENGTHS.map((length, party) => ({
		bits: Float64Array.from({ length }, (_, index) =>
			party === wrong?.party && index === wrong.index ? 2 : 1,
		),
	}));
	return opened(circuit.build(), inputs).count;
}

it.each([3, 11])("has enough randomness for every batch among %i parties", (parties) => {
	expect(count(parties)).toEqual([18n]);
});

it("checks every bit, on either side of a batch's end", () => {
	for (const [party, length] of LENGTHS.entries())
		for (let index = 0; index < length; index++)
			expect(() => count(3, { party, index })).toThrow(
				expect.objectContaining({ code: "mpc.bad_input", facts: { places: [party] } }),
			);
});
