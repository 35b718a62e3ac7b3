/** Numbers of all sites whose sum is opened beside a round's aggregate. */
import type { CircuitBuilder } from "../../../mpc/circuitBuilder.ts";
import type { SharedShape } from "./sharedRule.ts";

/** An input and an output. */
export const FIGURES = "figures";

export function sumFigures(circuit: CircuitBuilder, { sites, figures }: SharedShape): void {
	if (figures === 0) return;
	const inputs = Array.from({ length: sites }, (_, party) => circuit.input(party, FIGURES, figures));
	circuit.output(FIGURES, circuit.combine(inputs.map((input) => [input, 1n])));
}
