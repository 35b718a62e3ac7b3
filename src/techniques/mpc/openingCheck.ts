/**
 * Statically checks the intermediate values that a circuit opens. A party can read them and then restart the
 * stage with other inputs, so they must not depend on any party's records. Three rules ensure this:
 *
 * 1. An unbounded input may be combined with other parties' data only in sums that go straight to an output.
 *    Masks are sized for known ranges, so an unbounded value in a product, rounding or comparison could
 *    exceed its mask and leak that data.
 * 2. Every opened value has its own mask, or is the verdict of a `require`.
 * 3. A verdict depends only on the inputs of the party that it accuses.
 *
 * The check does not prove that a value fits its mask. `Numbers` tracks that, except where a program narrows
 * a range.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Circuit, Instruction, Register } from "./circuit.ts";
import { operandsOf } from "./execution/schedule.ts";

/** The dependencies of a register. */
interface Sources {
	/** The party whose inputs the value depends on, if there is exactly one. */
	readonly owner: number | "nobody" | "several";
	/** Whether the value depends on an input that has passed no range or length check. */
	readonly isUnvalidated: boolean;
	/** Whether the value depends on secret randomness. */
	readonly isRandom: boolean;
}

/** @throws AlthingError `mpc.malformed_program` naming the rule that the circuit breaks */
export function requireSafeOpenings({ instructions }: Circuit): void {
	const verdicts = new Set(instructions.flatMap((one) => (one.op === "require" ? [one.zeros] : [])));
	const sources: Sources[] = [];
	const usedMasks = new Set<Register>();
	const takeMask = (opened: Register): boolean => {
		const sum = instructions[opened] as Instruction;
		const masks = (sum.op === "combine" ? operandsOf(sum) : []).filter((term) => {
			const { owner, isRandom } = sources[term] as Sources;
			return owner === "nobody" && isRandom;
		});
		const isFresh = masks.length > 0 && masks.every((mask) => !usedMasks.has(mask));
		for (const mask of masks) usedMasks.add(mask);
		return isFresh;
	};

	for (const [register, instruction] of instructions.entries()) {
		const own = sourcesOf(instruction, sources);
		sources.push(own);
		if (own.isUnvalidated && own.owner === "several" && !isAdditive(instruction))
			throw unsafe(
				"multiply, round or compare an unvalidated input together with another party's data; give the input a range",
			);
		if (instruction.op === "require" && (sources[instruction.zeros] as Sources).owner !== instruction.party)
			throw unsafe("open a verdict that depends on other inputs than those of the party that it accuses");
		const opensData = instruction.op === "open" && own.owner !== "nobody";
		if (opensData && !verdicts.has(register) && !takeMask(instruction.from))
			throw unsafe(
				"open a value that depends on records before its stage ends, without a mask; make it an output",
			);
	}
}

function sourcesOf(instruction: Instruction, earlier: readonly Sources[]): Sources {
	const { op } = instruction;
	if (op === "input")
		return { owner: instruction.party, isUnvalidated: instruction.range === undefined, isRandom: false };
	if (op === "require") {
		const checked = earlier[instruction.from] as Sources;
		const isBounded = instruction.bounds === true && checked.owner === instruction.party;
		return isBounded ? { ...checked, isUnvalidated: false } : checked;
	}
	const operands = operandsOf(instruction).map((operand) => earlier[operand] as Sources);
	const owners = new Set(operands.map(({ owner }) => owner).filter((owner) => owner !== "nobody"));
	const isDrawn = op === "masks" || op === "random" || op === "randomBits";
	return {
		owner: owners.size > 1 ? "several" : ([...owners][0] ?? "nobody"),
		isUnvalidated: operands.some(({ isUnvalidated }) => isUnvalidated),
		isRandom: isDrawn || (op !== "open" && operands.some(({ isRandom }) => isRandom)),
	};
}

function isAdditive({ op }: Instruction): boolean {
	return op === "combine" || op === "gather" || op === "join" || op === "sums";
}

function unsafe(what: string): AlthingError {
	return new AlthingError("mpc.malformed_program", `The program would ${what}.`);
}
