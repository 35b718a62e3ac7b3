/** Tests public field elements for quadratic residuosity. */
import type { Field } from "#crypto/mpc/fields/field.ts";

/** Returns 1 for each public element that is a square and 0 otherwise, by Euler's criterion. */
export function areSquares(field: Field, values: BigUint64Array): BigUint64Array {
	// Since p = 2^n - 1, the exponent consists of n - 1 one bits.
	const exponentBits = field.modulus.toString(2).length - 1;
	let power = values;
	let bits = 1;
	for (const digit of exponentBits.toString(2).slice(1)) {
		let raised = power;
		for (let i = 0; i < bits; i++) raised = field.multiply(raised, raised);
		power = field.multiply(raised, power);
		bits *= 2;
		if (digit === "0") continue;
		power = field.multiply(field.multiply(power, power), values);
		bits++;
	}
	return field.scale(field.addConstant(power, 1n), field.invert(2n));
}
