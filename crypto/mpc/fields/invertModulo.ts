/**
 * Returns the inverse of a public residue, by the extended Euclidean algorithm.
 * @param a in [1, prime)
 */
export function invertModulo(a: bigint, prime: bigint): bigint {
	let [rest, divisor] = [prime, a];
	let [previous, inverse] = [0n, 1n];
	while (divisor > 1n) {
		const quotient = rest / divisor;
		[rest, divisor] = [divisor, rest - quotient * divisor];
		[previous, inverse] = [inverse, previous - quotient * inverse];
	}
	return ((inverse % prime) + prime) % prime;
}
