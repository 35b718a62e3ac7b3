/** The interface that each kind of alert route implements. */
import { AlthingError } from "#crypto/error.ts";
import type { HttpAnswer } from "#node/outbound/http.ts";
import type { Outbound } from "../../outbound/connection.ts";
import { retryFacts } from "../../outbound/retryAfter.ts";
import type { Notification } from "../notification.ts";

/** A message is built before it is sent, so that its hash can be logged first. */
export interface Message {
	readonly body: string;
	/** Throws `egress.rejected` if a retry cannot succeed, and another `egress.*` error otherwise. */
	send(outbound: Outbound): Promise<void>;
}

export interface Transport {
	message(notification: Notification): Message | Promise<Message>;
	/** Builds a reminder, for receivers that expire alerts unless they are resent. */
	reminder?(firing: readonly Notification[]): Message;
}

/**
 * These statuses reject the message itself. Others, such as 401 and 404, clear when the receiver is fixed.
 */
const FINAL_STATUSES = new Set([400, 410, 413, 415, 422]);

/** @throws AlthingError `egress.rejected`, `egress.bad_answer` */
export function requireAccepted(answer: HttpAnswer): void {
	const { status } = answer;
	if (status >= 200 && status < 300) return;
	const advice =
		status >= 300 && status < 400 ? " Redirects are not followed, so configure the final URL." : "";
	const retry = retryFacts(answer);
	// RFC 9110, section 15.5.14.
	const isTemporary = status === 413 && retry.retryAfterMs !== undefined;
	const code = FINAL_STATUSES.has(status) && !isTemporary ? "egress.rejected" : "egress.bad_answer";
	throw new AlthingError(code, `The receiver answered with HTTP status ${status}.${advice}`, {
		status,
		...retry,
	});
}
