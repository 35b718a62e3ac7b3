/**
 * Infers the kind of each column of a file, for `althing data describe`. It never infers bounds or
 * categories: a schema is public, so those must come from public knowledge and not from the records.
 */
import type { SourceTexts } from "../../../src/data/columns.ts";
import {
	ANY_DATE,
	ANY_NUMBER,
	type CellCode,
	codeOf,
	isMissingWord,
} from "../../../src/data/features/cellCodes.ts";
import { DATE_ORDERS, dateParts } from "../../../src/data/features/dateTexts.ts";
import type { FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { DECIMAL_MARKS, type DecimalMark } from "../../../src/data/features/numberTexts.ts";
import { normalText } from "../../../src/data/features/text.ts";
import type { CycleName } from "../../../src/data/features/timestamps.ts";
import { isIdentifierName, namesCodes } from "../../../src/data/identifierNames.ts";
import { rowNamesWarning } from "../sources/engine/rowNames.ts";
import type { ListedFile } from "../sources/folders/listing.ts";
import { type Examined, examinedFiles } from "../sources/folders/manifest.ts";
import { type StreamSettings, textFormatsOf, type UnreadFile } from "../sources/location.ts";
import { examiningOptions } from "../sources/openLocation.ts";
import type { FileAccess } from "../sources/remoteSettings.ts";
import { type Partition, partitionOf } from "../sources/tables/partitions.ts";
import {
	answerReader,
	areAnswers,
	groupsOf,
	missingCodesBeside,
	readingNotices,
	valuesAmong,
} from "./distinctValues.ts";
import { WORDS } from "./publicWords.ts";
import { isRepeatedId } from "./repeatedIds.ts";
import { type CodeLook, cyclesIn, numberCodesIn, textCodesIn, withServedCodes } from "./richLooks.ts";
import { type NamedFile, UNDESCRIBED_READING, undescribed, withTexts } from "./undescribed.ts";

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
	/** Set for a column that the source stores as durations. */
	readonly isDuration?: true;
	/** Present for dates that a model should see as timestamps. */
	readonly cycles?: readonly CycleName[] | undefined;
	/** Present for numbers or categories that should get `codes`. */
	readonly codes?: CodeLook | undefined;
}

export interface FileLook {
	/** The columns, excluding row names. */
	readonly columns: readonly ColumnLook[];
	/** By column, the count of each distinct cell among the inspected records. Only an operator's flag may publish any. */
	readonly cells: ReadonlyMap<string, ReadonlyMap<string, number>>;
	readonly hasHeader: boolean;
	readonly warnings: readonly string[];
}

/** The number of leading records that are inspected. */
const SAMPLE_ROWS = 20_000;
/** The number of files of a folder that are inspected, and of their cells that are held in memory. */
const SAMPLE_FILES = 8;
const SAMPLE_CELLS = 2_000_000;
/** A numeric column with more distinct values is not treated as classes. */
const MAX_CLASSES = 20;
/** The minimum number of records needed to distinguish names from categories. */
const FEWEST_NAMED = 20;
/** Totals and footnotes put at most this share of texts into a column of numbers or dates. */
const STRAY_SHARE = 0.01;
/** A column whose values are copied is read to its end, unless it has more distinct cells. */
const MAX_COPIED_CELLS = 100_000;

/**
 * Infers each column's kind from the first records of a file, or of several files of a folder.
 * @param copied the columns to count in all records, because a sorted table shows only some values at its start
 * @throws AlthingError as {@link undescribed}
 */
export async function lookInto(
	file: NamedFile,
	decimal?: DecimalMark,
	access: FileAccess = {},
	copied: readonly string[] = [],
): Promise<FileLook> {
	const settings = { ...UNDESCRIBED_READING, ...access };
	let partitions: Partition = [];
	const found = await undescribed(file, settings, async (folder, files, take) => {
		partitions = files.flatMap(({ path }) => partitionOf(folder.path, path));
		take(await sampledFiles(folder, files, settings));
	});

	const { location, columns, partial } = found;
	const parts =
		location.kind === "folder" ? location.files.map((one) => ({ ...location, files: [one] })) : [location];
	const rows = Math.ceil(Math.min(SAMPLE_ROWS, SAMPLE_CELLS / columns.length / parts.length));
	const cells = columns.map(() => new Map<string, number>());
	for (const part of parts)
		await withTexts({ location: part, columns }, settings, (texts) => countCells(texts, rows, cells));

	const byName = new Map(
		columns.map(({ name }, place) => {
			const inPaths = partitions.flatMap((cell) => (cell.name === name ? [[cell.value, 1] as const] : []));
			return [name, new Map([...inPaths, ...cells[place]!])];
		}),
	);
	const whole = copied.length === 0 ? [] : await allCellsOf(file, copied, settings);
	for (const [name, counts] of whole) byName.set(name, counts);
	const looks = columns.flatMap(({ name, isRowNames, storedUnit }): ColumnLook | [] => {
		if (isRowNames) return [];
		const counts = byName.get(name)!;
		const look = storedUnit ? durationLook(name, counts.has("")) : lookOf(name, counts, decimal);
		const isUnusable = partial.includes(name) || counts.size > MAX_COPIED_CELLS;
		return isUnusable ? { name, kind: "names", hasGaps: true, isMeasured: false } : look;
	});
	const ofColumns = columns.flatMap(({ name, isRowNames, warning }) =>
		isRowNames ? rowNamesWarning(name) : (warning ?? []),
	);
	const lacked = partial.map((name) => `Column "${name}" is ignored, because some files lack it.`);
	const strays = looks.filter(({ hasStrays }) => hasStrays).map(strayWarning);
	const hasHeader = textFormatsOf(location)[0]?.header !== "none";
	return {
		columns: withServedCodes(looks, found.records, file.given?.columns),
		cells: byName,
		hasHeader,
		warnings: [...found.warnings, ...lacked, ...ofColumns, ...strays],
	};
}

