/**
 * What an app's server code needs from earlier rounds. It is part of the global state, so it is certified, and a member that
 * restarts or misses rounds gets it with the next state.
 */
import { z } from "zod";
import { float32AsBytes, float32InBytes } from "#src/learning/littleEndian.ts";

const floats = z.codec(
	z.custom<Uint8Array>((bytes) => bytes instanceof Uint8Array && bytes.length % 4 === 0),
	z.custom<Float32Array>((values) => values instanceof Float32Array),
	{ decode: float32InBytes, encode: float32AsBytes },
);

const meanSchema = z.strictObject({
	name: z.string(),
	/** Absent if it is not finite. */
	value: z.number().optional(),
	/** The total weight of the replies that had this metric. */
	weight: z.number(),
	isFromTraining: z.boolean(),
});

const loggedRoundSchema = z.strictObject({
	/** From 0. */
	round: z.int().min(0),
	/** The total weight of the round's updates. */
	weight: z.number(),
	means: z.array(meanSchema),
});

export const serverStateSchema = z.strictObject({
	/** With `training.serverStep`, every round that was not void. Otherwise only the last. */
	log: z.array(loggedRoundSchema),
	/** With `training.serverStep`, the mean update that the next round's step takes. */
	update: floats.optional(),
	/** With `training.serverStep`, the numbers that the server code has kept after its last step. */
	memory: floats.optional(),
});

export type LoggedMean = z.infer<typeof meanSchema>;
export type LoggedRound = z.infer<typeof loggedRoundSchema>;
export type ServerState = z.infer<typeof serverStateSchema>;
