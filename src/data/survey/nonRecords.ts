/**
 * Finds rows that look like totals, or like notes or units above or below a table. They stop a command and are never left
 * out: the evidence comes from other records, and one record must not decide how another is read.
 */
import type { ColumnChunk, SourceTexts } from "../columns.ts";
import { columnsOf } from "../features/featureColumns.ts";
import { RecordTally, type Tallied } from "../recordTally.ts";
import type { DatasetSchema } from "../schema.ts";
import { findOddRows, type Suspect, TOTAL_LABELS } from "./oddRows.ts";
import { addSums, type ColumnSums, noSums } from "./totals/columnSums.ts";
import { isTotalOnTop, type KeptRow, totalsAnywhere, totalsAtEnd } from "./totals/grandTotals.ts";
import { MAX_FOUND, Subtotals } from "./totals/subtotals.ts";

/** The rows at the end of a file that may hold statistics, such as the sum, the mean and the extremes. */
const LAST_ROWS = 6;
/** The rows without a value that are examined at each end of a file. */
const MAX_EMPTY_ROWS = 64;
/** The first rows of a file, which show the columns that are usually filled. */
const SAMPLED_ROWS = 256;
const USUAL_SHARE = 0.6;

const FINDINGS = {
	totals: "Some rows look like totals, subtotals or means of other rows",
	notes: "Some rows at the start or end of a file look like notes or units",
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
	/** The number of files with a total. */
	readonly files: number;
	readonly suspects: readonly Suspect[];
	readonly sums: ColumnSums;
}

/** The kinds of the feature columns, followed by that of the label if there is one. */
type Kinds = readonly string[];

export class NonRecords {
	readonly #totals = new RecordTally();
	readonly #suspects: Suspect[] = [];
	readonly #labelCodes: ReadonlySet<number>;
	#files = 0;
	readonly #kinds: Kinds;
	readonly #sums: ColumnSums;
	#file: { readonly index: number | undefined; readonly before: number; readonly rows: FileRows } | undefined;

	/** @param codeRaw returns the code that a text has in a chunk's `raw` */
	constructor({ features, label }: DatasetSchema, codeRaw?: (text: string) => number) {
		this.#labelCodes = new Set(codeRaw && TOTAL_LABELS.map(codeRaw));
		const ofLabel = label.kind === "none" ? [] : [label.kind === "class" ? "category" : "number"];
		this.#kinds = [...columnsOf(features).map(({ kind }) => kind), ...ofLabel];
		this.#sums = noSums(this.#kinds.filter((kind) => kind === "number").length);
	}

