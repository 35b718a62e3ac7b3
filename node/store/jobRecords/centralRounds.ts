/** Journal records of single-organization (central DP) jobs, one for each released round. */
import { z } from "zod";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";

/** Journal kind of these records, followed by the job's id. */
export const ALONE = "alone/";

const releasedSchema = z.strictObject({
	round: z.int().min(0),
	/** The attempt that was released. Earlier ones may have crashed or failed. */
	attempt: z.int().min(0),
	/** The hex SHA-256 of the state after the round. The state is stored as a blob. */
	state: z.string().regex(/^[0-9a-f]{64}$/),
	/** The metrics, which include noise if the job has any. */
	metrics: z.record(z.string().max(32), z.number()),
	/** The job ends with this round, although its plan allows more. */
	finished: z.literal(true).optional(),
});
export type Released = z.infer<typeof releasedSchema>;

/** @throws ZodError, AlthingError `encoding.*` for a record of another form */
export function decodeReleased(record: Uint8Array): Released {
	return releasedSchema.parse(decodeCanonical(record));
}
