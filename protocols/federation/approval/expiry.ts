/**
 * Limits how long a request stays open. Approvals are final, so without a limit one late approval could complete a
 * request that was defeated long ago. Expiry depends on this member's clock, so it decides the member's vote, never the
 * validity of a version that consensus has decided.
 */

import { type ChangeRequest, REQUEST_LIFETIME_MS } from "../charter/changeRequest.ts";
import { CLOCK_TOLERANCE_MS, REQUEST_CLOCK_TOLERANCE_MS } from "../constants.ts";

/** Returns the Unix time in ms at which a request expires. A request to leave needs no approval, and never does. */
export function expiryOf({ change, requestedAt }: ChangeRequest): number | undefined {
	if (change.kind === "leave") return undefined;
	if (change.kind === "join") return Date.parse(change.ticket.expiresAt);
	return Date.parse(requestedAt) + REQUEST_LIFETIME_MS;
}

/** @param now ISO 8601 */
export function hasExpired(request: ChangeRequest, now: string): boolean {
	return Date.parse(now) > (expiryOf(request) ?? Number.POSITIVE_INFINITY);
}

/** Whether a succession is dated too far ahead to date a version, which a handover makes it do. @param now ISO 8601 */
export function isClaimedAhead({ change, requestedAt }: ChangeRequest, now: string): boolean {
	return change.kind === "succeed" && Date.parse(requestedAt) > Date.parse(now) + CLOCK_TOLERANCE_MS;
}

/** Whether a request is dated so far ahead that its approvals would outlast the limit. @param now ISO 8601 */
export function isPostdated(request: ChangeRequest, now: string): boolean {
	return (expiryOf(request) ?? 0) > Date.parse(now) + REQUEST_LIFETIME_MS + REQUEST_CLOCK_TOLERANCE_MS;
}
