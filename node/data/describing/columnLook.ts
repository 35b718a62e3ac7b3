/**
 * Infers a column's kind and traits from its exact cells. What `althing train` publishes must be noised (../measuring),
 * so it uses these only to warn.
 */
import { ANY_NUMBER, type CellCode, codeOf, isMissingWord } from "#src/data/features/cellCodes.ts";
import { DATE_ORDERS, dateParts } from "#src/data/features/dateTexts.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { DECIMAL_MARKS, type DecimalMark, isBeyondLimit } from "#src/data/features/numberTexts.ts";
import { normalText } from "#src/data/features/text.ts";
import type { CycleName } from "#src/data/features/timestamps.ts";
import { WORDS } from "#src/data/features/yesNoWords.ts";
import { isIdentifierName, namesCodes } from "#src/data/identifierNames.ts";
import { CodeSearch } from "#src/data/survey/likelyCodes.ts";
import { type CellForms, inferKind, STRAY_SHARES } from "./columnKind.ts";
import {
	answerReader,
	areAnswers,
	groupsOf,
	missingCodesBeside,
	readingNotices,
	valuesAmong,
} from "./distinctValues.ts";
import { isRepeatedId } from "./repeatedIds.ts";
import { type CodeLook, cyclesIn, numberCodesIn, recordsOf, textCodesIn } from "./richLooks.ts";

export interface ColumnLook {
	readonly name: string;
	/** `names` means that almost all cells are distinct, as with names, keys and free text. */
	readonly kind: FeatureColumn["kind"] | "names";
	/** Whether some cells are empty. */
	readonly hasGaps: boolean;
	/** The words of a yes-no column, if they are not English. */
	readonly words?: { readonly yes: string; readonly no: string };
	/** Whether the numbers look continuous, so that a label would be regressed and not classified. */
	readonly isMeasured: boolean;
	/** Set if the column seems to identify persons who have several rows. Its kind is then `names`. */
	readonly isRepeatedId?: true;
	/** Set for numbers or dates among which a few cells are other texts. */
	readonly hasStrays?: true;
	/** Set if some of those texts are results beyond a limit, such as `> 89`. */
	readonly hasLimits?: true;
	/** A number such as -99 that lies far from all others, and so may stand for a missing value. */
	readonly likelyCode?: string | undefined;
	/** Set for dates of which some lack their century. */
	readonly hasShortYears?: true;
	/** Set for a column that the source stores as durations. */
	readonly isDuration?: true;
	/** Present for dates that a model should see as timestamps. */
	readonly cycles?: readonly CycleName[] | undefined;
	/** Present for numbers or categories that should get `codes`. */
	readonly codes?: CodeLook | undefined;
}

type Counts = readonly (readonly [text: string, count: number])[];

/** A numeric column with more distinct values is not treated as classes. */
const MAX_CLASSES = 20;
/** The minimum number of records needed to distinguish names from categories. */
const FEWEST_NAMED = 20;
/** Its bounds span 100 years, so that a two-digit year is a value too. */
const DATE_OF_ANY_CENTURY: FeatureColumn = { name: "", kind: "date", bounds: ["2000-01-01", "2099-12-31"] };
export const LIMIT_ADVICE =
	'To keep censored values, such as "> 89", replace them with numbers, or pass --schema with a --mapping that lists them under `values`.';

/** Durations are a quantity, however few different ones there are. */
export function durationLook(name: string, hasGaps: boolean): ColumnLook {
	return { name, kind: "number", hasGaps, isMeasured: true, isDuration: true };
}

/**
 * Infers a column's kind. It is numeric or a date if one format parses nearly all cells. Registration later decides
 * which format.
 * @param cells the count of each distinct cell
 */
