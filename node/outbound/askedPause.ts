/** The `Retry-After` header (RFC 9110, section 10.2.3). */
import type { IncomingHttpHeaders } from "node:http";

/** The three formats of an HTTP date. `Date.parse` alone accepts almost any text. */
const HTTP_DATE =
	/^[A-Z][a-z]{2,8}(?:, \d\d[ -][A-Z][a-z]{2}[ -]\d{2,4} [\d:]{8} GMT| [A-Z][a-z]{2} [ \d]\d [\d:]{8} \d{4})$/;

/**
 * Returns the pause that a response asks for, if it has a valid header. A date is compared with the response's own `Date`,
 * so that a difference in clocks does not matter.
 */
export function askedPauseMs({
	"retry-after": text = "",
	date = "",
}: IncomingHttpHeaders): number | undefined {
	const waitMs = /^\d+$/.test(text) ? 1000 * Number(text) : timeOf(text) - (timeOf(date) || Date.now());
	return Number.isNaN(waitMs) ? undefined : Math.max(0, waitMs);
}

function timeOf(text: string): number {
	return HTTP_DATE.test(text) ? Date.parse(text.endsWith("GMT") ? text : `${text} GMT`) : Number.NaN;
}
