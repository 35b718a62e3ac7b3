/** Detects that an export now has the schema's codes, which an earlier delivery's mapping would shift or drop. */
import type { ColumnMapping } from "#src/data/mapping/keys.ts";
import type { Outcome, Pair } from "./findings.ts";
import { isFlagRecoding } from "./flags.ts";

/**
 * Suggests dropping an entry's recoding, such as that of 1 and 2 for 0 and 1, if the file has the code that only the schema
 * has, and lacks the one that only the earlier export had. Returns undefined otherwise.
 * @param pair read without the entry, so that it still has the codes that the entry declares missing
 */
export function withdrawRecoding(pair: Pair, entry: ColumnMapping): Outcome | undefined {
	const { column, fileColumn, cells } = pair;
	const listed = (column.kind === "category" ? column.values : ["0", "1"]).map(Number);
	if (listed.length < 2 || !listed.every(Number.isInteger)) return undefined;

	const { values = {}, missingValues = [], ...others } = entry;
	const isConverted = isFlagRecoding(entry);
	const stated = new Set(
		[...Object.keys(values), ...missingValues, ...(isConverted ? [1, 2] : [])].map(Number),
	);
	const texts = [...cells.keys()].filter((text) => text !== "" && Number.isFinite(Number(text)));
	const [held, known] = [new Set(texts.map(Number)), new Set(listed)];
	const earlier = [1, -1]
		.map((shift) => new Set(listed.map((code) => code + shift)))
		.find((codes) => codes.isSubsetOf(stated) && !codes.isDisjointFrom(known));
	if (earlier === undefined) return undefined;

	const hasNewCode = !held.isDisjointFrom(known.difference(stated));
	const hasOldCode = !held.isDisjointFrom(earlier.difference(known));
	if (!hasNewCode || hasOldCode || !held.isSubsetOf(known.union(stated))) return undefined;

	const keptValues = Object.entries(values).filter(([code]) => !earlier.has(Number(code)));
	const keptMissing = missingValues.filter((code) => !earlier.has(Number(code)));
	const { factor: _, offset: __, ...unconverted } = others;
	const translations = texts
		.filter((text) => known.has(Number(text)))
		.map((text) => ({ from: text, to: text }));
	const facts = { id: `recoding:${column.name}`, column: column.name, fileColumn };
	return {
		findings: [{ ...facts, code: "other_spelling", status: "suggested", translations }],
		entry: {
			...(isConverted ? unconverted : others),
			...(keptValues.length > 0 && { values: Object.fromEntries(keptValues) }),
			...(keptMissing.length > 0 && { missingValues: keptMissing }),
		},
	};
}