export function lookOf(name: string, cells: ReadonlyMap<string, number>, decimal?: DecimalMark): ColumnLook {
	const present = [...cells].filter(([text]) => !isMissingWord(normalText(text)));
	const texts = present.map(([text]) => text);
	const records = recordsOf(present);
	const look = { name, hasGaps: present.length < cells.size, isMeasured: false };
	if (texts.length === 0) return { ...look, kind: "category" };
	if (isRepeatedId(name, cells)) return { ...look, kind: "names", isRepeatedId: true };
	// All cells are distinct, and the name suggests an identifier.
	const isKey =
		texts.length === records &&
		records >= FEWEST_NAMED &&
		(isIdentifierName(name) || /(?:^|[^a-z])(?:id|key|nr|no|number)$|^(?:id|nr)[^a-z]/i.test(name));
	if (isKey) return { ...look, kind: "names" };
	const plain = distinctTexts(texts);
	// A word such as `none` is a third answer, or the second value beside one number.
	const hasValueWord = valuesAmong(distinctTexts(cells.keys())).some(isMissingWord);
	// A column of only zeros or only ones may as well be a count.
	const isConstant = plain.length === 1 && /\d/.test(plain[0]!);
	if (hasValueWord && plain.length === 1) return { ...look, kind: "category" };
	if (!hasValueWord && !isConstant && areAnswers(plain)) return { ...look, kind: "yes-no" };
	const words = hasValueWord ? undefined : wordsIn(texts);
	if (words !== undefined) return { ...look, kind: "yes-no", words };

	const normal = present.map(([text, count]) => [normalText(text), count] as const);
	const marks = decimal === undefined ? DECIMAL_MARKS : [decimal];
	const readers = [
		...marks.map((mark) => ({ kind: "number", read: codeOf(ANY_NUMBER, { decimal: mark }) }) as const),
		...DATE_ORDERS.map(
			(order) =>
				({
					kind: "date",
					order,
					read: (text: string) => (dateParts(normalText(text), order) ? 0 : Number.NaN),
				}) as const,
		),
	];
	const strayRows = readers.map(({ read }) =>
		recordsOf(present.filter(([text]) => !Number.isFinite(read(text)))),
	);
	const reader = readers[strayRows.indexOf(Math.min(...strayRows))]!;
	const { kind, read } = reader;
	const { readable = [], strays = [] } = Object.groupBy(normal, ([text]) =>
		Number.isFinite(read(text)) ? "readable" : "strays",
	);
	const isMeasured =
		kind === "number" &&
		(readable.length > MAX_CLASSES || readable.some(([text]) => !Number.isInteger(read(text))));
	const { limits = [], others = [] } = Object.groupBy(strays, ([text]) =>
		isBeyondLimit(text) ? "limits" : "others",
	);
	const forms = {
		numbers: kind === "number" ? recordsOf(readable) : 0,
		dates: kind === "date" ? recordsOf(readable) : 0,
		limits: recordsOf(limits),
		texts: recordsOf(others),
		isMeasured,
	};
	if (inferKind(forms, allowedStrayShare(name, forms, others)) !== "text") {
		const hasLimits = kind === "number" && limits.length > 0;
		const found: ColumnLook = {
			...{ ...look, kind, isMeasured },
			...(strays.length > 0 && { hasStrays: true }),
			...(hasLimits && { hasLimits }),
		};
		if (reader.kind === "date") {
			const cycles = cyclesIn(name, readable, reader.order);
			const hasShortYears = readable.some(([text]) => !dateParts(text, reader.order)!.hasCentury);
			return { ...found, ...(cycles.length > 0 && { cycles }), ...(hasShortYears && { hasShortYears }) };
		}
		if (!areCodes(name, plain, read)) {
			const likelyCode = likelyCodeIn(readable, read);
			return withCodes({ ...found, ...(likelyCode && { likelyCode }) }, numberCodesIn(name, readable, read));
		}
	}
	const isNames = records >= FEWEST_NAMED && texts.length > records / 2;
	return isNames
		? { ...look, kind: "names" }
		: withCodes({ ...look, kind: "category" }, textCodesIn(name, normal));
}

function likelyCodeIn(cells: Counts, read: CellCode): string | undefined {
	const search = new CodeSearch();
	for (const [text, count] of cells) search.add(read(text), count);
	return search.codes;
}

function allowedStrayShare(name: string, { dates, isMeasured }: CellForms, strays: Counts): number {
	if (dates > 0) return STRAY_SHARES.ofQuantities;
	if (!isMeasured) return STRAY_SHARES.ofFewIntegers;
	const mayBeCodes = namesCodes(name) || strays.some(([text]) => /\p{L}\d/u.test(text));
	return mayBeCodes ? STRAY_SHARES.ofCodes : STRAY_SHARES.ofQuantities;
}

/** Adds up the counts of the cells that `respell` makes equal. */
export function addCounts(
	cells: Iterable<Counts[number]>,
	respell: (cell: string) => string = (cell) => cell,
): Map<string, number> {
	const counts = new Map<string, number>();
	for (const [cell, count] of cells) {
		const text = respell(cell);
		counts.set(text, count + (counts.get(text) ?? 0));
	}
	return counts;
}

/**
 * Infers the kind of a column that several files have. Each may have its own decimal mark and date format.
 * @param files the count of each distinct cell in each file
 */
