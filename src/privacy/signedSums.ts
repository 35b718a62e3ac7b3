/** Converts between signed integers and the elements of a ring of any width. */
import type { ModulusBits } from "../../crypto/masking/ringPacking.ts";
import { fromWide, toWide, WIDE_BITS } from "../../crypto/masking/wideRing.ts";
import { fromRing, toRing } from "./fixedPoint.ts";

/** Returns the residues of integers below 2^53 in magnitude: one word for each, or two in the 64-bit ring. */
export function residuesOf(integers: Float64Array, modulusBits: ModulusBits): Uint32Array {
	return modulusBits === WIDE_BITS ? toWide(integers) : toRing(new Int32Array(integers), modulusBits);
}

/** Returns the signed integers of an opened sum. Above 2^53, they are rounded to the nearest double. */
export function signedSums(sum: Uint32Array, modulusBits: ModulusBits): Float64Array {
	return modulusBits === WIDE_BITS ? fromWide(sum) : new Float64Array(fromRing(sum, modulusBits));
}