	/** @param before the number of records before the chunk */
	add(chunk: ColumnChunk, before: number): void {
		if (this.#file?.index !== chunk.file) this.#endFile();
		this.#file ??= { index: chunk.file, before, rows: new FileRows(this.#kinds, this.#labelCodes) };
		this.#file.rows.add(chunk);
	}

	/** Ends the current file. */
	part(): NonRecordsPart {
		this.#endFile();
		return { totals: this.#totals, files: this.#files, suspects: this.#suspects, sums: this.#sums };
	}

	/** Adds the findings in the next files, which follow `before` records. */
	merge({ totals, files, suspects, sums }: NonRecordsPart, before: number): void {
		this.#totals.merge(totals, before);
		this.#files += files;
		for (const { record, isEmpty } of suspects) this.#suspects.push({ record: before + record, isEmpty });
		addSums(this.#sums, sums, before);
	}

	/** Ends the current file, and returns the findings in all files. */
	async finish(texts: SourceTexts | undefined): Promise<Record<Kind, Tallied>> {
		const { totals, suspects, sums } = this.part();
		const odd = await findOddRows(suspects, texts);
		// A table that was cut into files has its total in one of them.
		const summed = totals.count > 0 ? totals.first : totalsAnywhere(sums);
		const isListed = totals.count === totals.first.length;
		return { totals: isListed ? tallyOf([...summed, ...odd.totals]) : totals, notes: tallyOf(odd.notes) };
	}

	/** @param placesOf names the records of a tally from {@link finish} */
	describe(
		found: Record<Kind, Tallied>,
		placesOf: (tally: Tallied, isPartial: boolean) => string,
	): NonRecordFinding[] {
		return (["totals", "notes"] as const).flatMap((kind) => {
			const { count, first } = found[kind];
			const isCut = kind === "totals" && count > first.length;
			const files = isCut && this.#files > 1 ? `; ${this.#files} files in all` : "";
			return count === 0 ? [] : { kind, where: placesOf(found[kind], isCut && count >= MAX_FOUND) + files };
		});
	}

	#endFile(): void {
		const file = this.#file;
		this.#file = undefined;
		if (file !== undefined) this.merge(file.rows.finish(), file.before);
	}
}

/** Returns a sentence without its period. */
export function describeNonRecords({ kind, where }: NonRecordFinding): string {
	return `${FINDINGS[kind]} (${where})`;
}

/** A row with the codes of all its columns. */
type CodedRow = Omit<KeptRow, "hasGap"> & { readonly codes: readonly number[]; readonly hasLabel: boolean };

/** The search in one file. Its result does not depend on the size of the chunks. */
class FileRows {
	readonly #kinds: Kinds;
	/** The least code of a value in each column. An unlisted category is -1. */
	readonly #leastCodes: Float64Array;
	/** The number of values of each column in the first rows. */
	readonly #sampled: Float64Array;
	readonly #subtotals: Subtotals;
	readonly #labelCodes: ReadonlySet<number>;
	#rows = 0;
	#first: CodedRow | undefined;
	#last: CodedRow[] = [];
	/** The number of the last record that has a value. */
	#lastFilled = 0;
	/** The number of records before the first that has a value. */
	#leadingRows = 0;

	constructor(kinds: Kinds, labelCodes: ReadonlySet<number>) {
		this.#labelCodes = labelCodes;
		this.#kinds = kinds;
		this.#leastCodes = Float64Array.from(kinds, (kind) => (kind === "category" ? 0 : -Number.MAX_VALUE));
		this.#sampled = new Float64Array(kinds.length);
		this.#subtotals = new Subtotals(kinds.filter((kind) => kind === "number").length);
	}

	add({ rows, columns: features, labels, raw = [] }: ColumnChunk): void {
		const columns = [...features, labels].slice(0, this.#kinds.length);
		const numbers = columns.filter((_, place) => this.#kinds[place] === "number");
		const codesOf = (row: number) => columns.map((column) => column[row]!);
		const before = this.#rows;
		const keep = (row: number): CodedRow => ({
			record: before + row + 1,
			values: Float64Array.from(numbers, (column) => column[row]!),
			codes: codesOf(row),
			hasLabel: raw.some((column) => this.#labelCodes.has(column[row]!)),
		});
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

		if (this.#lastFilled === 0)
			for (let row = 0; row < rows && !this.#hasValue(columns, row); row++) this.#leadingRows++;

		this.#first ??= keep(0);
		const last: CodedRow[] = [];
		for (let row = rows - 1; row >= 0 && last.length < LAST_ROWS; row--)
			if (this.#hasValue(columns, row)) last.unshift(keep(row));
		this.#lastFilled = last.at(-1)?.record ?? this.#lastFilled;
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

		const leading = Math.min(this.#leadingRows, this.#lastFilled, MAX_EMPTY_ROWS);
		const trailing = Math.min(this.#rows - this.#lastFilled, MAX_EMPTY_ROWS);
		const suspects = [
			...Array.from({ length: leading }, (_, i) => ({ record: i + 1, isEmpty: true })),
			...Array.from({ length: trailing }, (_, i) => ({ record: this.#rows - i, isEmpty: true })),
			...[this.#first, ...this.#last].flatMap((row) =>
				row?.hasLabel ? { record: row.record, isEmpty: false } : [],
			),
		];
		return { totals, files: Math.sign(totals.count), suspects, sums: all };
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

function tallyOf(records: readonly number[]): RecordTally {
	const tally = new RecordTally();
	for (const record of [...new Set(records)].sort((a, b) => a - b)) tally.add(record);
	return tally;
}
