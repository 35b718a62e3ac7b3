/**
 * Identifies the registers that hold random bits or products of them, which two parties can preprocess
 * cheaply.
 */

import { sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";
import type { TableIndex } from "#crypto/mpc/products/selections.ts";
import type { Circuit, Register } from "../../circuit.ts";

/** The maximum number of factors. Tables double in size with each bit. */
const MAX_FACTORS = 4;

export class BitIndices {
	readonly #circuit: Circuit;
	/** The total number of random bits. */
	readonly count: number;
	readonly #known = new Map<Register, TableIndex | undefined>();

	constructor(circuit: Circuit) {
		this.#circuit = circuit;
		let place = 0;
		for (const [register, { op }] of circuit.instructions.entries()) {
			if (op !== "randomBits") continue;
			const first = place;
			place += circuit.lengths[register] as number;
			this.#known.set(register, [Int32Array.from({ length: place - first }, (_, i) => first + i)]);
		}
		this.count = place;
	}

	/** Returns the indices of the bits whose product each element is, or undefined for any other register. */
	of(register: Register): TableIndex | undefined {
		if (this.#known.has(register)) return this.#known.get(register);
		const places = this.#found(register);
		this.#known.set(register, places);
		return places;
	}

	#found(register: Register): TableIndex | undefined {
		const instruction = this.#circuit.instructions[register];
		if (instruction?.op === "gather")
			return this.of(instruction.from)?.map((factor) =>
				Int32Array.from(instruction.places, (place) => factor[place] as number),
			);
		if (instruction?.op === "join") {
			const parts = instruction.parts.map((part) => this.of(part) ?? []);
			const [{ length: factors }] = parts as [TableIndex];
			if (factors === 0 || parts.some(({ length }) => length !== factors)) return undefined;
			return Array.from({ length: factors }, (_, i) =>
				joinedIndices(parts.map((part) => part[i] as Int32Array)),
			);
		}
		if (instruction?.op !== "multiply" || instruction.shift > 0) return undefined;
		const [a, b] = [this.of(instruction.a), this.of(instruction.b)];
		return a === undefined || b === undefined || a.length + b.length > MAX_FACTORS ? undefined : [...a, ...b];
	}
}

function joinedIndices(parts: readonly Int32Array[]): Int32Array {
	return writtenInto(new Int32Array(sizeOf(parts)), parts);
}
