/** Gives the findings in a result the sentences that clients read. */
import type { Cause, FindingTable, Remark, Warning } from "../contract/finding.ts";
import { describeFinding } from "./shared.ts";

/**
 * Returns a copy in which each entry of `warnings` has a `message`, each `refused` and `excluded` has a `reason`, and each
 * `withheld`, `caution` and `reason` is a sentence. A sentence that is there already stays as it is.
 * @param own the findings of the analysis's kind
 */
export function writeSentences<Value>(value: Value, own?: FindingTable): Value {
	if (Array.isArray(value)) return value.map((one) => writeSentences(one, own)) as Value;
	if (!isPlainObject(value)) return value;
	return Object.fromEntries(
		Object.entries(value).map(([key, field]) => [key, writeField(key, field, own)]),
	) as Value;
}

function writeField(key: string, field: unknown, own: FindingTable | undefined): unknown {
	if (key === "warnings" && Array.isArray(field))
		return field.map((one: Warning) => ({ ...one, message: describeFinding(one, own) }));
	if (!isPlainObject(field)) return writeSentences(field, own);

	if (key === "refused" || key === "excluded")
		return { ...field, reason: describeFinding(field as Cause, own) };
	if (key === "withheld" || key === "caution" || key === "reason")
		return describeFinding(field as Remark, own);
	return writeSentences(field, own);
}

function isPlainObject(value: unknown): value is object {
	return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}
