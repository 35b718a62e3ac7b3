/**
 * The amount of randomness that a circuit consumes, and whether it is expanded from keys or dealt. Planning
 * uses this without running the protocol.
 */
import { type Circuit, MAX_PARTIES_WITH_INTEGERS } from "../circuit.ts";
import { allInputs, BITS_PER_CHECK, checkedBits, clientsOf, sharedElements } from "./inputs.ts";
import { type Schedule, scheduleOf } from "./schedule.ts";

/** With more parties, dealing is cheaper than expanding all keys for each element. */
const MAX_PARTIES_WITH_KEYS = 10;
/** The random elements consumed by one product check of any size, and by coin tossing. */
const CHECK = 1024;
const COINS = 32;

export function expandsKeys(circuit: Circuit, schedule?: Schedule): boolean {
	const { parties } = circuit;
	if (parties <= MAX_PARTIES_WITH_KEYS || needsIntegers(circuit, schedule)) return true;
	// Input clients need many masks, which cost a committee no messages when expanded from keys.
	return parties <= MAX_PARTIES_WITH_INTEGERS && clientsOf(circuit) > 0;
}

/** Whether a circuit needs bounded random integers. */
function needsIntegers(circuit: Circuit, { layers } = scheduleOf(circuit)): boolean {
	const { instructions } = circuit;
	return (
		instructions.some(({ op }) => op === "masks") ||
		layers.some(({ opened }) => opened.some(({ kind }) => kind === "truncate"))
	);
}

/**
 * Returns the number of elements that a party sends to deal a circuit's randomness; 0 if keys are expanded.
 */
export function sentForDealing(circuit: Circuit, schedule: Schedule): number {
	if (expandsKeys(circuit, schedule)) return 0;
	const { parties } = circuit;
	const dealing = parties - Math.floor((parties - 1) / 2);
	return Math.ceil(demandOf(circuit, schedule) / dealing) * (parties - 1);
}

/** Returns the number of random elements that a circuit and its checks consume. */
export function demandOf(circuit: Circuit, { preparations, remasked }: Schedule): number {
	const { instructions, lengths } = circuit;
	const inputs = allInputs(circuit);
	const drawn = instructions.flatMap(({ op }, register) => (op === "random" ? [register] : []));
	const batches = Math.ceil(checkedBits(circuit) / BITS_PER_CHECK);
	// Each batch of input bits also needs a mask for each owner in it.
	const checks = (batches + Math.min(1, preparations.length)) * CHECK + batches * inputs.length;
	return [...drawn, ...preparations.flat(), ...remasked].reduce(
		(sum, register) => sum + (lengths[register] as number),
		sharedElements(inputs) + COINS + checks,
	);
}
