/**
 * Secure sums of real numbers that have no public bound, such as the losses of a job without noise.
 *
 * Each number is a 256-bit fixed-point value in two's complement. It is cut into limbs that are so short that their sums
 * over all participants cannot wrap. Two more coordinates count the participants whose number is missing or not finite.
 */

const FRACTION_BITS = 96;
const TOTAL_BITS = 256;
const SCALE = Number(1n << BigInt(FRACTION_BITS));
/** Leaves room for the sum of 2^23 participants. A larger number counts as not finite. */
const MAX_VALUE = Number(1n << BigInt(TOTAL_BITS - FRACTION_BITS - 24));
const FLAGS = 2;

/** NaN stands for a number that is not finite, and undefined for one that was not measured. */
export type RealSum = number | undefined;

/** Returns the bits of the longest limbs whose sum over all participants fits the ring. */
export function planLimbBits(modulusBits: number, participants: number): number {
	let limbBits = Math.min(modulusBits, 32);
	while (participants * (2 ** limbBits - 1) >= 2 ** modulusBits) limbBits--;
	return limbBits;
}

/** Returns the number of coordinates that one number takes. */
export function countCoordinates(limbBits: number): number {
	return FLAGS + Math.ceil(TOTAL_BITS / limbBits);
}

/** Returns one participant's coordinates. Each is an integer from 0 to 2^limbBits - 1. */
export function encodeRealSums(values: readonly RealSum[], limbBits: number): Float64Array {
	const width = countCoordinates(limbBits);
	const coordinates = new Float64Array(values.length * width);
	for (const [index, value] of values.entries()) {
		const own = coordinates.subarray(index * width, (index + 1) * width);
		if (value === undefined) own[0] = 1;
		else if (Math.abs(value) < MAX_VALUE) putLimbs(value, limbBits, own.subarray(FLAGS));
		else own[1] = 1;
	}
	return coordinates;
}

function putLimbs(value: number, limbBits: number, limbs: Float64Array): void {
	const units = BigInt.asUintN(TOTAL_BITS, BigInt(Math.round(value * SCALE)));
	for (let limb = 0; limb < limbs.length; limb++)
		limbs[limb] = Number(BigInt.asUintN(limbBits, units >> BigInt(limb * limbBits)));
}

/**
 * Returns the totals of all participants' numbers. A total is missing or not finite if any of its terms is.
 * @param sums the sum of the participants' coordinates
 */
export function decodeRealSums(sums: Uint32Array | Float64Array, limbBits: number): RealSum[] {
	const width = countCoordinates(limbBits);
	return Array.from({ length: sums.length / width }, (_, index) => {
		const [missing, notFinite, ...limbs] = sums.subarray(index * width, (index + 1) * width);
		if (notFinite !== 0) return Number.NaN;
		if (missing !== 0) return undefined;
		const units = limbs.reduceRight((total, limb) => (total << BigInt(limbBits)) + BigInt(limb), 0n);
		return Number(BigInt.asIntN(TOTAL_BITS, units)) / SCALE;
	});
}
