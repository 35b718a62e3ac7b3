/** The width of a job's secure sums. Without the key, a plan takes 32 bits wherever they fit, and otherwise 64. */
import { z } from "zod";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";

export const NARROW_BITS = 32;

export const sumBits = z
	.literal(WIDE_BITS)
	.optional()
	.describe(
		"Aggregates with 64-bit integers, which doubles the traffic. By default, aggregation uses 32 bits if that is enough for the datasets' public sizes, and otherwise 64.",
	);

export interface SumBitsChoice {
	readonly sumBits?: typeof WIDE_BITS | undefined;
}
