/** Computes one organization's contribution to the outputs of a purely additive program. */
import { AlthingError } from "#crypto/error.ts";
import type { Circuit, Instruction } from "../../mpc/circuit.ts";

type Inputs = Readonly<Record<string, Float64Array>>;

/**
 * Evaluates the circuit with all other parties' inputs set to zero. These partial outputs add up to the real
 * outputs.
 * @param party the owner of the inputs; party 0 also adds the constants
 * @returns the outputs, sorted by name
 * @throws AlthingError `mpc.malformed_program` if the circuit does more than add
 */
export function ownPart(circuit: Circuit, party: number, inputs: Inputs): Map<string, readonly bigint[]> {
	const { instructions, lengths, outputs } = circuit;
	const registers: (readonly bigint[])[] = [];
	for (const [register, instruction] of instructions.entries())
		registers.push(valuesOf(instruction, lengths[register] as number, registers, party, inputs));
	const names = Object.keys(outputs).sort();
	return new Map(names.map((name) => [name, registers[outputs[name]?.from as number] as readonly bigint[]]));
}

function valuesOf(
	instruction: Instruction,
	length: number,
	registers: readonly (readonly bigint[])[],
	party: number,
	inputs: Inputs,
): readonly bigint[] {
	const values = (from: number) => registers[from] as readonly bigint[];
	switch (instruction.op) {
		case "input": {
			// An exact job has no noise inputs.
			const own = instruction.party === party ? inputs[instruction.name] : undefined;
			return Array.from(own ?? new Float64Array(length), BigInt);
		}
		case "combine": {
			const plus = party === 0 ? BigInt(instruction.plus) : 0n;
			const terms = instruction.terms.map(({ from, factor }) => [values(from), BigInt(factor)] as const);
			return Array.from({ length }, (_, i) =>
				terms.reduce((sum, [vector, factor]) => sum + (vector[i] as bigint) * factor, plus),
			);
		}
		case "join":
			return instruction.parts.flatMap(values);
		default:
			throw new AlthingError(
				"mpc.malformed_program",
				`Encrypted sums support only addition, but the program uses ${instruction.op}.`,
			);
	}
}
