/** How messages and approvers' summaries refer to an analysis. */
import { isMapping } from "#src/yaml/schemaForms.ts";
import type { AnalysisSpec } from "../contract/kind.ts";

/** Names its key in the job file, such as `analyses[1] (glm)`, or with the analysis's name in the parentheses. */
export function analysisLabel({ kind, name }: AnalysisSpec, index: number): string {
	return `analyses[${index}] (${name ?? kind})`;
}

/** Counts from 1, as the disclosure statement and the report do. Such as `analysis 2 (glm)`. */
export function analysisTitle(
	{ kind, name }: { readonly kind: string; readonly name?: string | undefined },
	index: number,
	details: readonly string[] = [],
): string {
	return `analysis ${index + 1} (${[name ?? kind, ...details].join(", ")})`;
}

/** Lists every key of an analysis on one line, so that approvers see all that they agree to. */
export function analysisText({ kind, name: _, ...keys }: AnalysisSpec): string {
	const stated = Object.entries(keys).toSorted(([a], [b]) => rankOf(a) - rankOf(b) || (a < b ? -1 : 1));
	return oneLine([kind, ...stated.map(([key, value]) => `${key}: ${valueText(value)}`)].join("; "));
}

/** The submitter must not be able to fake further lines, or reverse the text. */
export function oneLine(text: string): string {
	return text.replace(/\s+/g, " ").replace(/[\p{Cc}\p{Bidi_Control}]/gu, "\uFFFD");
}

const FIRST_KEYS = ["formula", "time", "event", "columns"];

function rankOf(key: string): number {
	return FIRST_KEYS.includes(key) ? FIRST_KEYS.indexOf(key) : FIRST_KEYS.length;
}

function valueText(value: unknown): string {
	if (Array.isArray(value))
		return value.map((one) => (isMapping(one) ? `{${valueText(one)}}` : one)).join(", ");
	if (typeof value !== "object" || value === null) return String(value);
	return Object.entries(value)
		.map(([key, one]) => `${key} = ${isMapping(one) ? `{${valueText(one)}}` : one}`)
		.sort()
		.join(", ");
}
