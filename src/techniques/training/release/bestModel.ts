/**
 * The best model so far, which is part of the global state. It is therefore certified, and a node that misses its round
 * gets it with the next state.
 */
import { z } from "zod";
import { allFinite } from "#src/learning/finite.ts";
import { float32AsBytes, float32InBytes } from "#src/learning/littleEndian.ts";

export const bestModelSchema = z.strictObject({
	/** The number of rounds that trained it. */
	rounds: z.int().min(1),
	/** The metrics of the round that evaluated it. */
	metrics: z.record(z.string(), z.number()),
	/** The number of evaluations since, none of which was better. */
	evaluationsSince: z.int().min(0),
	parameters: z.codec(
		z.custom<Uint8Array>((bytes) => bytes instanceof Uint8Array && bytes.length % 4 === 0),
		z.custom<Float32Array>((values) => values instanceof Float32Array && allFinite(values)),
		{ decode: float32InBytes, encode: float32AsBytes },
	),
});

export type BestModel = z.infer<typeof bestModelSchema>;
