/** The message sizes of two-party preprocessing. */
import { LABEL_BYTES } from "#crypto/mpc/circuits/labelHash.ts";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { productSizes, SLOTS } from "#crypto/mpc/products/encryptedProducts.ts";
import type { Circuit } from "../../circuit.ts";
import { scheduleOf } from "../schedule.ts";
import { BitIndices } from "./bitIndices.ts";
import { turnsOf } from "./encryptedExchange.ts";
import { encryptedGroups } from "./preparedProducts.ts";
import { layoutOf } from "./slotLayout.ts";

/** Returns the size of each message in bytes, excluding a few kilobytes of oblivious transfer setup. */
export function preparationMessages(circuit: Circuit, { preparations } = scheduleOf(circuit)): number[] {
	const places = new BitIndices(circuit);
	const field = FIELDS[circuit.field];
	const sizes = productSizes(field);
	const bits = field.modulus.toString(2).length;
	const messages = [LABEL_BYTES * places.count];
	for (const registers of preparations) {
		const groups = encryptedGroups(circuit, places, registers);
		const encrypted = new Set(groups.flatMap((group) => group.registers));
		let [choices, entries] = [0, 0];
		for (const register of registers) {
			if (encrypted.has(register)) continue;
			const length = circuit.lengths[register] as number;
			const factors = places.of(register)?.length;
			const instruction = circuit.instructions[register];
			const inner = instruction?.op === "matmul" ? instruction.inner : 1;
			if (factors === undefined) choices += 2 * bits * length * inner;
			entries += factors === undefined ? 2 * bits * length * inner : (2 ** factors - 1) * length;
		}
		messages.push(LABEL_BYTES * choices, 8 * field.words * entries);
		for (const group of groups)
			for (const pass of layoutOf(group, SLOTS))
				for (const { vectors, replies } of turnsOf(pass))
					messages.push(sizes.vector * vectors.length, sizes.reply * replies.length);
		if (groups.length > 0) messages.push(sizes.keys);
	}
	return messages;
}
