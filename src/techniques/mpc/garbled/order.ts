/** Maximum and bitonic merge circuits over numbers that occupy one lane each. */
import type { Bit, Bits, Row } from "../../../../crypto/mpc/circuits/circuit.ts";
import { isLess, select } from "../../../../crypto/mpc/circuits/integers.ts";
import type { ProgramCircuit } from "./programCircuit.ts";

/** Lanes for so many numbers that are to be ordered: a power of two. */
export function lanesToOrder(numbers: number): number {
	return 2 ** Math.ceil(Math.log2(numbers));
}

/**
 * Halves are compared with each other until one lane is left.
 * @param lanes a power of two
 * @returns one lane: the largest number, and its lane; always the same one of equal ones
 */
export function largestOf(
	circuit: ProgramCircuit,
	numbers: Bits,
	lanes: number,
): { readonly largest: Bits; readonly place: Bits } {
	let [largest, place] = [numbers, [] as Bits];
	for (let half = lanes / 2; half >= 1; half /= 2) {
		const halves = (from: number) => (bits: Bits) => bits.map((bit) => circuit.part(bit, from, half));
		const [low, high] = [halves(0), halves(half)];
		const isHigher: Bit = isLess(circuit, low(largest), high(largest));
		place = [isHigher, ...select(circuit, isHigher, high(place), low(place))];
		largest = select(circuit, isHigher, high(largest), low(largest));
	}
	return { largest, place };
}

/**
 * As many of the largest numbers as either list has, the largest one first (Batcher 1968): of the first list's i-th and the
 * second one's i-th from the end the larger one is among them; what that leaves rises and falls once, so that comparing
 * halves, then halves of these, sorts it.
 * @param lanes a power of two
 */
export function largestOfBoth(
	circuit: ProgramCircuit,
	descending: Bits,
	ascending: Bits,
	lanes: number,
): Bits {
	let numbers = select(circuit, isLess(circuit, descending, ascending), ascending, descending);
	for (let half = lanes / 2; half >= 1; half /= 2) {
		const blocks = Array.from({ length: lanes / half / 2 }, (_, block) => 2 * half * block);
		const halves = (offset: number) =>
			numbers.map((bit) =>
				joined(
					circuit,
					blocks.map((from) => circuit.part(bit, from + offset, half)),
				),
			);
		const [low, high] = [halves(0), halves(half)];
		const isRising = isLess(circuit, low, high);
		const changed = low.map((bit, i) => circuit.and(isRising, circuit.xor(bit, high[i] as Bit)));
		const [larger, smaller] = [low, high].map((side) =>
			side.map((bit, i) => circuit.xor(bit, changed[i] as Bit)),
		);
		numbers = (larger as Bits).map((bit, i) =>
			joined(
				circuit,
				blocks.flatMap((_, block) =>
					[bit, (smaller as Bits)[i] as Bit].map((side) => circuit.part(side, block * half, half)),
				),
			),
		);
	}
	return numbers;
}

/** Neighbours first, so that few lanes are copied often. */
function joined(circuit: ProgramCircuit, parts: readonly Bit[]): Bit {
	if (parts.length === 1) return parts[0] as Bit;
	const middle = parts.length / 2;
	return circuit.join(
		joined(circuit, parts.slice(0, middle)) as Row,
		joined(circuit, parts.slice(middle)) as Row,
	);
}
