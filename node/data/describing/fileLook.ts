/**
 * Infers the kind of each column of a file, for `althing data describe`. It never infers bounds or
 * categories: a schema is public, so those must come from public knowledge and not from the records.
 */
import type { SourceTexts } from "#src/data/columns.ts";
import type { DecimalMark } from "#src/data/features/numberTexts.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { codeNotice } from "#src/data/survey/likelyCodes.ts";
import { MAX_DESCRIBED_COLUMNS, MAX_NARROW_COLUMNS, tooManyToDescribe } from "../files/limits.ts";
import { rowNamesWarning } from "../sources/engine/rowNames.ts";
import type { ListedFile } from "../sources/folders/listing.ts";
import { type Examined, examinedFiles } from "../sources/folders/manifest.ts";
import { type StreamSettings, textFormatsOf, type UnreadFile } from "../sources/location.ts";
import { examiningOptions } from "../sources/openLocation.ts";
import type { FileAccess } from "../sources/remoteSettings.ts";
import { type Partition, partitionOf } from "../sources/tables/partitions.ts";
import { addCounts, type ColumnLook, durationLook, lookOf } from "./columnLook.ts";
import { statedCodeTest } from "./distinctValues.ts";
import { withServedCodes } from "./richLooks.ts";
import { type NamedFile, UNDESCRIBED_READING, undescribed, withTexts } from "./undescribed.ts";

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
/** A column whose values are copied is read to its end, unless it has more distinct cells. */
const MAX_COPIED_CELLS = 100_000;

/**
 * Infers each column's kind from the first records of a file, or of several files of a folder.
 * @param copied the columns to count in all records, because a sorted table shows only some values at its start
 * @param wanted the only columns to inspect in a wide table. Its others get the kind `names`
 * @throws AlthingError `data.past_limit` for too many columns, and as {@link undescribed}
 */
export async function lookInto(
	file: NamedFile,
	decimal?: DecimalMark,
	access: FileAccess = {},
	copied: readonly string[] = [],
	wanted?: readonly string[],
): Promise<FileLook> {
	const { found, cells: byName, isSkipped } = await countFirstCells(file, copied, wanted, access);
	const { location, columns, partial } = found;
	const lacking = new Set(partial);
	const looks = columns.flatMap(({ name, isRowNames, storedUnit }): ColumnLook | [] => {
		if (isRowNames) return [];
		if (isSkipped(name) || lacking.has(name))
			return { name, kind: "names", hasGaps: true, isMeasured: false };
		const counts = byName.get(name)!;
		const look = storedUnit
			? durationLook(name, counts.has(""))
			: lookOf(name, counts, file.stated?.formats?.[name]?.decimal ?? decimal);
		const isUnusable = counts.size > MAX_COPIED_CELLS;
		return isUnusable ? { name, kind: "names", hasGaps: true, isMeasured: false } : look;
	});
	const ofColumns = columns.flatMap(({ name, isRowNames, warning }) =>
		isRowNames ? rowNamesWarning(name) : (warning ?? []),
	);
	const lacked = partial.map((name) => `Column "${name}" is ignored, because some files lack it.`);
	const strays = looks.filter(({ hasStrays }) => hasStrays).map(strayWarning);
	const shortYears = looks.filter(({ hasShortYears }) => hasShortYears).map(centuryWarning);
	const codes = looks.flatMap(({ name, likelyCode }) =>
		likelyCode === undefined ? [] : codeNotice(name, likelyCode),
	);
	const hasHeader = textFormatsOf(location)[0]?.header !== "none";
	return {
		columns: withServedCodes(looks, found.records, file.given?.columns),
		cells: byName,
		hasHeader,
		warnings: [...found.warnings, ...lacked, ...ofColumns, ...strays, ...shortYears, ...codes],
	};
}

