/**
 * Decides whether a detected header may be published without asking its owner.
 *
 * It is a conformal test (Vovk, Gammerman and Shafer, Algorithmic Learning in a Random World): the header is scored
 * as if it were one of the records, and must be stranger than each of them. In a file without a header, at most one
 * record is the strangest, whatever the columns hold.
 */
import type { SourceTexts } from "#src/data/columns.ts";
import { isMissingWord } from "#src/data/features/cellCodes.ts";
import { columnName, isNameWord, isNumbered, isQuantity, shapeOf } from "../files/header.ts";

/** The header is compared with this many leading records, or with fewer if they have more cells than the next limit. */
const COMPARED_RECORDS = 2000;
const COMPARED_CELLS = 200_000;
/** Outweighs the rounding of a sum of logarithms. */
const MIN_LEAD = 1e-6;
/** Totals, units and the headers of joined files fill at most this share of a column. */
const MAX_STRAY_SHARE = 0.1;
/** Such as V08 or E11.9, which records have among numbers. */
const CODE = /^\p{L}\d[\d.]*$/u;

/**
 * Whether the names of a source's columns are clearly no record of it.
 * @param given the names that the owner has typed
 */
export async function hasClearHeader(texts: SourceTexts, given: readonly string[]): Promise<boolean> {
	// The node names a column whose header cell is empty.
	const places = texts.columns.flatMap(({ name }, place) => (name === `column ${place + 1}` ? [] : place));
	if (places.length === 0) return true;
	const rows = 1 + Math.min(COMPARED_RECORDS, Math.ceil(COMPARED_CELLS / places.length));

	const columns = places.map((place) => [texts.columns[place]!.name]);
	for await (const chunk of texts.chunks(places)) {
		for (const [i, cells] of columns.entries())
			cells.push(...chunk[i]!.slice(0, rows - cells.length).map(columnName));
		if (columns[0]!.length === rows) break;
	}
	return isClearHeader(columns, given);
}

/** @param columns each begins with its name, followed by the same number of cells */
export function isClearHeader(
	columns: readonly (readonly string[])[],
	given: readonly string[] = [],
): boolean {
	const names = columns.map(([name]) => name!);
	if (isNumbered(names) || names.every((name) => given.includes(name))) return true;
	if (namesQuantities(columns, given)) return true;

	const rows = columns[0]!.length;
	const strangeness = new Float64Array(rows);
	let [nameSigns, hasValue] = [0, false];
	for (const [place, cells] of columns.entries()) {
		const [values, shapes] = [frequenciesIn(cells), frequenciesIn(cells.map(shapeOf))];
		for (const [row, cell] of cells.entries())
			strangeness[row]! += Math.log((isNameWord(cell) ? rows : 1) / (values[row]! * shapes[row]!));

		const isAboveCategories = values.every((count, row) => row === 0 || count > 1);
		const name = names[place]!;
		if (values[0]! > 1 || isMissingWord(name) || (isQuantity(name) && cells.slice(1).some(isQuantity)))
			hasValue = true;
		else if (!CODE.test(name) || given.includes(name))
			nameSigns +=
				Number(shapes[0] === 1 || isAboveCategories) + Number(isNameWord(name) || given.includes(name));
	}

	// A record with one odd cell, such as the code V08 among numbers, may well be the strangest.
	if (hasValue && nameSigns < 2) return false;
	return strangeness.every((score, row) => row === 0 || score + MIN_LEAD < strangeness[0]!);
}

/**
 * Whether two different words head columns that cannot hold them, and no quantity continues in the line. One column
 * holds quantities; the other does too, or holds categories below a name that the owner has typed. A typed name must be
 * no usual value of its column. An outlier or a total is then no reason for doubt.
 */
function namesQuantities(columns: readonly (readonly string[])[], given: readonly string[]): boolean {
	const isRare = (cells: readonly string[], test: (cell: string) => boolean) =>
		cells.filter(test).length < MAX_STRAY_SHARE * cells.length;
	const words = columns.flatMap(([name = "", ...cells]) => {
		const present = cells.filter((cell) => !isMissingWord(cell));
		return isRare(present, (cell) => !isQuantity(cell)) ? name : [];
	});
	const typed = columns.filter(
		([name = "", ...cells]) => given.includes(name) && (words.includes(name) || !cells.includes(name)),
	);
	if (typed.length === 0 || words.some(isQuantity)) return false;

	const isPlain = (name: string) => !isMissingWord(name) && !CODE.test(name) && !isQuantity(name);
	const labels = typed.flatMap(([name = "", ...cells]) =>
		frequenciesIn(cells).every((count) => count >= MAX_STRAY_SHARE * cells.length) ? name : [],
	);
	return words.some(isPlain) && new Set([...words, ...labels].filter(isPlain)).size >= 2;
}

/** Returns how often each text occurs, in the order of `texts`. */
function frequenciesIn(texts: readonly string[]): number[] {
	const groups = Map.groupBy(texts, (text) => text);
	return texts.map((text) => groups.get(text)!.length);
}
