/** Wire messages of one secure sum, and what its members write down. */
import { z } from "zod";
import { type DecisionMessage, decisionMessageSchema, keptSchema } from "../../decision/index.ts";
import { bytesUpTo } from "../../wire.ts";
import { type SumValue, sumValueSchema } from "./sumValue.ts";

/** Largest body of one message of a session. */
const MAX_SESSION_BYTES = 900 * 1024;
const iteration = z.int().min(0).max(1_000_000);

const messages = [
	/** Votes and certificates, with what the values in them stand for. */
	z.strictObject({
		kind: z.literal("decision"),
		message: decisionMessageSchema,
		values: z.array(sumValueSchema).max(8),
	}),
	/** A message of the session of one iteration; its payload travels beside it. */
	z.strictObject({ kind: z.literal("session"), iteration, body: bytesUpTo(MAX_SESSION_BYTES) }),
	/** The leader lives. */
	z.strictObject({ kind: z.literal("heartbeat"), iteration }),
] as const;

export const sumMessages = [
	...messages,
	/** Over a tree of cohorts (protocols/aggregation/hierarchy): about the sum of the cohort that sender and receiver are in. */
	z.strictObject({ kind: z.literal("cohort"), message: z.discriminatedUnion("kind", [...messages]) }),
	/** What is above the cohorts' own sums. */
	z.strictObject({ kind: z.literal("tree"), body: bytesUpTo(MAX_SESSION_BYTES) }),
] as const;

export type SumMessage =
	| { readonly kind: "decision"; readonly message: DecisionMessage; readonly values: SumValue[] }
	| { readonly kind: "session"; readonly iteration: number; readonly body: Uint8Array }
	| { readonly kind: "heartbeat"; readonly iteration: number };

/** Of one sum, or of a tree of them. */
export type RoundMessage =
	| SumMessage
	| { readonly kind: "cohort"; readonly message: SumMessage }
	| { readonly kind: "tree"; readonly body: Uint8Array };

/** One write of a member, before anything that follows from it leaves. */
export const sumRecordSchema = z.strictObject({
	kept: z.array(keptSchema),
	/** What the values among them stand for. */
	values: z.array(sumValueSchema),
	/** The iteration whose session's secrets are stored beside the record (heldSession.ts). */
	held: iteration.optional(),
	/** The iteration in which this member, coordinating, signed a roster. */
	coordinated: iteration.optional(),
	/** Over a tree: of the decision within the member's cohort. */
	cohort: z.literal(true).optional(),
});

export type SumRecord = z.infer<typeof sumRecordSchema>;
