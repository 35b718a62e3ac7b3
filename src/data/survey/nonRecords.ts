/**
 * Finds rows that look like totals, or like notes above or below a table. They are reported and never left out: the evidence
 * comes from other records, and one record must not decide how another is read.
 */
import type { ColumnChunk } from "../columns.ts";
import { columnsOf } from "../features/featureColumns.ts";
import { RecordTally, type Tallied } from "../recordTally.ts";
import type { DatasetSchema } from "../schema.ts";
import { addSums, type ColumnSums, noSums } from "./totals/columnSums.ts";
import { isTotalOnTop, type KeptRow, totalsAnywhere, totalsAtEnd } from "./totals/grandTotals.ts";
import { MAX_FOUND, Subtotals } from "./totals/subtotals.ts";

/** The rows at the end of a file that may hold statistics, such as the sum, the mean and the extremes. */
const LAST_ROWS = 6;
/** If a larger share of the other rows has no value, the last ones are records like them. */
const MAX_EMPTY_SHARE = 0.05;
/** The first rows of a file, which show the columns that are usually filled. */
const SAMPLED_ROWS = 256;
const USUAL_SHARE = 0.6;

const AGAIN = "and register the data again (for a delivery, use --replace).";
const FINDINGS = {
	totals: {
		what: "Some rows look like totals, subtotals or means of other rows",
		advice: `A total distorts results and includes other people's values, which weakens their privacy. Remove such rows ${AGAIN}`,
	},
	notes: {
		what: "Some rows at the start or end of a file look like notes, because they have no valid value in the schema's columns",
		advice: `Remove any notes ${AGAIN}`,
	},
};

type Kind = keyof typeof FINDINGS;

/** Rows of one kind that seem to be no records. */
export interface NonRecordFinding {
	readonly kind: Kind;
	/** The first of them, such as `lines 4, 9` or `line 9 of a.csv; lines 5, 8 of b.csv; and 15 more; 12 files in all`. */
	readonly where: string;
}

/** The findings in some consecutive whole files, as plain data. */
export interface NonRecordsPart {
	readonly totals: Tallied;
	readonly notes: Tallied;
	/** The number of files with each finding. */
	readonly files: Readonly<Record<Kind, number>>;
	readonly sums: ColumnSums;
}

/** The kinds of the feature columns, followed by that of the label if there is one. */
type Kinds = readonly string[];

export class NonRecords {
	readonly #totals = new RecordTally();
	readonly #notes = new RecordTally();
	readonly #files = { totals: 0, notes: 0 };
	readonly #kinds: Kinds;
	readonly #sums: ColumnSums;
	#file: { readonly index: number | undefined; readonly before: number; readonly rows: FileRows } | undefined;

	constructor({ features, label }: DatasetSchema) {
		const ofLabel = label.kind === "none" ? [] : [label.kind === "class" ? "category" : "number"];
		this.#kinds = [...columnsOf(features).map(({ kind }) => kind), ...ofLabel];
		this.#sums = noSums(this.#kinds.filter((kind) => kind === "number").length);
	}

