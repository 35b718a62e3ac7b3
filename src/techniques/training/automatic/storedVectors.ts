/** Codecs between the finite vectors of a global state and their bytes. */
import { z } from "zod";
import { allFinite } from "#src/learning/finite.ts";
import {
	float32FromBytes,
	float32ToBytes,
	float64FromBytes,
	float64ToBytes,
} from "#src/learning/littleEndian.ts";

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);

export const finiteVector = z.codec(bytes, z.custom<Float64Array>().refine(allFinite), {
	decode: float64FromBytes,
	encode: float64ToBytes,
});

export const finiteWeights = z.codec(bytes, z.custom<Float32Array>().refine(allFinite), {
	decode: float32FromBytes,
	encode: float32ToBytes,
});
