/** The caller and context of an admin RPC call, and the types of access tokens, errors and events. */

import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { parseActor } from "../../src/audit/actor.ts";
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

/** An access token, without its secret. */
export type TokenView = z.infer<typeof tokenView>;
/** The body of a failed call (RFC 9457). The client throws it as an `AlthingError`. */
export type ProblemDocument = z.infer<typeof problemDocument>;
/** An entry of the node's event stream. To resume after it, pass its `id` as `after`. */
export type NodeEvent = z.infer<typeof nodeEvent>;
/** An event before it is published. `data` must be JSON. */
export type NewEvent = { type: string; job?: string; data: JsonObject };

/** The caller's identity, for authorization and the audit log. It never contains the token's secret. */
export interface Caller {
	/** After a sign-in with OpenID Connect, both this and `tokenName` are the person's ID. */
	readonly tokenId: string;
	/** The authenticated identity, for limits and comparisons. Records name {@link actorOf} instead. */
	readonly tokenName: string;
	/** A person's name with what it proves, as src/audit/actor.ts writes it. Absent for an issued token. */
	readonly person?: string;
	readonly role: Role;
	/** The ID of the dashboard session, if the call comes from one. */
	readonly session?: string;
}

/** Returns the name under which a caller's actions are recorded. */
export function actorOf(caller: Caller): string;
export function actorOf(caller: Caller | undefined): string | undefined;
export function actorOf(caller: Caller | undefined): string | undefined {
	return caller?.person ?? caller?.tokenName;
}

/**
 * Returns the name of the caller's token, for a rule that counts per person. The node cannot link a sign-in to
 * the same person's token, so a sign-in would be a second identity.
 * @throws AlthingError `rpc.forbidden` after a sign-in with OpenID Connect
 */
export function tokenHolderOf(caller: Caller): string {
	if (parseActor(actorOf(caller)).kind !== "signed_in") return caller.tokenName;
	const message = "This call requires an access token, not a sign-in. Ask an administrator for one.";
	throw new AlthingError("rpc.forbidden", message);
}

/** The context of a call. `signal` aborts when the time limit passes or the client disconnects. */
export interface CallContext {
	readonly caller: Caller;
	readonly signal: AbortSignal;
}
