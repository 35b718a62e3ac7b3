/**
 * The 2HashDH oblivious pseudorandom function (OPRF: Jarecki, Kiayias and Krawczyk 2014). The client hashes
 * its input to Curve25519 and blinds the point, the key holder multiplies it, and the client unblinds and
 * hashes the result. Neither party learns the other's input.
 */

import { encodedInteger } from "../encoding/littleEndian.ts";
import { hashFields } from "../primitives/hash.ts";
import { randomBytes } from "../primitives/random.ts";
import { erase, invertScalar, ORDER, reducedScalar, type Scalar } from "../primitives/ristretto255.ts";
import { VALUE_BYTES } from "./keyedValues.ts";
import { HASH_BYTES } from "./keyHash.ts";
import { BLIND_BYTES, POINT_BYTES } from "./x25519Points.ts";

export interface Blind {
	/** The blinding scalar. */
	readonly blind: Uint8Array;
	/** Its inverse. */
	readonly unblind: Uint8Array;
}

/** Draws a blind from the system CSPRNG. */
export function drawBlind(): Blind {
	return blindFrom(randomBytes(BLIND_BYTES));
}

/** @param seed 32 secret random bytes */
export function blindFrom(seed: Uint8Array): Blind {
	for (let attempt = 0; ; attempt++) {
		const blind = hashFields("althing/psi-blind/1", seed, attempt);
		// Clamp as X25519 does. A multiple of 8 clears any small-order component.
		blind[0] = (blind[0] as number) & 248;
		blind[31] = ((blind[31] as number) & 127) | 64;
		const inverse = invertScalar(reducedScalar(blind));
		const unblind = clampedForm(inverse);
		erase(inverse);
		if (unblind !== undefined) return { blind, unblind };
	}
}

/** The order of the prime subgroup, which equals that of ristretto255. */
const ORDER_BYTES = encodedInteger(ORDER);

/**
 * Returns a congruent scalar below 2^255 that X25519's clamping leaves unchanged, or undefined for the
 * roughly half of all scalars that have none.
 */
function clampedForm(scalar: Scalar): Uint8Array | undefined {
	// The order is 5 modulo 8, and 5 * 5 is 1.
	const times = (8 - (((scalar[0] as number) * 5) & 7)) & 7;
	const form = new Uint8Array(BLIND_BYTES);
	let carry = 0;
	for (let i = 0; i < BLIND_BYTES; i++) {
		carry += (scalar[i] as number) + times * (ORDER_BYTES[i] as number);
		form[i] = carry & 255;
		carry >>= 8;
	}
	return (form[31] as number) >> 6 === 1 ? form : undefined;
}

/**
 * Returns the OPRF output for each input.
 * @param points the inputs' unblinded points, multiplied by the key
 */
export function valuesOf(hashes: Uint8Array, points: Uint8Array): Uint8Array {
	const values = new Uint8Array((hashes.length / HASH_BYTES) * VALUE_BYTES);
	for (let i = 0; i * HASH_BYTES < hashes.length; i++) {
		const hash = hashes.subarray(i * HASH_BYTES, (i + 1) * HASH_BYTES);
		const point = points.subarray(i * POINT_BYTES, (i + 1) * POINT_BYTES);
		values.set(hashFields("althing/psi-value/1", hash, point).subarray(0, VALUE_BYTES), i * VALUE_BYTES);
	}
	return values;
}
