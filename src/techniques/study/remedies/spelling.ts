/** Corrects a misspelled column, level, key or keyword. */
import type { z } from "zod";
import { nearest } from "#src/yaml/nearest.ts";
import { isMapping } from "#src/yaml/schemaForms.ts";
import type { JobKeys } from "../contract/finding.ts";
import { quotedName } from "../formula/syntax.ts";
import { studyJobSchema } from "../job/studyJob.ts";
import { changeKeys } from "./nextStep.ts";

/** A quoted text or a word, in a formula or in SQL. A word before a parenthesis is a function. */
const TOKEN = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`|[\p{L}\p{M}\p{N}._]+\(?/gu;
/** These hold keywords and the user's own names. */
const FIXED_KEYS = ["kind", "name", "family", "set", "description"];

/** Replaces a name wherever a value or a key has it, also within expressions. */
export function respell(value: unknown, written: string, meant: string): unknown {
	if (Array.isArray(value)) return value.map((one) => respell(one, written, meant));
	if (isMapping(value))
		return Object.fromEntries(
			Object.entries(value).map(([key, one]) =>
				FIXED_KEYS.includes(key) ? [key, one] : [key === written ? meant : key, respell(one, written, meant)],
			),
		);
	if (typeof value !== "string") return value;
	if (value === written) return meant;

	return value.replace(TOKEN, (token) => {
		if (token === written) return quotedName(meant);
		const quote = token[0]!;
		// The two languages escape differently, so a name that would need it stays as it is.
		const fits = "\"'`".includes(quote) && !meant.includes(quote) && !meant.includes("\\");
		return fits && token.slice(1, -1) === written ? `${quote}${meant}${quote}` : token;
	});
}

export function checkKeys(analysis: unknown): z.core.$ZodIssue | undefined {
	return studyJobSchema.shape.analyses.element.safeParse(analysis).error?.issues[0];
}

/**
 * Corrects the key or the keyword that the job's schema has rejected, or leaves out a key that is like no known one.
 * @param known the keys of the analysis's kind
 */
export function correctKey(
	analysis: JobKeys,
	issue: z.core.$ZodIssue,
	known: readonly string[],
): JobKeys | undefined {
	const [key, inner] = issue.path.map(String);
	if (issue.code === "unrecognized_keys" && key === undefined) {
		const written = issue.keys[0]!;
		const meant = nearest(
			written,
			known.filter((one) => !(one in analysis)),
		);
		return changeKeys(analysis, { [written]: undefined, ...(meant && { [meant]: analysis[written] }) });
	}
	if (issue.code !== "invalid_value" || key === undefined || inner !== undefined) return undefined;
	const meant = nearest(String(analysis[key]), issue.values.map(String));
	return meant === undefined ? undefined : { ...analysis, [key]: meant };
}
