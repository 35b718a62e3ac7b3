/** Estimates a circuit's traffic and largest message from its schedule. */
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import type { Circuit } from "../circuit.ts";
import { expandsKeys, sentForDealing } from "./demand.ts";
import { allInputs, clientsOf, INPUT_BYTES_PER_TURN, sharedElements } from "./inputs.ts";
import { sentForProduct } from "./openings.ts";
import { scheduleOf } from "./schedule.ts";

/** Returns the bytes sent by the busiest party, excluding the fixed overhead of every circuit. */
export function bytesSent(circuit: Circuit): number {
	const { lengths, outputs, parties, field } = circuit;
	const schedule = scheduleOf(circuit);
	const { preparations, layers } = schedule;
	const inputs = allInputs(circuit);
	const total = (registers: readonly number[]) =>
		registers.reduce((sum, register) => sum + lengths[register]!, 0);
	const toAll =
		sharedElements(inputs.filter(({ party }) => party === 0)) +
		total(layers.flatMap(({ opened }) => opened.map(({ register }) => register))) +
		total(Object.values(outputs).map(({ from }) => from));
	// Input clients receive their masks and the outputs.
	const told = sharedElements(inputs.filter(({ party }) => party >= parties));
	const prepared = total(preparations.flat()) * sentForProduct(parties) + sentForDealing(circuit, schedule);
	return (toAll * (parties - 1) + prepared + told) * 8 * FIELDS[field].words;
}

/**
 * Returns the number of elements in the largest message to one party: inputs, dealt randomness, preprocessing
 * or openings.
 */
export function largestTurnOf(circuit: Circuit, schedule = scheduleOf(circuit)): number {
	const { lengths, parties, field } = circuit;
	const total = (registers: readonly number[]) =>
		registers.reduce((sum, register) => sum + lengths[register]!, 0);
	const all = allInputs(circuit);
	// Without keys, or outside the committee, an owner receives the shares of all its masks in one message.
	const inTurns = expandsKeys(circuit, schedule) ? parties : 0;
	const inputs = Array.from({ length: parties + clientsOf(circuit) }, (_, place) => {
		const elements = sharedElements(all.filter(({ party }) => party === place));
		return place < inTurns ? Math.min(elements, INPUT_BYTES_PER_TURN / (8 * FIELDS[field].words)) : elements;
	});
	const opened = schedule.layers.map((layer) => total(layer.opened.map(({ register }) => register)));
	const dealt = sentForDealing(circuit, schedule) / (parties - 1);
	return Math.max(...inputs, dealt, ...schedule.preparations.map(total), ...opened);
}
