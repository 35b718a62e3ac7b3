/** Homomorphic encryption parameters for each security level. */
import { AlthingError } from "../error.ts";

/** The security level against the best known classical attack. */
export type SecurityBits = 128 | 192 | 256;

export interface Parameters {
	readonly securityBits: SecurityBits;
	/** The polynomial degree, a power of two. */
	readonly degree: number;
	/** The bit sizes of the coefficient modulus primes. The last is used only for keys. */
	readonly primeBits: readonly number[];
	/** The plaintext modulus. */
	readonly plainModulus: bigint;
}

/**
 * The maximum coefficient modulus size by degree, for ternary secrets (Albrecht et al., Homomorphic
 * Encryption Security Standard, 2018, table 1).
 */
const MAX_MODULUS_BITS: Readonly<Record<SecurityBits, Readonly<Record<number, number>>>> = {
	128: { 1024: 27, 2048: 54, 4096: 109, 8192: 218, 16384: 438, 32768: 881 },
	192: { 1024: 19, 2048: 37, 4096: 75, 8192: 152, 16384: 305, 32768: 611 },
	256: { 1024: 14, 2048: 29, 4096: 58, 8192: 118, 16384: 237, 32768: 476 },
};

/**
 * Returns the smallest degree at which a modulus of this size is secure.
 * @throws AlthingError `encryption.insecure_parameters`
 */
export function degreeFor(securityBits: SecurityBits, primeBits: readonly number[]): number {
	const bits = sum(primeBits);
	const found = Object.entries(MAX_MODULUS_BITS[securityBits]).find(([, most]) => bits <= most);
	if (found !== undefined) return Number(found[0]);
	throw new AlthingError(
		"encryption.insecure_parameters",
		`No polynomial degree up to 32768 provides ${securityBits} bits of security with a ${bits}-bit modulus.`,
		{ securityBits, bits },
	);
}

/** @throws AlthingError `encryption.insecure_parameters` */
export function requireSecure({ securityBits, degree, primeBits }: Parameters): void {
	const most = MAX_MODULUS_BITS[securityBits]?.[degree];
	const bits = sum(primeBits);
	if (most !== undefined && bits <= most) return;
	throw new AlthingError(
		"encryption.insecure_parameters",
		`A modulus of ${bits} bits with polynomials of degree ${degree} does not have ${securityBits} bits of security${most === undefined ? "" : `, which allow ${most}`}.`,
		{ securityBits, degree, bits },
	);
}

function sum(bits: readonly number[]): number {
	return bits.reduce((total, one) => total + one, 0);
}
