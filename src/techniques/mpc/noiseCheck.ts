/** The static check that a differentially private program outputs only noised values. */
import { AlthingError } from "#crypto/error.ts";
import type { Circuit, Instruction, Register } from "./circuit.ts";
import { operandsOf } from "./execution/schedule.ts";
import { NOISE } from "./stageCircuit.ts";

/**
 * Tracks which registers depend on records, across stages. A masked opening is not an output, and anything
 * derived from it still counts as depending on the masked value. openingCheck.ts refuses all other openings,
 * even noised ones, because a restarted stage would open a second draw without a charge.
 * @param stages each with the registers that include noise
 * @throws AlthingError `mpc.malformed_program` naming the output
 */
export function requireNoised(
	stages: readonly { readonly circuit: Circuit; readonly noised: ReadonlySet<Register> }[],
): void {
	let keptBare = new Set<string>();
	for (const { circuit, noised } of stages) {
		const isBare: boolean[] = [];
		for (const [register, instruction] of circuit.instructions.entries())
			isBare.push(
				!noised.has(register) &&
					(readsRecords(instruction, keptBare) || operandsOf(instruction).some((from) => isBare[from])),
			);
		for (const [name, { from }] of Object.entries(circuit.outputs))
			if (isBare[from])
				throw new AlthingError(
					"mpc.malformed_program",
					`The program would open "${name}" without the noise that differential privacy requires. Set privacy.mechanism: none, or use another program.`,
				);
		keptBare = new Set(Object.entries(circuit.kept).flatMap(([name, from]) => (isBare[from] ? [name] : [])));
	}
}

function readsRecords(instruction: Instruction, keptBare: ReadonlySet<string>): boolean {
	if (instruction.op === "carried") return keptBare.has(instruction.name);
	return instruction.op === "input" && !instruction.name.startsWith(NOISE);
}
