/**
 * Converts errors to RFC 9457 problem documents.
 *
 * An {@link AlthingError} keeps its code, message and facts, and its code determines the HTTP status. Any
 * other error is a bug: the caller sees only `rpc.internal`, and the details go to the log.
 */

import { STATUS_CODES } from "node:http";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { ProblemDocument } from "../call.ts";
import { DiskFull, isDiskFull } from "../diskFull.ts";
import type { Reply } from "./reply.ts";

export const PROBLEM_MEDIA_TYPE = "application/problem+json";

const statusByCode: Readonly<Record<string, number>> = {
	"rpc.invalid_json": 400,
	"rpc.invalid_params": 400,
	"rpc.invalid_query": 400,
	"rpc.invalid_user": 400,
	"rpc.unauthenticated": 401,
	"rpc.forbidden": 403,
	"rpc.foreign_origin": 403,
	"rpc.unknown_method": 404,
	"rpc.not_found": 404,
	"rpc.method_not_allowed": 405,
	"rpc.too_large": 413,
	"rpc.unsupported_media_type": 415,
	"rpc.wrong_host": 421,
	"rpc.rate_limited": 429,
	"rpc.internal": 500,
	"rpc.too_many_streams": 503,
	"rpc.stopping": 503,
	"rpc.timeout": 504,
	"dashboard.disabled": 403,
	"dashboard.no_role": 403,
	"dashboard.sign_in_failed": 401,
	"dashboard.provider_unavailable": 503,
	"dashboard.too_many_sessions": 503,
	"store.disk_full": 507,
	"federation.none": 404,
	"file.not_allowed": 403,
	"job.not_disclosed": 403,
	"job.refused_by_policy": 409,
	// A bug in the node, not in the request.
	"privacy.misuse": 500,
};

/** Statuses by the reason part of the code, so that most new codes need no entry here. */
const statusByReason: readonly (readonly [RegExp, number])[] = [
	[/(^|_)not_found$/, 404],
	[/^(already_|exists$|in_use$|decided$|ended$|not_waiting$|conflict$)/, 409],
	[/(^|_)timeout$/, 504],
	[/^(unreachable|unavailable|not_ready)$/, 503],
];

/** Areas whose errors are the node's fault, not the caller's. */
const internalAreas = new Set(["store", "keystore", "crypto", "encoding", "lifecycle"]);
/** Areas whose errors mean that one of the organization's rules refused the request. */
const refusingAreas = new Set(["policy", "budget"]);

/** Returns the HTTP status for an error code (`area.reason`). */
function statusOfCode(code: string): number {
	const known = statusByCode[code];
	if (known !== undefined) return known;
	const dot = code.indexOf(".");
	const area = code.slice(0, dot);
	const reason = code.slice(dot + 1);
	if (internalAreas.has(area)) return 500;
	for (const [pattern, status] of statusByReason) if (pattern.test(reason)) return status;
	return refusingAreas.has(area) ? 409 : 422;
}

/** Converts any thrown value to a problem document. */
export function problemOf(error: unknown): ProblemDocument {
	// The text of an unexpected error may quote a record, in a worker thread too.
	if (!(error instanceof AlthingError) || error.code === "workers.task_failed") {
		if (isDiskFull(error)) return problemOf(new DiskFull());

		const detail = "The node failed to process the request. See its log for details.";
		return document("rpc.internal", detail, {});
	}
	return document(error.code, error.message, error.facts);
}

function document(code: string, detail: string, facts: Readonly<Record<string, unknown>>): ProblemDocument {
	const status = statusOfCode(code);
	return {
		type: `urn:althing:problem:${code}`,
		title: STATUS_CODES[status] ?? "Error",
		status,
		detail,
		code,
		facts: jsonFacts(facts),
	};
}

/** Converts facts to JSON. A fact that cannot be serialized is omitted, so that the response never fails. */
function jsonFacts(facts: Readonly<Record<string, unknown>>): Record<string, unknown> {
	const result: Record<string, unknown> = {};
	for (const [key, value] of Object.entries(facts)) {
		try {
			const text = JSON.stringify(value, (_, inner: unknown) => {
				if (typeof inner === "bigint") return inner.toString();
				return inner instanceof Uint8Array ? toHex(inner) : inner;
			});
			if (text !== undefined) result[key] = JSON.parse(text);
		} catch {
			// The value is circular.
		}
	}
	return result;
}

/** Returns the response for a failed request. */
export function problemReply(error: unknown): Reply {
	const problem = problemOf(error);
	const headers: Record<string, string> = { "content-type": PROBLEM_MEDIA_TYPE, "cache-control": "no-store" };
	if (problem.status === 401) headers["www-authenticate"] = 'Bearer realm="althing"';
	const retryAfterSeconds = problem.facts.retryAfterSeconds;
	if (typeof retryAfterSeconds === "number") headers["retry-after"] = String(retryAfterSeconds);
	return { status: problem.status, headers, body: JSON.stringify(problem) };
}
