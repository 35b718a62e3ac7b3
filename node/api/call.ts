/** The caller and context of an admin RPC call, and the types of access tokens, errors and events. */

import { z } from "zod";
import { type JsonObject, type nodeEvent, type problemDocument, type Role, role, time } from "./common.ts";

export const tokenView = z.object({
	id: z.string(),
	name: z.string(),
	role,
	createdAt: time,
	/** Null if the token never expires, which only the data directory's admin token does. */
	expiresAt: time.nullable(),
	revokedAt: time.nullable(),
});

export type TokenView = z.infer<typeof tokenView>;
export type ProblemDocument = z.infer<typeof problemDocument>;
export type NodeEvent = z.infer<typeof nodeEvent>;
/** An event before it is published. `data` must be JSON. */
export type NewEvent = { type: string; job?: string; data: JsonObject };

/** The caller's identity, for authorization and the audit log. It never contains the token's secret. */
export interface Caller {
	readonly tokenId: string;
	readonly tokenName: string;
	readonly role: Role;
	/** The ID of the dashboard session, if the call comes from one. */
	readonly session?: string;
}

/** The context of a call. `signal` aborts when the time limit passes or the client disconnects. */
export interface CallContext {
	readonly caller: Caller;
	readonly signal: AbortSignal;
}
