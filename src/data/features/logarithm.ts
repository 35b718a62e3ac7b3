/** The signed logarithm of `spacing: logarithmic`. FROZEN: trained models and exports depend on it. */

/** Values much smaller than this are spaced evenly, since a logarithm has no zero. */
export const LINEAR_BELOW = 2 ** -10;

/** Returns sign(x) log2(1 + 1024 |x|). One unit is a doubling. */
export function signedLog(value: number): number {
	return Math.sign(value) * Math.log2(1 + Math.abs(value) / LINEAR_BELOW);
}

/** Inverts {@link signedLog}. */
export function fromSignedLog(logarithm: number): number {
	return Math.sign(logarithm) * (2 ** Math.abs(logarithm) - 1) * LINEAR_BELOW;
}
