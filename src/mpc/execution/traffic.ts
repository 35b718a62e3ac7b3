import { FIELDS } from "../../../crypto/fields/field.ts";
import type { Circuit } from "../circuit.ts";
import { sentForDealing } from "./demand.ts";
import { allInputs, sharedElements } from "./inputs.ts";
import { sentForProduct } from "./openings.ts";
import { scheduleOf } from "./schedule.ts";

/** What the party that sends most sends in a circuit, in bytes; what is the same for all circuits left out. */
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
	// Those that do not compute are told what hides their inputs, and the outputs.
	const told = sharedElements(inputs.filter(({ party }) => party >= parties));
	const prepared = total(preparations.flat()) * sentForProduct(parties) + sentForDealing(circuit, schedule);
	return (toAll * (parties - 1) + prepared + told) * 8 * FIELDS[field].words;
}
