/**
 * The digest of a report's results: its JSON without the prose. The node logs it with each report, so that a build
 * with other texts can tell whether it finds the same.
 */
import { createHash } from "node:crypto";
import type { Report } from "./report.ts";

/** The keys of an assessment that hold prose or its version. Any other key is a result, including a new one. */
const PROSE: ReadonlySet<string> = new Set([
	"appliesWhen",
	"catalogVersion",
	"finding",
	"label",
	"lawStatus",
	"notes",
	"remedy",
	"requirement",
	"result",
	"statement",
	"text",
	"title",
]);
const REGISTER_PROSE: ReadonlySet<string> = new Set(["caveat"]);

/**
 * Returns the SHA-256, in hex, of the states, outcomes, cited entries and registers. It does not depend on the format,
 * the release or the order of keys. The draft impact assessments are left out: they are prose about the other registers.
 */
export function resultsDigest({
	identifier,
	notice,
	recipe,
	assessment,
	registers,
	...head
}: Report): string {
	const { impact, ...records } = registers;
	return createHash("sha256")
		.update(sortedJson({ ...head, root: recipe.root, records }, REGISTER_PROSE))
		.update(sortedJson(assessment, PROSE))
		.digest("hex");
}

function sortedJson(whole: object, omitted: ReadonlySet<string>): string {
	return JSON.stringify(whole, (key, value: unknown) => {
		if (omitted.has(key)) return undefined;
		if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
		return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
	});
}