export function lookAcross(name: string, files: readonly ReadonlyMap<string, number>[]): ColumnLook {
	const all = addCounts(files.flatMap((cells) => [...cells]));
	const look = lookOf(name, all);
	const filled = files.filter((cells) => ![...cells.keys()].every(isMissingWord));
	const isSettled = look.kind !== "category" && look.kind !== "names" && !look.hasStrays;
	if (filled.length < 2 || isSettled || look.isRepeatedId) return look;

	const own = filled.map((cells) => lookOf(name, cells));
	const kind = (["number", "date"] as const).find((one) => own.every(({ kind }) => kind === one));
	if (kind === undefined || [...all.keys()].some((text) => /^\d{16,}$/.test(text))) return look;
	const timed = own.find(({ cycles }) => cycles?.includes("hour")) ?? own.find(({ cycles }) => cycles);
	return Object.assign({}, ...own, {
		hasGaps: look.hasGaps,
		isMeasured: own.some(({ isMeasured }) => isMeasured),
		cycles: timed?.cycles,
	});
}

function withCodes(look: ColumnLook, codes: CodeLook | undefined): ColumnLook {
	return codes === undefined ? look : { ...look, codes };
}

/**
 * Whether numbers are codes, which a column of numbers would merge: `250.1` and `250.10`, `01` and `1`, or integers with
 * more digits than a float64 keeps. Among many measurements, such spellings are one value, and `4.0` always is `4`.
 */
export function areCodes(name: string, texts: readonly string[], read: CellCode): boolean {
	const isLong = (text: string) => /^\d+$/.test(text) && !Number.isSafeInteger(Number(text));
	const numbers = texts.filter((text) => Number.isFinite(read(text)));
	const spellings = new Set(numbers.map((text) => text.replace(/[.,]0+$/, "")));
	const merged = groupsOf([...spellings], read).flat();
	if (merged.some(isLong)) return true;
	return (texts.length <= MAX_CLASSES || namesCodes(name)) && (merged.length > 0 || texts.some(isLong));
}

function distinctTexts(cells: Iterable<string>): string[] {
	return [...new Set(Array.from(cells, normalText))];
}

/**
 * Builds the reader of a column's cells, before its bounds and its format are known.
 * @param values the categories, if it has them
 */
export function readerOf(
	{ name, kind, words }: Pick<ColumnLook, "name" | "kind" | "words">,
	texts: readonly string[],
	values: readonly string[] = valuesAmong(texts),
): CellCode {
	if (kind === "yes-no")
		return words ? codeOf({ name, kind, yes: [words.yes], no: [words.no] }) : answerReader();
	if (kind !== "number" && kind !== "date" && kind !== "timestamp")
		return codeOf({ name, kind: "category", values: [...values], missingValues: missingCodesBeside(values) });

	const readers =
		kind === "number"
			? DECIMAL_MARKS.map((decimal) => codeOf(ANY_NUMBER, { decimal }))
			: DATE_ORDERS.map((dateFormat) => codeOf(DATE_OF_ANY_CENTURY, { dateFormat }));
	const readable = readers.map((read) => texts.filter((text) => Number.isFinite(read(text))).length);
	return readers[readable.indexOf(Math.max(...readable))]!;
}

/** Says what a column of this kind takes for missing or for one value. See {@link readingNotices}. */
export function lookNotices(
	look: Pick<ColumnLook, "name" | "kind" | "words" | "cycles">,
	cells: Iterable<string>,
	values?: readonly string[],
): string[] {
	if (look.kind === "names") return [];
	const texts = distinctTexts(cells);
	const kind = look.kind === "date" && look.cycles?.includes("hour") ? "timestamp" : look.kind;
	return readingNotices(look.name, kind, texts, readerOf(look, texts, values));
}

/** Returns the values in at least `minRows` cells, in an order that does not tell their counts. */
export function valuesIn(cells: ReadonlyMap<string, number>, minRows: number): string[] {
	const counts = addCounts(cells, normalText);
	const { compare } = new Intl.Collator("en", { numeric: true });
	// The collator takes `01` and `1` for equal, which would leave them in the order of the records.
	return valuesAmong([...counts.keys()].sort())
		.filter((value) => counts.get(value)! >= minRows)
		.sort(compare);
}

/** Returns the column's yes and no words as spelled in the file, if they form a known pair. */
function wordsIn(texts: readonly string[]): ColumnLook["words"] {
	const found = texts.map(normalText);
	const lower = found.map((text) => text.toLowerCase());
	const pair = WORDS.find((words) => lower.length === 2 && words.every((word) => lower.includes(word)));
	if (pair === undefined) return undefined;
	const [yes, no] = pair.map((word) => found[lower.indexOf(word)]!) as [string, string];
	return { yes, no };
}
