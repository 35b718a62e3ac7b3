/** The part of the global state that each round's compression is derived from. */
import { z } from "zod";
import { hashFields } from "#crypto/primitives/hash.ts";

const bytes = z.custom<Uint8Array>((value) => value instanceof Uint8Array);

export const compressionStateSchema = z.strictObject({
	/** 32 bytes that no participant could choose. All public randomness of the compression is derived from them. */
	seed: bytes.refine(({ length }) => length === 32),
	// Stored states of jobs with a removed option have these keys. They are never interpreted.
	largest: bytes.exactOptional(),
	momentum: bytes.exactOptional(),
	error: bytes.exactOptional(),
});

export type CompressionState = z.infer<typeof compressionStateSchema>;

/** @param beacon the random beacon of the job's start */
export function initialCompression(jobId: string, beacon: Uint8Array): CompressionState {
	return { seed: hashFields("althing/compression/1", jobId, beacon) };
}
