/** Maximum and bitonic merge circuits over numbers that occupy one lane each. */
import type { Bit, Bits, Row } from "#crypto/mpc/circuits/circuit.ts";
import { isLess, select } from "#crypto/mpc/circuits/integers.ts";
import type { ProgramCircuit } from "./programCircuit.ts";

/** Returns the number of lanes needed to order `numbers` values: the next power of two. */
export function lanesToOrder(numbers: number): number {
	return 2 ** Math.ceil(Math.log2(numbers));
}

/**
 * Finds the maximum by a tournament between halves.
 * @param lanes a power of two
 * @returns the maximum and its lane index, in one lane; ties are broken deterministically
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
 * Returns the larger half of two sorted lists, in descending order (Batcher 1968). The element-wise maximum
 * of a descending and an ascending list is bitonic and holds that half, so a bitonic merge sorts it.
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

/** Joins parts as a balanced tree, to limit copying. */
function joined(circuit: ProgramCircuit, parts: readonly Bit[]): Bit {
	if (parts.length === 1) return parts[0] as Bit;
	const middle = parts.length / 2;
	return circuit.join(
		joined(circuit, parts.slice(0, middle)) as Row,
		joined(circuit, parts.slice(middle)) as Row,
	);
}
