/** The static check that a differentially private program outputs only noised values. */
import { AlthingError } from "#crypto/error.ts";
import type { Circuit, Instruction, Register } from "./circuit.ts";
import { operandsOf } from "./execution/schedule.ts";
import { NOISE } from "./stageCircuit.ts";

/**
 * Tracks which registers depend on records. A masked opening is not an output, and anything
 * derived from it still counts as depending on the masked value. openingCheck.ts refuses all other openings,
 * even noised ones, because a restarted stage would open a second draw without a charge.
 * @param noised the registers that include noise
 * @throws AlthingError `mpc.malformed_program` naming the output
 */
export function requireNoised(circuit: Circuit, noised: ReadonlySet<Register>): void {
	const isBare: boolean[] = [];
	for (const [register, instruction] of circuit.instructions.entries())
		isBare.push(
			!noised.has(register) &&
				(readsRecords(instruction) || operandsOf(instruction).some((from) => isBare[from])),
		);
	for (const [name, { from }] of Object.entries(circuit.outputs))
		if (isBare[from])
			throw new AlthingError(
				"mpc.malformed_program",
				`The program would open "${name}" without the noise that differential privacy requires. Set privacy.mechanism: none, or use another program.`,
			);
}

function readsRecords(instruction: Instruction): boolean {
	return instruction.op === "input" && !instruction.name.startsWith(NOISE);
}
