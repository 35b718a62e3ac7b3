/** Formats values for the facts of an inbox request. */

import { inWords } from "../../src/jobs/results/presentation.ts";
import type { InboxDetail } from "../api/operations/inbox.ts";

/** Returns the facts in the given order, omitting empty ones. */
export function factsOf(texts: Readonly<Record<string, string | undefined>>): InboxDetail["facts"] {
	return Object.entries(texts).flatMap(([name, text]) => (text ? [{ name, text }] : []));
}

/**
 * Lists names, abbreviating runs of four or more consecutive ones, such as pixels, to `p0 to p63`.
 * @param limit the number of names and runs after which the rest are only counted
 */
export function namesText(names: readonly string[], limit = Number.POSITIVE_INFINITY): string {
	const runs: string[][] = [];
	for (const name of names) {
		const run = runs.at(-1);
		if (run?.at(-1)?.replace(/\d{1,9}$/, (number) => String(Number(number) + 1)) === name) run.push(name);
		else runs.push([name]);
	}

	const entries = runs.flatMap((run) => (run.length < 4 ? run.map((name) => [name]) : [run]));
	const listed = entries
		.slice(0, limit)
		.map((run) => (run.length === 1 ? run[0] : `${run[0]} to ${run.at(-1)}`));
	const more = entries.slice(limit).flat().length;
	return `${listed.join(", ")}${more === 0 ? "" : ` and ${more} more`}`;
}

const MAX_LISTED = 12;

/** Formats job file keys on one line. Long lists are truncated and marked as such. */
export function settingsText(settings: object): string {
	return Object.entries(settings)
		.filter(([, value]) => value !== undefined && !(Array.isArray(value) && value.length === 0))
		.map(([key, value]) =>
			key === "kind" || key === "name"
				? inWords(String(value))
				: `${key.replace(/[A-Z]/g, " $&").toLowerCase()} ${valueText(value)}`,
		)
		.join(", ");
}

function valueText(value: unknown): string {
	if (!Array.isArray(value))
		return typeof value === "object" && value !== null ? `(${settingsText(value)})` : String(value);
	const more = value.length > MAX_LISTED ? ` and ${value.length - MAX_LISTED} more` : "";
	return `[${value.slice(0, MAX_LISTED).map(valueText).join(", ")}${more}]`;
}
