/** Circuits for unsigned integer arithmetic, as ripple chains with one AND gate per bit. */
import type { Bit, Bits, BooleanCircuitBuilder } from "./circuit.ts";

/** Returns a + b, which is one bit longer than the longer operand. */
export function add(circuit: BooleanCircuitBuilder, a: Bits, b: Bits): Bits {
	const sum: Bit[] = [];
	let carry: Bit = false;
	for (let i = 0; i < Math.max(a.length, b.length); i++) {
		const [x, y] = [a[i] ?? false, b[i] ?? false];
		const xc = circuit.xor(x, carry);
		const yc = circuit.xor(y, carry);
		sum.push(circuit.xor(x, yc));
		carry = circuit.xor(carry, circuit.and(xc, yc));
	}
	return [...sum, carry];
}

/** Returns a < b, computed as the borrow of a - b. */
export function isLess(circuit: BooleanCircuitBuilder, a: Bits, b: Bits): Bit {
	let borrow: Bit = false;
	for (let i = 0; i < Math.max(a.length, b.length); i++) {
		const [x, y] = [a[i] ?? false, b[i] ?? false];
		borrow = circuit.xor(y, circuit.and(circuit.not(circuit.xor(x, y)), circuit.xor(borrow, y)));
	}
	return borrow;
}

/** Returns `a` in lanes where the condition is true, and `b` in the others. */
export function select(circuit: BooleanCircuitBuilder, condition: Bit, a: Bits, b: Bits): Bits {
	return Array.from({ length: Math.max(a.length, b.length) }, (_, i) =>
		circuit.select(condition, a[i] ?? false, b[i] ?? false),
	);
}

/** @param value a non-negative integer */
export function constant(value: number | bigint, bits: number): Bits {
	return Array.from({ length: bits }, (_, i) => ((BigInt(value) >> BigInt(i)) & 1n) === 1n);
}
