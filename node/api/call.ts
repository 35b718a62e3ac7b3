/** The parts of every admin RPC call: the caller, access tokens, errors and events. */

import { z } from "zod";
import { type JsonObject, type nodeEvent, type problemDocument, type Role, role, time } from "./common.ts";

export const tokenView = z.object({
	id: z.string(),
	name: z.string(),
	role,
	createdAt: time,
	/** `null`: does not expire (only the data directory's own admin token). */
	expiresAt: time.nullable(),
	revokedAt: time.nullable(),
});

export type TokenView = z.infer<typeof tokenView>;
export type ProblemDocument = z.infer<typeof problemDocument>;
export type NodeEvent = z.infer<typeof nodeEvent>;
/** An event before it is published. `data` must be JSON. */
export type NewEvent = { type: string; job?: string; data: JsonObject };

/** Who calls, for decisions and the audit log. Never holds the token itself. */
export interface Caller {
	readonly tokenId: string;
	readonly tokenName: string;
	readonly role: Role;
	/** Id of the dashboard session that calls in the name of the token. */
	readonly session?: string;
}

/** Travels with every call. `signal` aborts when the time limit passes or the client goes away. */
export interface CallContext {
	readonly caller: Caller;
	readonly signal: AbortSignal;
}
