/** Relates the codes in a mapped file to the public list of a category, class or yes-no column. */
import { categoryIndex, listLookup } from "../features/categories.ts";
import { type MappedCells, valueReader } from "../features/cellCodes.ts";
import { wordsOf, type YesNoColumn } from "../features/featureColumns.ts";
import { normalText } from "../features/text.ts";
import { WRITTEN } from "../features/writtenCells.ts";
import type { ColumnMapping } from "./keys.ts";

/** A text in the file, and its code in the shared schema (features/featureEncoder.ts). */
export type LocalCode = readonly [text: string, code: number];

/** Builds the lookup of a mapping's target in a yes-no column: one of the schema's words, or else yes or no. */
export function yesNoTarget(column: YesNoColumn): (text: string) => number | undefined {
	const listed = valueReader(column, {});
	const plain = listLookup([
		["no", 0],
		["false", 0],
		["yes", 1],
		["true", 1],
	]);
	return (text) => listed(text) ?? plain(text);
}

/** Returns the texts of a list that a mapping neither translates nor declares missing. */
export function unclaimed(
	texts: readonly string[],
	{ values = {}, missingValues = [] }: ColumnMapping,
): string[] {
	const claimed = new Set([...Object.keys(values), ...missingValues].map(categoryIndex(texts)));
	return texts.filter((_, index) => !claimed.has(index));
}

/** Lists the mapping's codes, followed by the public values that keep their meaning. */
export function listCodes(list: readonly string[], entry: ColumnMapping): LocalCode[] {
	const indexOf = categoryIndex(list);
	return [
		...translated(entry, indexOf),
		...unclaimed(list, entry).map((text): LocalCode => [normalText(text), indexOf(text)]),
	];
}

/**
 * Returns the file's words for yes and no. If the mapping reverses one of the schema's words, the others do not apply:
 * with `1: no`, neither `0` nor `true` can be assumed to keep its meaning.
 */
export function localWords(column: YesNoColumn, entry: ColumnMapping): { yes: string[]; no: string[] } {
	const codes = translated(entry, yesNoTarget(column));
	const shared = valueReader(column, {});
	const isReversed = codes.some(([text, code]) => shared(text) === 1 - code);
	const words = (code: number, listed: readonly string[]) => [
		...codes.flatMap(([text, meant]) => (meant === code ? [text] : [])),
		...(isReversed ? [] : unclaimed(listed, entry)),
	];
	const { yes, no } = wordsOf(column);
	return { yes: words(1, yes), no: words(0, no) };
}

/**
 * Says of each code that a mapping translates whether it is merged with another, or only converted.
 * @param targetOf identifies a value of the schema
 */
export function writtenCodes(
	{ values = {} }: ColumnMapping,
	targetOf: (value: string) => unknown,
): MappedCells {
	const byTarget = Map.groupBy(Object.entries(values), ([, value]) => targetOf(value));
	const codes = [...byTarget.values()].flatMap((same) =>
		same.map(([text, value]) => {
			const isKept = normalText(text) === value;
			return [
				normalText(text),
				same.length > 1 ? WRITTEN.merged : isKept ? WRITTEN.plain : WRITTEN.converted,
			] as const;
		}),
	);
	return { codes };
}

function translated(
	{ values = {} }: ColumnMapping,
	codeOf: (target: string) => number | undefined,
): LocalCode[] {
	return Object.entries(values).map(([text, target]) => [normalText(text), codeOf(target) ?? -1]);
}