/** Durations are a quantity, however few different ones there are. */
export function durationLook(name: string, hasGaps: boolean): ColumnLook {
	return { name, kind: "number", hasGaps, isMeasured: true, isDuration: true };
}

function strayWarning({ name, kind }: ColumnLook): string {
	return `Column "${name}" holds ${kind}s, but also a few texts, such as notes or the titles of totals. \`althing data add\` names their lines. Remove those that are no records, and add \`unreadable: missing\` to the column for the others.`;
}

/** Counts each distinct text of some columns in all records, until one has too many. */
async function allCellsOf(file: NamedFile, names: readonly string[], settings: StreamSettings) {
	const found = await undescribed(file, settings);
	const places = found.columns.flatMap(({ name }, place) => (names.includes(name) ? place : []));
	const counts = places.map(() => new Map<string, number>());
	await withTexts(found, settings, async (texts) => {
		if (places.length === 0) return;
		for await (const chunk of texts.chunks(places)) {
			for (const [i, own] of counts.entries()) addTexts(own, chunk[i]!);
			if (counts.some(({ size }) => size > MAX_COPIED_CELLS)) return;
		}
	});
	return places.map((place, i) => [found.columns[place]!.name, counts[i]!] as const);
}

function addTexts(counts: Map<string, number>, texts: readonly string[]): void {
	for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
}

/** Takes files with records from all over the folder, because partitions differ and persons recur across them. */
async function sampledFiles(
	folder: UnreadFile,
	files: readonly ListedFile[],
	settings: StreamSettings,
): Promise<Examined[]> {
	const sampled = new Map<number, Examined>();
	for (const [first, file] of files.entries()) {
		const group = Math.floor((first * SAMPLE_FILES) / files.length);
		if (sampled.has(group)) continue;
		const [found] = await examinedFiles(
			folder,
			{ files: [file], first },
			undefined,
			examiningOptions(settings, undefined),
		);
		if (found?.file.records) sampled.set(group, found);
	}
	return [...sampled.values()];
}

/** Counts each distinct text in the first `rows` records of each column. */
async function countCells(
	texts: SourceTexts,
	rows: number,
	counts: readonly Map<string, number>[],
): Promise<void> {
	let left = rows;
	for await (const chunk of texts.chunks([...counts.keys()])) {
		for (const [place, own] of counts.entries()) addTexts(own, chunk[place]!.slice(0, left));
		left -= chunk[0]!.length;
		if (left <= 0) return;
	}
}

/**
 * Infers a column's kind. It is numeric or a date if one format parses nearly all cells. Registration later decides
 * which format.
 * @param cells the count of each distinct cell
 */
export function lookOf(name: string, cells: ReadonlyMap<string, number>, decimal?: DecimalMark): ColumnLook {
	const present = [...cells].filter(([text]) => !isMissingWord(normalText(text)));
	const texts = present.map(([text]) => text);
	const records = present.reduce((sum, [, count]) => sum + count, 0);
	const look = { name, hasGaps: present.length < cells.size, isMeasured: false };
	if (texts.length === 0) return { ...look, kind: "category" };
	if (isRepeatedId(name, cells)) return { ...look, kind: "names", isRepeatedId: true };
	// All cells are distinct, and the name suggests an identifier.
	const isKey =
		texts.length === records &&
		records >= FEWEST_NAMED &&
		(isIdentifierName(name) || /(?:^|[^a-z])(?:id|key|nr|no|number)$/i.test(name));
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
		present.reduce((sum, [text, count]) => sum + (Number.isFinite(read(text)) ? 0 : count), 0),
	);
	const strays = Math.min(...strayRows);
	// Among few distinct numbers, a text such as "5+" is a category.
	if (strays === 0 || (strays <= STRAY_SHARE * records && texts.length > MAX_CLASSES)) {
		const reader = readers[strayRows.indexOf(strays)]!;
		const { kind, read } = reader;
		const isMeasured =
			kind === "number" &&
			(texts.length > MAX_CLASSES || texts.some((text) => !Number.isInteger(read(text))));
		const found = { ...look, kind, isMeasured, ...(strays > 0 && ({ hasStrays: true } as const)) };
		const readable = normal.filter(([text]) => Number.isFinite(read(text)));
		if (reader.kind === "date") {
			const cycles = cyclesIn(name, readable, reader.order);
			return cycles.length === 0 ? found : { ...found, cycles };
		}
		if (!areCodes(name, plain, read)) return withCodes(found, numberCodesIn(name, readable, read));
	}
	const isNames = records >= FEWEST_NAMED && texts.length > records / 2;
	return isNames
		? { ...look, kind: "names" }
		: withCodes({ ...look, kind: "category" }, textCodesIn(name, normal));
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

export function distinctTexts(cells: Iterable<string>): string[] {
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
			: DATE_ORDERS.map((dateFormat) => codeOf(ANY_DATE, { dateFormat }));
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
	const counts = new Map<string, number>();
	for (const [text, count] of cells)
		counts.set(normalText(text), count + (counts.get(normalText(text)) ?? 0));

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