	/** @param before the number of records before the chunk */
	add(chunk: ColumnChunk, before: number): void {
		if (this.#file?.index !== chunk.file) this.#endFile();
		this.#file ??= { index: chunk.file, before, rows: new FileRows(this.#kinds) };
		this.#file.rows.add(chunk);
	}

	/** Ends the current file. */
	part(): NonRecordsPart {
		this.#endFile();
		return { totals: this.#totals, notes: this.#notes, files: this.#files, sums: this.#sums };
	}

	/** Adds the findings in the next files, which follow `before` records. */
	merge({ totals, notes, files, sums }: NonRecordsPart, before: number): void {
		this.#totals.merge(totals, before);
		this.#notes.merge(notes, before);
		this.#files.totals += files.totals;
		this.#files.notes += files.notes;
		addSums(this.#sums, sums, before);
	}

	/** Ends the current file, and returns the findings in all files. */
	finish(): Pick<NonRecordsPart, Kind> {
		const { totals, notes, sums } = this.part();
		// A table that was cut into files has its total in one of them.
		return { totals: totals.count > 0 ? totals : tallyOf(totalsAnywhere(sums)), notes };
	}

	/** @param placesOf names the records of a tally from {@link finish} */
	findings(placesOf: (tally: Tallied, isPartial: boolean) => string): NonRecordFinding[] {
		const found = this.finish();
		return (["totals", "notes"] as const).flatMap((kind) => {
			const { count, first } = found[kind];
			const files =
				count > first.length && this.#files[kind] > 1 ? `; ${this.#files[kind]} files in all` : "";
			return count === 0
				? []
				: { kind, where: placesOf(found[kind], kind === "totals" && count >= MAX_FOUND) + files };
		});
	}

	#endFile(): void {
		const file = this.#file;
		this.#file = undefined;
		if (file !== undefined) this.merge(file.rows.finish(), file.before);
	}
}

export function nonRecordWarning({ kind, where }: NonRecordFinding): string {
	return `${FINDINGS[kind].what} (${where}). They are read as records. ${FINDINGS[kind].advice}`;
}

/** The advice for a source that is refused. Filling in their cells would turn these rows into records. */
export function nonRecordRefusal({ kind, where }: NonRecordFinding): string {
	return `${FINDINGS[kind].what} (${where}): remove those first, and do not fill them in.`;
}

/** A row with the codes of all its columns. */
type CodedRow = Omit<KeptRow, "hasGap"> & { readonly codes: readonly number[] };

/** The search in one file. Its result does not depend on the size of the chunks. */
class FileRows {
	readonly #kinds: Kinds;
	/** The least code of a value in each column. An unlisted category is -1. */
	readonly #leastCodes: Float64Array;
	/** The number of values of each column in the first rows. */
	readonly #sampled: Float64Array;
	readonly #subtotals: Subtotals;
	#rows = 0;
	#first: CodedRow | undefined;
	#last: CodedRow[] = [];
	#emptyRows = 0;
	/** The number of the last record that cannot be a note. */
	#lastFilled = 0;
	/** The number of records before the first that cannot be a note. */
	#leadingRows = 0;

	constructor(kinds: Kinds) {
		this.#kinds = kinds;
		this.#leastCodes = Float64Array.from(kinds, (kind) => (kind === "category" ? 0 : -Number.MAX_VALUE));
		this.#sampled = new Float64Array(kinds.length);
		this.#subtotals = new Subtotals(kinds.filter((kind) => kind === "number").length);
	}

	add({ rows, columns: features, labels, raw = [] }: ColumnChunk): void {
		const columns = [...features, labels].slice(0, this.#kinds.length);
		const numbers = columns.filter((_, place) => this.#kinds[place] === "number");
		const codesOf = (row: number) => columns.map((column) => column[row]!);
		const valuesOf = (row: number) => Float64Array.from(numbers, (column) => column[row]!);
		const before = this.#rows;
		if (rows === 0) return;

		// Each row is compared with the rows above it alone, so the sample grows as the rows are asked about.
		let sampledTo = 0;
		const sampleUntil = (end: number) => {
			for (; sampledTo < Math.min(end, SAMPLED_ROWS - before); sampledTo++)
				for (let place = 0; place < columns.length; place++)
					if (this.#isValue(columns[place]![sampledTo]!, place)) this.#sampled[place]!++;
		};
		this.#subtotals.add(numbers, rows, before, (row) => {
			sampleUntil(row);
			return this.#hasGap(codesOf(row), before + row);
		});
		sampleUntil(rows);
		this.#rows += rows;

		this.#countEmptyRows(columns, raw, rows, before);

		this.#first ??= { record: 1, values: valuesOf(0), codes: codesOf(0) };
		const last: CodedRow[] = [];
		for (let row = rows - 1; row >= 0 && last.length < LAST_ROWS; row--)
			if (this.#hasValue(columns, row))
				last.unshift({ record: before + row + 1, values: valuesOf(row), codes: codesOf(row) });
		this.#last = [...this.#last, ...last].slice(-LAST_ROWS);
	}

	finish(): NonRecordsPart {
		const { all, found } = this.#subtotals;
		const kept = ({ codes, ...row }: CodedRow) => ({ ...row, hasGap: this.#hasGap(codes, this.#rows) });
		const onTop = this.#first !== undefined && isTotalOnTop(all, kept(this.#first)) ? [1] : [];
		const totals = tallyOf([
			...found,
			...onTop,
			...totalsAtEnd(all, this.#last.map(kept)),
			...totalsAnywhere(all),
		]);

		const leading = Math.min(this.#leadingRows, this.#lastFilled);
		const amongRecords = this.#emptyRows - leading - (this.#rows - this.#lastFilled);
		const notes = new RecordTally();
		if (amongRecords <= MAX_EMPTY_SHARE * this.#lastFilled) {
			for (let record = 1; record <= leading; record++) notes.add(record);
			for (let record = this.#lastFilled + 1; record <= this.#rows; record++) notes.add(record);
		}
		const files = { totals: Math.sign(totals.count), notes: Math.sign(notes.count) };
		return { totals, notes, files, sums: all };
	}

	#countEmptyRows(
		columns: readonly Float64Array[],
		raw: readonly Float32Array[],
		rows: number,
		before: number,
	): void {
		let lastFilled = -1;
		for (let row = 0; row < rows; row++)
			if (this.#hasValue(columns, row) || !hasFewCells(raw, row)) lastFilled = row;
			else {
				this.#emptyRows++;
				if (lastFilled < 0 && this.#lastFilled === 0) this.#leadingRows++;
			}
		if (lastFilled >= 0) this.#lastFilled = before + lastFilled + 1;
	}

	#isValue(code: number, place: number): boolean {
		return code >= this.#leastCodes[place]! && code <= Number.MAX_VALUE;
	}

	#hasValue(columns: readonly Float64Array[], row: number): boolean {
		for (let place = 0; place < columns.length; place++)
			if (this.#isValue(columns[place]![row]!, place)) return true;
		return false;
	}

	/** Whether a row lacks a value that most of the file's first `rows` rows have. */
	#hasGap(codes: readonly number[], rows: number): boolean {
		const usual = Math.min(rows, SAMPLED_ROWS) * USUAL_SHARE;
		return codes.some((code, place) => !this.#isValue(code, place) && this.#sampled[place]! > usual);
	}
}

/** Whether a row fills as few of the source's columns as a note does, such as `Source:` and a name. */
function hasFewCells(raw: readonly Float32Array[], row: number): boolean {
	let allowed = Math.max(2, raw.length / 3);
	for (const column of raw) if (!Number.isNaN(column[row]) && --allowed < 0) return false;
	return true;
}

function tallyOf(records: readonly number[]): RecordTally {
	const tally = new RecordTally();
	for (const record of [...new Set(records)].sort((a, b) => a - b)) tally.add(record);
	return tally;
}
