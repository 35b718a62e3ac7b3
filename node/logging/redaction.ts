/** Removes secrets from log fields. */
import { AlthingError } from "../../crypto/error.ts";

const REDACTED = "[redacted]";
/** Structures nested more deeply are truncated. */
const MAX_DEPTH = 8;

/** Words that mark a field as secret, matched against the words of its camelCase name. */
const SECRET_WORDS = new Set([
	"authorization",
	"cookie",
	"credential",
	"credentials",
	"key",
	"keys",
	"mask",
	"masks",
	"passphrase",
	"password",
	"private",
	"secret",
	"secrets",
	"seed",
	"seeds",
	"share",
	"shares",
	"token",
	"tokens",
]);

/** True for names such as `passphrase`, `storeKey`, `identity_seed`; not for `publicKey`, `keystore`, `tokenCount`. */
export function isSecretName(name: string): boolean {
	const words = name
		.replace(/([a-z0-9])([A-Z])/g, "$1 $2")
		.toLowerCase()
		.split(/[^a-z0-9]+/);
	if (words.includes("public")) return false;
	return words.some((word) => SECRET_WORDS.has(word)) && !NOT_SECRET.has(words.at(-1) ?? "");
}

/** Final words that mark metadata about a secret, which is safe to log. */
const NOT_SECRET = new Set(["bytes", "count", "file", "hash", "id", "length", "path", "type"]);

/**
 * Returns a copy of `fields` that is safe to log. It redacts secret fields, serializes errors and cuts
 * cycles. Byte arrays may be keys, masks or models, so only their length is kept.
 */
export function redact(fields: Record<string, unknown>): Record<string, unknown> {
	return redactFields(fields, MAX_DEPTH);
}

function redactFields(fields: object, depth: number): Record<string, unknown> {
	return Object.fromEntries(
		Object.entries(fields).map(([name, value]) => [
			name,
			isSecret(name, value) ? REDACTED : redactValue(value, depth - 1),
		]),
	);
}

/** A flag such as `hasShare` only says whether there is a secret. Any other boolean could be a bit of one. */
function isSecret(name: string, value: unknown): boolean {
	const isFlag = typeof value === "boolean" && /^(has|is)[A-Z]/.test(name);
	return value !== undefined && !isFlag && isSecretName(name);
}

function redactValue(value: unknown, depth: number): unknown {
	if (value instanceof Error) return redactFields(describeError(value), depth);
	if (ArrayBuffer.isView(value)) return `[${value.byteLength} bytes]`;
	if (typeof value === "bigint") return value.toString();
	if (typeof value !== "object" || value === null) return value;
	if (depth <= 0) return "[deeper]";
	if (Array.isArray(value)) return value.map((item) => redactValue(item, depth - 1));
	if ("toJSON" in value && typeof value.toJSON === "function") return redactValue(value.toJSON(), depth - 1);
	return redactFields(value, depth);
}

/** Returns an error's message, stack and cause, with its code and facts (AlthingError) or its name. */
function describeError(error: Error): Record<string, unknown> {
	return {
		...(error instanceof AlthingError ? { code: error.code, facts: error.facts } : { type: error.name }),
		message: error.message,
		stack: error.stack,
		...(error.cause instanceof Error ? { cause: error.cause } : {}),
	};
}
