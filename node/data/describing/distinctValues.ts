/**
 * What every inference of a schema takes for a value, and the notices for what its schema then loses. A reader takes
 * `-`, `nil` or `Na` for missing unless the schema lists it (src/data/features/cellCodes.ts), so an inference must list it.
 */
import { categoryKey } from "#src/data/features/categories.ts";
import {
	ANY_NUMBER,
	type CellCode,
	codeOf,
	isDoubtfulWord,
	isMissingMark,
	isMissingWord,
	missingCodeTest,
} from "#src/data/features/cellCodes.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { DECIMAL_MARKS } from "#src/data/features/numberTexts.ts";
import { hasMinutes } from "#src/data/features/writtenCells.ts";

/** As pandas, Postgres, R, Excel and ISO 8601 write a duration. */
const DURATION_TEXT =
	/^[-+]?(?:\d+(?:\.\d+)? days?\b[-+\d:., ]*|\d+:\d\d:\d\d(?:\.\d+)?|PT?\d[\d.TYMWDHS]*[DHMS])$/;
/** Rounding leaves this of a small negative number. It is never a code of its own. */
const NEGATIVE_ZERO = /^-0(?:[.,]0+)?$/;
const LISTED_GROUPS = 3;

/**
 * Returns the texts that are values of a column of categories or classes. A dash is one beside `+`, but not beside
 * several numbers, or beside both yes and no.
 * @param texts distinct and normalized
 */
export function valuesAmong(texts: readonly string[]): string[] {
	const plain = texts.filter((text) => !isMissingWord(text));
	const hasSeveral = (read: CellCode) => {
		const codes = plain.map(read);
		return codes.every(Number.isFinite) && new Set(codes).size > 1;
	};
	const isPlaceholder =
		(areAnswers(plain) && hasSeveral(answerReader())) ||
		DECIMAL_MARKS.some((decimal) => hasSeveral(codeOf(ANY_NUMBER, { decimal })));
	return texts.filter((text) => !isMissingMark(text) && !(isPlaceholder && isDoubtfulWord(text)));
}

/** Builds the reader of the usual words for yes and no. */
export function answerReader(): CellCode {
	return codeOf({ name: "", kind: "yes-no" });
}

/** Whether texts are spellings of yes and no. `F` and `N` are not, although a yes-no column reads both as no. */
export function areAnswers(texts: readonly string[]): boolean {
	const answers = texts.map(answerReader());
	if (!answers.every(Number.isFinite) || (texts.length > 1 && new Set(answers).size < 2)) return false;

	// Files may spell the answers differently, whereas single characters from different pairs are codes.
	const keys = texts.map(categoryKey);
	return (
		keys.some(({ length }) => length > 1) ||
		["yn", "tf", "10"].some((pair) => keys.every((key) => pair.includes(key)))
	);
}

/** Builds the test for the normalized cells of a column that `--missing-values` declares missing. */
export function statedCodeTest(name: string, stated: StatedFormats = {}): (text: string) => boolean {
	const missingValues = [...(stated.missingValues ?? []), ...(stated.formats?.[name]?.missingValues ?? [])];
	// The code NA must not take the value Na with it.
	const values = missingValues.some(isMissingMark) && !missingValues.includes("Na") ? ["Na"] : [];
	const isCode = missingCodeTest({ name, kind: "category", values }, { missingValues });
	return (text) => isCode(text, undefined);
}

/** Returns the `missingValues` that a list of categories needs, because `NA` would otherwise match its `Na`. */
export function missingCodesBeside(values: readonly string[]): string[] {
	return values.includes("Na") && !values.includes("NA") ? ["NA"] : [];
}

/**
 * Says which texts of a column a reader takes for missing, and which it takes for one value. The notices quote cells,
 * so they are only for the owner of the records.
 * @param texts distinct and normalized
 * @param read the reader of the column under the inferred schema
 */
export function readingNotices(
	name: string,
	kind: string,
	texts: readonly string[],
	read: CellCode,
): string[] {
	const isList = kind === "category";
	const missing = texts.filter((text) => text !== "" && isMissingWord(text) && Number.isNaN(read(text)));
	const values = texts.filter((text) => Number.isFinite(read(text)) && !(isList && read(text) < 0));
	const merged = groupsOf(isList ? values : values.filter((text) => !NEGATIVE_ZERO.test(text)), read);
	const alike = isList
		? groupsOf(values, categoryKey).filter((group) => new Set(group.map(read)).size > 1)
		: [];
	const areDurations = isList && values.length > 1 && values.every((text) => DURATION_TEXT.test(text));

	const findings = [
		missing.length > 0 && `${listText(missing)} ${missing.length > 1 ? "count" : "counts"} as missing`,
		merged.length > 0 && kind === "date" && "cells of the same day count as one value",
		kind === "timestamp" && values.some(hasMinutes) && "times within the same hour count as one value",
		alike.length > 0 &&
			`${groupsText(alike)} are different categories, although they are spelled almost alike`,
		areDurations &&
			"its times or durations are stored as text, so each value is a separate category. To use them as a quantity, write them as numbers in one unit",
	];
	return [
		...findings.flatMap((finding) => (finding ? `In column "${name}", ${finding}.` : [])),
		...(kind === "date" || kind === "timestamp" ? [] : mergeNotices(name, merged)),
	];
}

/** Says which texts of a column count as one, or returns nothing for no groups. */
export function mergeNotices(name: string, groups: readonly (readonly string[])[]): string[] {
	return groups.length === 0 ? [] : [`In column "${name}", ${groupsText(groups)} count as one value.`];
}

/** Returns the groups of two or more texts that have the same key. */
export function groupsOf(texts: readonly string[], keyOf: (text: string) => unknown): string[][] {
	return [...Map.groupBy(texts, (text) => keyOf(text)).values()].filter(({ length }) => length > 1);
}

function groupsText(groups: readonly (readonly string[])[]): string {
	const more = groups.length - LISTED_GROUPS;
	const listed = groups.slice(0, LISTED_GROUPS).map(listText);
	if (groups.length === 1) return listed[0]!;
	return `${listed.map((one) => `(${one})`).join(", ")}${more > 0 ? ` and ${more} more such groups` : ""} each`;
}

function listText(texts: readonly string[]): string {
	return new Intl.ListFormat("en").format(texts.toSorted().map((text) => JSON.stringify(text)));
}
