/** Applies richColumns.ts to a column's exact cells, for the inferences that add no noise. */
import type { CellCode } from "#src/data/features/cellCodes.ts";
import type { DateOrder } from "#src/data/features/dateTexts.ts";
import type { CycleName } from "#src/data/features/timestamps.ts";
import { isSerial, mayHoldCodes } from "./repeatedIds.ts";
import {
	codeColumnsAmong,
	codePlacesFor,
	cyclesFor,
	dateFormOf,
	mayBeNumericCodes,
	REPEATED_SHARE,
	repeatFloorOf,
} from "./richColumns.ts";

/** Each category is a model input, and noise drowns the rare ones. A column with more needs codes. */
export const MAX_CATEGORIES = 50;
/** No job is known yet, so the rules assume the usual epsilon. */
const EPSILON = 2;

/** The distinct cells that have a value, each with its number of records. */
type Cells = readonly (readonly [text: string, records: number])[];

export interface CodeLook {
	/** The number of records whose codes a model could learn. */
	readonly records: number;
	/** The number of different values. */
	readonly values: number;
}

/** Returns the cycles of a column of dates. A time of day is kept in a file of any size, since other files may join it. */
export function cyclesIn(name: string, cells: Cells, order: DateOrder | undefined): CycleName[] {
	const forms = { day: 0, moment: 0, annotated: 0 };
	for (const [text, records] of cells) forms[dateFormOf(text, order)] += records;

	const column = { name, days: forms.day, moments: forms.moment, annotated: forms.annotated };
	const cycles = cyclesFor(column);
	return cycles.includes("hour") ? cycles : cyclesFor(column, EPSILON * recordsOf(cells));
}

/** Returns the codes of a column of categories, if many records repeat a value that a list would leave out. */
export function textCodesIn(name: string, cells: Cells): CodeLook | undefined {
	const hasSerials = 2 * recordsOf(cells.filter(([text]) => isSerial(text))) > recordsOf(cells);
	const unlisted = cells.toSorted(([, one], [, other]) => other - one).slice(MAX_CATEGORIES);
	return mayHoldCodes(name, hasSerials) ? codesIf(cells, unlisted, REPEATED_SHARE.texts) : undefined;
}

/** Returns the codes of a column of numbers, if they are whole, repeat, and are no plain quantity. */
export function numberCodesIn(name: string, cells: Cells, read: CellCode): CodeLook | undefined {
	const whole = cells.filter(([text]) => Number.isInteger(read(text)));
	const others = whole.filter(([text]) => read(text) !== 0 && read(text) !== 1);
	const [all, ofWhole, ofOthers] = [recordsOf(cells), recordsOf(whole), recordsOf(others)];
	const magnitude = others.reduce((largest, [text]) => Math.max(largest, Math.abs(read(text))), 0);

	const mayBeCodes =
		ofOthers > 10 * (all - ofWhole) &&
		mayHoldCodes(name, false) &&
		mayBeNumericCodes({ name, flagShare: (ofWhole - ofOthers) / all, magnitude });
	return mayBeCodes ? codesIf(cells, others, REPEATED_SHARE.numbers) : undefined;
}

function codesIf(cells: Cells, counted: Cells, leastShare: number): CodeLook | undefined {
	const floor = repeatFloorOf(recordsOf(cells), EPSILON);
	const records = counted.reduce((sum, [, count]) => sum + Math.max(0, count - floor), 0);
	return records > leastShare * recordsOf(cells) ? { records, values: cells.length } : undefined;
}

/**
 * Leaves codes on as many columns as a training on this many records can serve.
 * @param others the columns that are no features
 */
export function withServedCodes<Look extends { name: string; kind: string; codes?: CodeLook | undefined }>(
	looks: readonly Look[],
	records: number,
	others: readonly (string | undefined)[] = [],
): Look[] {
	const candidates = looks.flatMap(({ name, kind, codes }) =>
		codes && !others.includes(name) ? { name, isText: kind === "category", records: codes.records } : [],
	);
	const kept = codeColumnsAmong(candidates, codePlacesFor(records, EPSILON));
	return looks.map((look) => (look.codes && !kept.has(look.name) ? { ...look, codes: undefined } : look));
}

export function recordsOf(cells: Cells): number {
	return cells.reduce((sum, [, records]) => sum + records, 0);
}
