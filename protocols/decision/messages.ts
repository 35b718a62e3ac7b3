/**
 * The only message of the consensus protocol. The owner adds the slot and the content of a proposed value.
 */
import { z } from "zod";
import {
	type Certificate,
	certificateSchema,
	type SignedStatement,
	signedStatementSchema,
} from "./statements.ts";

/** The maximum number of iterations whose certificates are sent together. */
export const MAX_CERTIFICATES = 128;
/** Twice the statements that the largest electorate gossips for two iterations. */
const MAX_STATEMENTS = 4096;

export interface DecisionMessage {
	/** The sender's current iteration. */
	readonly iteration: number;
	/** Whether the sender wants the certificates that it lacks. Only retransmissions ask. */
	readonly asks: boolean;
	readonly statements: readonly SignedStatement[];
	readonly certificates: readonly Certificate[];
}

export const decisionMessageSchema: z.ZodType<DecisionMessage> = z.strictObject({
	iteration: z.int().min(0).max(1_000_000),
	asks: z.boolean(),
	statements: z.array(signedStatementSchema).max(MAX_STATEMENTS),
	certificates: z.array(certificateSchema).max(MAX_CERTIFICATES),
});