/** Returns the `cells` of {@link lookInto}, without the slow inference of each column's kind. */
export async function countFirstCells(
	file: NamedFile,
	copied: readonly string[],
	wanted: readonly string[] | undefined,
	access: FileAccess = {},
) {
	const settings = { ...UNDESCRIBED_READING, ...access };
	let partitions: Partition = [];
	function checkHeader({ length }: readonly unknown[]): void {
		if (length > MAX_DESCRIBED_COLUMNS) throw tooManyToDescribe(`Data file ${file.path}`, length);
	}
	const opened = wanted ? file : { ...file, checkHeader };
	const found = await undescribed(opened, settings, async (folder, files, take) => {
		partitions = files.flatMap(({ path }) => partitionOf(folder.path, path));
		take(await sampledFiles(folder, files, settings));
	});

	const { location, columns } = found;
	const parts =
		location.kind === "folder" ? location.files.map((one) => ({ ...location, files: [one] })) : [location];
	const only = wanted && columns.length > MAX_NARROW_COLUMNS ? new Set(wanted.map(caseless)) : undefined;
	const isSkipped = (name: string) => only?.has(caseless(name)) === false;
	const places = columns.flatMap(({ name }, place) => (isSkipped(name) ? [] : place));
	checkHeader(places);
	const rows = Math.ceil(Math.min(SAMPLE_ROWS, SAMPLE_CELLS / places.length / parts.length));
	const cells = columns.map(() => new Map<string, number>());
	for (const part of parts)
		await withTexts({ location: part, columns, stated: file.stated }, settings, (texts) =>
			countCells(texts, places, rows, cells),
		);

	const byName = new Map(
		columns.map(({ name }, place) => {
			const inPaths = partitions.flatMap((cell) => (cell.name === name ? [[cell.value, 1] as const] : []));
			return [name, new Map([...inPaths, ...cells[place]!])];
		}),
	);
	const whole = copied.length === 0 ? [] : await allCellsOf(file, copied, settings);
	for (const [name, counts] of whole) byName.set(name, counts);
	for (const [name, counts] of byName)
		byName.set(name, withoutCodes(counts, statedCodeTest(name, file.stated)));
	return { found, cells: byName, isSkipped };
}

/** Counts the cells that stand for a missing value as empty. */
function withoutCodes(
	cells: ReadonlyMap<string, number>,
	isCode: (text: string) => boolean,
): Map<string, number> {
	return addCounts(cells, (cell) => (isCode(normalText(cell)) ? "" : cell));
}

function centuryWarning({ name }: ColumnLook): string {
	return `Column "${name}" has two-digit years. The column's bounds determine the century, so the bounds must span less than 100 years.`;
}

function strayWarning({ name, kind, hasLimits }: ColumnLook): string {
	if (hasLimits)
		return `Column "${name}" contains numbers and censored values that are written with < or >. Assign a number to each censored value in a --mapping for \`althing data add\`, under \`values\`. To count them as missing, add \`unreadable: missing\` to the column.`;
	return `Column "${name}" contains ${kind}s, but also a few text values, such as notes or the labels of total rows. \`althing data add\` reports their line numbers. Remove the lines that are not records, and add \`unreadable: missing\` to the column for the remaining text values.`;
}

/** Counts each distinct text of some columns in all records, until one has too many. */
async function allCellsOf(file: NamedFile, names: readonly string[], settings: StreamSettings) {
	const found = await undescribed(file, settings);
	const places = found.columns.flatMap(({ name }, place) => (names.includes(name) ? place : []));
	const counts = places.map(() => new Map<string, number>());
	await withTexts({ ...found, stated: file.stated }, settings, async (texts) => {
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

/** Counts each distinct text in the first `rows` records of some columns. */
async function countCells(
	texts: SourceTexts,
	places: readonly number[],
	rows: number,
	counts: readonly Map<string, number>[],
): Promise<void> {
	if (places.length === 0) return;
	let left = rows;
	for await (const chunk of texts.chunks(places)) {
		for (const [i, place] of places.entries()) addTexts(counts[place]!, chunk[i]!.slice(0, left));
		left -= chunk[0]!.length;
		if (left <= 0) return;
	}
}
