/** Exact histogram of one column. It stays in the operator's process until noise has been added. */

import { BUCKETS, bucketOfNumber, bucketOfText } from "#src/data/features/buckets.ts";
import { categoryIndex, categoryKey } from "#src/data/features/categories.ts";
import {
	ANY_DATE,
	ANY_NUMBER,
	type CellCode,
	codeOf,
	isDoubtfulWord,
	isMissingMark,
	isMissingWord,
	isNone,
	missingCodeTest,
} from "#src/data/features/cellCodes.ts";
import type { ColumnFormat } from "#src/data/features/columnFormat.ts";
import { normalText } from "#src/data/features/text.ts";
import type { SparseHistogram } from "#src/privacy/mechanisms/partitionSelection.ts";
import { countWhile } from "#src/statistics/countWhile.ts";
import { DATE_EDGES, NUMBER_EDGES } from "#src/techniques/queries/measuredBounds.ts";
import { PUBLIC_WORDS } from "../describing/publicWords.ts";
import { isSerial } from "../describing/repeatedIds.ts";
import { dateFormOf } from "../describing/richColumns.ts";
import { FORMS, type Form } from "./forms.ts";
import { FrequentValues } from "./frequentValues.ts";

/** The range cells for numbers come first, followed by those for dates. */
export const FIRST_DATE_CELL = NUMBER_EDGES.length - 1;
export const RANGE_CELLS = FIRST_DATE_CELL + DATE_EDGES.length - 1;

/** Smaller positive numbers count toward the cell above this edge, so that zero has a cell of its own. */
const TINY = NUMBER_EDGES.find((edge) => edge > 0)!;
/** Longer values are not treated as categories, because queries could not name them. */
const MAX_VALUE_LENGTH = 200;
const MAX_REMEMBERED = 4096;
/** The bits per record in the set of integers, chosen so that unrelated numbers are rarely adjacent. */
const BITS_PER_ROW = 16;

/** Shortcuts for the two kinds of cell that never repeat: names and row numbers. */
const MAY_BE_NUMBER_OR_DATE = /^[\d+.,\u2212-]|^[A-Za-z]{3,9}\W+\d+\W+\d/;
const SHORT_WHOLE = /^\d{1,7}$/;
/** Some programs write integers as 1.0 if the column has missing values. */
const ZERO_FRACTION = /(?<=^[+-]?\d+)[.,]0+$/;

type CellKind = "missing" | "number" | "date" | "text";

interface Meaning {
	readonly kind: CellKind;
	/** The cell as a category. */
	readonly text: string;
	/** The number, or the day. */
	readonly value: number;
	/** The index among the range cells for numbers and dates, or -1 for text. */
	readonly cell: number;
	/** Present if the cell counts toward the repeats. */
	readonly bucket?: number | undefined;
	/** Absent for a cell that is missing or may be. */
	readonly form?: Form;
	/** Set for a word such as `-`, which is missing unless the schema lists it. */
	readonly isDoubtful?: true;
}

interface Remembered {
	readonly meaning: Meaning;
	/** See {@link ColumnTally.firstCells}. */
	count: number;
	/** The repetitions that {@link ColumnTally.addAll} has yet to count. */
	uncounted: number;
}

export interface TallyOptions {
	readonly format: ColumnFormat;
	readonly publicRows: number;
	/** Whether numbers and dates are counted as values as well as in the range cells. */
	readonly asValues: boolean;
	/** See {@link ColumnTally.repeats}. Without it, they are not counted. */
	readonly repeatFloor?: number | undefined;
}

export class ColumnTally {
	/** Cells by kind. */
	readonly kinds: Record<CellKind, number> = { missing: 0, number: 0, date: 0, text: 0 };
	/**
	 * The number of pairs 2k, 2k + 1 that both occur among the integers, modulo a public size. This is half the
	 * number of records for row numbers, and at most a fifth for independently drawn numbers. Each record
	 * completes at most one pair.
	 */
	consecutivePairs = 0;
	/**
	 * The number of records beyond the first `repeatFloor` of their bucket, among texts and whole numbers other than 0 and 1.
	 * Each record adds at most one.
	 */
	repeats = 0;
	/** The missing cells that hold a word such as `-`. They are counted as values too, so that a schema can list them. */
	doubtfulCells = 0;
	readonly #options: TallyOptions;
	readonly #cells = new Array<number>(RANGE_CELLS).fill(0);
	readonly #forms = new Array<number>(FORMS.length).fill(0);
	readonly #words = new Map(PUBLIC_WORDS.map((word) => [word, 0]));
	readonly #keys = new FrequentValues();
	readonly #meanings = new Map<string, Remembered>();
	readonly #missingWords = new Set<string>();
	readonly #number: CellCode;
	readonly #day: CellCode;
	readonly #isCode: ReturnType<typeof missingCodeTest>;
	#wholeNumbers: Uint8Array | undefined;
	#buckets: Uint32Array | undefined;
	/** The counted values by their `categoryKey`, until another is added. */
	#byKey: Map<string, [text: string, count: number][]> | undefined;

