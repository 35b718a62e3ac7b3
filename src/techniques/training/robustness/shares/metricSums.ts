/** Sums the participants' metrics in the same circuit as a round's aggregate. */
import type { CircuitBuilder } from "../../../mpc/circuitBuilder.ts";
import type { SharedShape } from "./sharedRule.ts";

/** The name of both the input and the output. */
export const FIGURES = "figures";

export function sumFigures(circuit: CircuitBuilder, { sites, figures }: SharedShape): void {
	if (figures === 0) return;
	const inputs = Array.from({ length: sites }, (_, party) => circuit.input(party, FIGURES, figures));
	circuit.output(FIGURES, circuit.combine(inputs.map((input) => [input, 1n])));
}
