/** The messages of fast rounds as the sweep sees them: decoded, each with its round and any statement that it carries. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import {
	decodeFastMessage,
	type FastMessage,
	fastMessageSchema,
} from "#protocols/aggregation/fast/messages.ts";
import { sumMessages } from "#protocols/aggregation/index.ts";
import type { TrainingMessage } from "#protocols/training/index.ts";

const { decision } = sumMessages[3].shape;
const framing = { round: z.int().max(1_000_000), decision };

export type Statements = NonNullable<z.infer<typeof decision>>;
export type Viewed = (FastMessage | { readonly kind: "decision" }) & {
	readonly round: number;
	readonly decision?: Statements | undefined;
};

export const viewedSchemas = [...fastMessageSchema.options, z.object({ kind: z.literal("decision") })].map(
	({ shape }) => z.object({ ...shape, ...framing }),
);

/** Round 0 is a full one, which only sets up the pair keys. */
export function unwrap(outer: TrainingMessage): Viewed | undefined {
	if (outer.kind !== "sum") return undefined;
	const { round, message } = outer;
	if (message.kind === "decision" && round > 0)
		return { kind: "decision", round, decision: { message: message.message, values: message.values } };
	if (message.kind !== "fast") return undefined;
	return {
		...decodeFastMessage(message.body),
		round,
		...(message.decision && { decision: message.decision }),
	};
}

export function wrap({ round, decision, ...body }: Viewed): TrainingMessage {
	if (body.kind === "decision")
		return { kind: "sum", round, message: { kind: "decision", ...(decision as Statements) } };
	const message = {
		kind: "fast",
		body: encodeCanonical(body as never),
		...(decision && { decision }),
	} as const;
	return { kind: "sum", round, message };
}