	constructor(options: TallyOptions) {
		this.#options = options;
		const { missingValues: _codes, ...notation } = options.format;
		this.#number = codeOf(ANY_NUMBER, notation);
		this.#day = codeOf(ANY_DATE, options.format);
		// The code NA would also match the value Na, and is missing anyway.
		const missingValues = options.format.missingValues?.filter((code) => !isMissingMark(code));
		this.#isCode = missingCodeTest(ANY_NUMBER, { missingValues });
	}

	add(cell: string): void {
		this.#count(this.#meaningOf(cell, 1), 1);
	}

	/** Adds many cells, and counts the repetitions of each at once. */
	addAll(cells: readonly string[]): void {
		const repeated: Remembered[] = [];
		for (const cell of cells) {
			const known = this.#meanings.get(cell);
			if (known === undefined) this.#count(this.#learn(cell, 1), 1);
			else {
				if (this.#meanings.size < MAX_REMEMBERED) known.count++;
				if (known.uncounted++ === 0) repeated.push(known);
			}
		}
		for (const known of repeated) {
			this.#count(known.meaning, known.uncounted);
			known.uncounted = 0;
		}
	}

	#count(meaning: Meaning, times: number): void {
		this.kinds[meaning.kind] += times;
		if (meaning.isDoubtful) this.doubtfulCells += times;
		if (meaning.kind === "number" && Number.isInteger(meaning.value)) this.#addWhole(meaning);
		if (meaning.cell >= 0) this.#cells[meaning.cell]! += times;
		if (meaning.form !== undefined) this.#forms[FORMS.indexOf(meaning.form)]! += times;
		if (this.#isValue(meaning)) this.#addValue(meaning.text, times);
		if (meaning.bucket !== undefined) this.#addToBucket(meaning.bucket, times);
	}

	/** Returns a consumer for a second pass if there were too many values to count exactly in one. */
	secondPass(): ((cell: string) => void) | undefined {
		if (!this.#keys.needsRecount) return undefined;
		this.#keys.recount();
		return (cell) => {
			this.#byKey = undefined;
			const meaning = this.#meaningOf(cell, 0);
			if (this.#isValue(meaning) && !this.#words.has(meaning.text)) this.#keys.add(meaning.text);
		};
	}

	/** The counts of the range cells. */
	get ranges(): readonly number[] {
		return this.#cells;
	}

	/** The counts of the {@link FORMS}. */
	get forms(): readonly number[] {
		return this.#forms;
	}

	/** Counts of the public words, and of other values. Keys of at most rows / COUNTED_VALUES records may be absent. */
	get values(): SparseHistogram {
		return { cells: [...this.#words.values()], keys: this.#keys.counts };
	}

	/** Returns the number of cells that hold one of these values, as counted by {@link values}, in time linear in them. */
	countOf(values: readonly string[]): number {
		const indexOf = categoryIndex(values);
		this.#byKey ??= Map.groupBy([...this.#words, ...this.#keys.counts], ([text]) => categoryKey(text));
		// A text matches only values with its own key.
		return [...new Set(values.map(categoryKey))]
			.flatMap((key) => this.#byKey!.get(key) ?? [])
			.reduce((sum, [text, count]) => (indexOf(text) < 0 ? sum : sum + count), 0);
	}

	/** Returns the number of cells whose range lies wholly outside these bounds. */
	numbersOutside([least, largest]: readonly [number, number]): number {
		const isOutside = (cell: number) => NUMBER_EDGES[cell + 1]! <= least || NUMBER_EDGES[cell]! >= largest;
		return this.#cells.reduce(
			(sum, count, cell) => (cell < FIRST_DATE_CELL && isOutside(cell) ? sum + count : sum),
			0,
		);
	}

	/** Returns the number of cells that have no value if a schema lists these. */
	missingBeside(values: readonly string[]): number {
		const kept = values.filter(isDoubtfulWord).map((word) => this.#keys.counts.get(word) ?? 0);
		return kept.reduce((left, count) => left - count, this.kinds.missing);
	}

	/** The first {@link MAX_REMEMBERED} distinct cells, and every word for a missing value. */
	get spellings(): string[] {
		return [...new Set([...Array.from(this.#meanings.keys(), normalText), ...this.#missingWords])];
	}

	/** The count of each cell that is not missing, in the records up to the last of the {@link spellings}. */
	get firstCells(): ReadonlyMap<string, number> {
		const present = [...this.#meanings].filter(([, { meaning }]) => meaning.kind !== "missing");
		return new Map(present.map(([cell, { count }]) => [cell, count]));
	}

	/** The count of each number, by its text as a category, in the same records as {@link firstCells}. */
	get firstNumbers(): ReadonlyMap<string, number> {
		const counts = new Map<string, number>();
		for (const { meaning, count } of this.#meanings.values())
			if (meaning.kind === "number") counts.set(meaning.text, count + (counts.get(meaning.text) ?? 0));
		return counts;
	}

	#isValue({ kind, text, isDoubtful }: Meaning): boolean {
		if (isDoubtful) return true;
		return (
			kind !== "missing" && (kind === "text" || this.#options.asValues) && text.length <= MAX_VALUE_LENGTH
		);
	}

	#addToBucket(bucket: number, times: number): void {
		this.#buckets ??= new Uint32Array(BUCKETS);
		const first = Math.min(times, this.#options.repeatFloor! - this.#buckets[bucket]!);
		this.#buckets[bucket]! += first;
		this.repeats += times - first;
	}

	#addValue(text: string, times: number): void {
		this.#byKey = undefined;
		const count = this.#words.get(text);
		if (count === undefined) this.#keys.add(text, times);
		else this.#words.set(text, count + times);
	}

	#addWhole({ value }: Meaning): void {
		this.#wholeNumbers ??= new Uint8Array(Math.ceil((BITS_PER_ROW * this.#options.publicRows) / 8));
		const bits = 8 * this.#wholeNumbers.length;
		const whole = Math.abs(value) % bits;
		const byte = Math.floor(whole / 8);
		const bit = whole % 8;
		const before = this.#wholeNumbers[byte]!;
		if ((before >> bit) & 1) return;
		this.#wholeNumbers[byte] = before | (1 << bit);
		this.consecutivePairs += (before >> (bit ^ 1)) & 1;
	}

	/** @param count what the cell adds to {@link firstCells} */
	#meaningOf(cell: string, count: number): Meaning {
		const known = this.#meanings.get(cell);
		if (known === undefined) return this.#learn(cell, count);
		if (this.#meanings.size < MAX_REMEMBERED) known.count += count;
		return known.meaning;
	}

	#learn(cell: string, count: number): Meaning {
		const meaning = this.#withBucket(this.#read(normalText(cell)));
		if (isMissingWord(meaning.text)) this.#missingWords.add(meaning.text);
		if (this.#meanings.size < MAX_REMEMBERED) this.#meanings.set(cell, { meaning, count, uncounted: 0 });
		return meaning;
	}

	#withBucket(meaning: Meaning): Meaning {
		if (this.#options.repeatFloor === undefined) return meaning;
		if (meaning.form === "whole") return { ...meaning, bucket: bucketOfNumber(meaning.value) };
		const isText = meaning.kind === "text" || meaning.isDoubtful;
		return isText ? { ...meaning, bucket: bucketOfText(meaning.text) } : meaning;
	}

	#read(cell: string): Meaning {
		const text = cell.replace(ZERO_FRACTION, "");
		const missing = { kind: "missing", text, value: Number.NaN, cell: -1 } as const;
		if (isDoubtfulWord(cell) && !this.#isCode(cell, undefined)) return { ...missing, isDoubtful: true };
		if (isMissingWord(cell) && !isNone(cell)) return missing;
		if (!MAY_BE_NUMBER_OR_DATE.test(cell)) return this.#isCode(cell, undefined) ? missing : textMeaning(text);
		const number = SHORT_WHOLE.test(cell) ? Number(cell) : this.#number(cell);
		if (this.#isCode(cell, Number.isFinite(number) ? number : undefined)) return missing;
		if (Number.isFinite(number)) {
			// Positive cells include their upper edge, so that a column of 0 and 1 gets these bounds.
			const below = cellOf(NUMBER_EDGES, (edge) =>
				number > 0 ? edge < number || edge <= TINY : edge <= number,
			);
			return { kind: "number", text, value: number, cell: below, form: numberFormOf(number) };
		}
		const day = this.#day(cell);
		if (!Number.isFinite(day)) return Number.isNaN(day) ? missing : textMeaning(text);
		return {
			kind: "date",
			text,
			value: day,
			cell: FIRST_DATE_CELL + cellOf(DATE_EDGES, (edge) => edge <= day),
			form: dateFormOf(cell, this.#options.format.dateFormat),
		};
	}
}

function numberFormOf(number: number): Form {
	return number === 0 || number === 1 ? "flag" : Number.isInteger(number) ? "whole" : "fraction";
}

/** Among numbers, "none" marks a missing one, so it tells nothing of a column's kind. */
function textMeaning(text: string): Meaning {
	const meaning = { kind: "text", text, value: Number.NaN, cell: -1 } as const;
	return isNone(text) ? meaning : { ...meaning, form: isSerial(text) ? "serial" : "text" };
}

/**
 * Returns the last cell whose lower edge the value has passed, or the first cell if it is below all edges.
 */
function cellOf(edges: readonly number[], hasPassed: (edge: number) => boolean): number {
	return countWhile(edges.length - 2, (cell) => hasPassed(edges[cell + 1]!));
}
