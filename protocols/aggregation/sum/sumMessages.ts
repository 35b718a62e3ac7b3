/** The wire messages and write-ahead records of one round of secure aggregation. */
import { z } from "zod";
import { type DecisionMessage, decisionMessageSchema, keptSchema } from "../../decision/index.ts";
import { bytesUpTo } from "../../wire.ts";
import { type SumValue, sumValueSchema } from "./sumValue.ts";

/** The maximum body size of a session message. */
const MAX_SESSION_BYTES = 900 * 1024;
const iteration = z.int().min(0).max(1_000_000);

/** Votes and certificates, with the values that they refer to. */
const statements = { message: decisionMessageSchema, values: z.array(sumValueSchema).max(8) };

export const sumMessages = [
	z.strictObject({ kind: z.literal("decision"), ...statements }),
	/** A message of one iteration's session. Its payload is sent alongside it. */
	z.strictObject({ kind: z.literal("session"), iteration, body: bytesUpTo(MAX_SESSION_BYTES) }),
	/** The leader lives. */
	z.strictObject({ kind: z.literal("heartbeat"), iteration }),
	/** A message of the fast session, with any statement that the same step signed. */
	z.strictObject({
		kind: z.literal("fast"),
		body: bytesUpTo(MAX_SESSION_BYTES),
		decision: z.strictObject(statements).optional(),
	}),
] as const;

interface Statements {
	readonly message: DecisionMessage;
	readonly values: SumValue[];
}

export type SumMessage =
	| ({ readonly kind: "decision" } & Statements)
	| { readonly kind: "session"; readonly iteration: number; readonly body: Uint8Array }
	| { readonly kind: "heartbeat"; readonly iteration: number }
	| { readonly kind: "fast"; readonly body: Uint8Array; readonly decision?: Statements | undefined };

/** A write-ahead record, stored before any message that depends on it is sent. */
export const sumRecordSchema = z.strictObject({
	kept: z.array(keptSchema),
	/** The values that `kept` refers to. */
	values: z.array(sumValueSchema),
	/** The iteration whose session's secrets are stored beside the record (heldSession.ts). */
	held: iteration.optional(),
	/** Set when this member begins the fast session, and with `held` if the secrets are that session's. */
	fast: z.literal(true).optional(),
	/** The iteration in which this member signed a roster or began the fast session, as coordinator. */
	coordinated: iteration.optional(),
	/** Only in stored jobs that summed over cohorts, up to version 0.5.0: the record belongs to a cohort's consensus. */
	cohort: z.literal(true).optional(),
});

export type SumRecord = z.infer<typeof sumRecordSchema>;
