/** The safety check that every robust rule's circuit must pass. */
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import type { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { requireSafeOpenings } from "#src/techniques/mpc/openingCheck.ts";

/**
 * Builds a rule's circuit, and rejects it if it would reveal anything about an update before its outputs.
 * @throws AlthingError `mpc.malformed_program`
 */
export function checked(builder: CircuitBuilder): Circuit {
	const circuit = builder.build();
	requireSafeOpenings(circuit);
	return circuit;
}
