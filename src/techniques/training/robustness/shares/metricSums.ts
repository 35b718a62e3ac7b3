/** Sums the participants' metrics in the same circuit as a round's aggregate. */
import type { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import type { SharedShape } from "./sharedRule.ts";

/** The name of both the input and the output. */
export const METRICS_NAME = "figures";

export function sumMetrics(circuit: CircuitBuilder, { sites, figures }: SharedShape): void {
	if (figures === 0) return;
	const inputs = Array.from({ length: sites }, (_, party) => circuit.input(party, METRICS_NAME, figures));
	circuit.output(METRICS_NAME, circuit.combine(inputs.map((input) => [input, 1n])));
}
