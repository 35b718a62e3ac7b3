/**
 * Byte-level validation of delimited text: record boundaries, cell counts and closing quotes. DuckDB
 * tolerates many of these faults silently (it drops surplus cells, and reads the rest of a file as one cell
 * after an unmatched quote), so every file is scanned once before DuckDB reads it.
 */

import { MAX_TEXT_BYTES, type RegularRun, regularRunsIn } from "#src/data/regularRows/regularRows.ts";
import { MAX_LINE_BYTES } from "./limits.ts";
import { SEPARATORS } from "./separator.ts";

const OTHER = 0;
const BLANK = 1;
const SEPARATOR = 2;
const QUOTE = 3;
const LINE_FEED = 4;
const CARRIAGE_RETURN = 5;

/**
 * Scanner states within a cell: only blanks so far, unquoted text, inside quotes, after a possibly closing
 * quote, and after the closing quote.
 */
const START = 0;
const PLAIN = 1;
const QUOTED = 2;
const AT_QUOTE = 3;
const CLOSED = 4;

const MARK_BYTES = 3;
/** The number of lines cited for each kind of fault. */
const NAMED_LINES = 3;

export interface Fault {
	readonly kind: "cells" | "quote" | "open" | "long";
	readonly count: number;
	/** The first few line numbers with this fault, starting at 1. */
	readonly lines: readonly number[];
}

export interface TextStructure {
	readonly bytes: number;
	/** The number of records below the header, excluding empty rows. */
	readonly records: number;
	/** For each column, 1 if some record has a value in it. */
	readonly isFilled: Uint8Array;
	/** Whether all line endings are the same, including those inside cells. */
	readonly oneLineEnd: boolean;
	/**
	 * Describes rows without any value, which are not records: `whole` if they have as many cells as other
	 * rows, `short` if fewer.
	 */
	readonly blankRows: "none" | "whole" | "short";
	readonly faults: readonly Fault[];
	/**
	 * The first and last line of each record whose multiline quoted cell has enough separators to be a record.
	 */
	readonly spans: readonly (readonly [first: number, last: number])[];
}

export interface ScannedLayout {
	readonly separator: string;
	/**
	 * The number of rows above the header, including empty rows. Without a header, the number above the first
	 * record.
	 */
	readonly headerRow: number;
	readonly header?: "none" | "short" | undefined;
	/** The number of cells per record. */
	readonly cells: number;
	/** Set if the original separators were blanks. Blanks inside quotes are unchanged. */
	readonly blankSeparated?: true | undefined;
	/** Quotes are ordinary characters. */
	readonly literalQuotes?: true | undefined;
	/** Line breaks within cells are not counted, so that line numbers are a worksheet's row numbers. */
	readonly linesAreRows?: boolean;
}

export class TextScan {
	readonly #kinds = new Uint8Array(256);
	readonly #layout: ScannedLayout;
	readonly #headerRow: number;
	readonly #firstRecordRow: number;
	readonly #cells: number;
	/** The minimum number of separators that two stray quotes enclose. */
	readonly #swallowed: number;
	readonly #linesAreRows: boolean;
	readonly #isFilled: Uint8Array;
	readonly #onRecord: ((record: number, line: number) => void) | undefined;
	/** The columns without a value so far. */
	#unfilled: number;
	#state = START;
	#afterReturn = false;
	#line = 1;
	#row = 0;
	/** State of the current row. */
	#firstLine = 1;
	#cell = 0;
	#filled = 0;
	#hasBytes = false;
	#firstByte = 0;
	#quotedSeparators = 0;
	#bytes = 0;
	#records = 0;
	#loneFeeds = 0;
	#loneReturns = 0;
	#pairs = 0;
	#blankRows: TextStructure["blankRows"] = "none";
	readonly #faults = new Map<Fault["kind"], { count: number; lines: number[] }>();
	readonly #spans: [number, number][] = [];

	/** @param onRecord receives each record's number and first line, both from 1 */
	constructor(layout: ScannedLayout, onRecord?: (record: number, line: number) => void) {
		const { separator, headerRow, header, cells, literalQuotes } = layout;
		for (const blank of " \t") this.#kinds[blank.charCodeAt(0)] = BLANK;
		if (!literalQuotes) this.#kinds['"'.charCodeAt(0)] = QUOTE;
		this.#kinds["\n".charCodeAt(0)] = LINE_FEED;
		this.#kinds["\r".charCodeAt(0)] = CARRIAGE_RETURN;
		this.#kinds[separator.charCodeAt(0)] = SEPARATOR;
		this.#layout = layout;
		this.#headerRow = headerRow;
		this.#firstRecordRow = header === "none" ? headerRow : headerRow + 1;
		this.#cells = cells;
		this.#swallowed = layout.blankSeparated ? 0 : cells - 1;
		this.#linesAreRows = layout.linesAreRows ?? false;
		this.#isFilled = new Uint8Array(cells);
		this.#unfilled = cells;
		this.#onRecord = onRecord;
	}

	/** Whether a line exceeds the limit, in which case the rest of the text need not be read. */
	get isPastLimit(): boolean {
		return this.#faults.has("long") || this.#bytes - this.#firstByte > MAX_LINE_BYTES;
	}

	/** @param chunk text in an ASCII-compatible encoding */
	add(chunk: Uint8Array): void {
		const hasMark = this.#bytes === 0 && chunk[0] === 0xef && chunk[1] === 0xbb && chunk[2] === 0xbf;
		if (hasMark) this.#bytes = MARK_BYTES;
		for (let at = hasMark ? MARK_BYTES : 0; at < chunk.length; at += MAX_TEXT_BYTES)
			this.#addPiece(chunk.subarray(at, at + MAX_TEXT_BYTES));
	}

	#addPiece(bytes: Uint8Array): void {
		const canSkip = this.#onRecord === undefined && SEPARATORS.includes(this.#layout.separator);
		let runFrom: ((start: number) => RegularRun) | undefined;
		for (let at = 0; at < bytes.length; at = this.#readRow(bytes, at)) {
			// A regular row tells nothing new once every column is known to have a value.
			if (!canSkip || this.#unfilled > 0 || this.#firstByte !== this.#bytes + at || this.#afterReturn)
				continue;
			runFrom ??= regularRunsIn(bytes, this.#layout);
			at = this.#skip(runFrom(at));
		}
		this.#bytes += bytes.length;
	}

	/** Reads up to the next line feed. @returns the offset after it, or the end */
	#readRow(bytes: Uint8Array, from: number): number {
		const kinds = this.#kinds;
		let state = this.#state;
		let at = from;
		for (let kind = OTHER; at < bytes.length && kind !== LINE_FEED; at++) {
			kind = kinds[bytes[at]!]!;
			if (kind !== OTHER) state = this.#special(kind, state, this.#bytes + at);
			else if (state !== PLAIN) {
				if (state > QUOTED) this.#fault("quote");
				if (state !== QUOTED) state = PLAIN;
				this.#afterReturn = false;
				this.#filled = this.#cell + 1;
			}
		}
		this.#state = state;
		return at;
	}

	/** Counts a run of rows without reading them. @returns its end */
	#skip({ end, rows, pairs }: RegularRun): number {
		this.#records += rows;
		this.#row += rows;
		this.#line += rows;
		this.#pairs += pairs;
		this.#loneFeeds += rows - pairs;
		this.#firstLine = this.#line;
		this.#firstByte = this.#bytes + end;
		return end;
	}

	end(): TextStructure {
		// An unmatched quote makes all later lines one record, so its length is not the fault to report.
		const isRunaway = this.#state === QUOTED && this.#line > this.#firstLine;
		if (this.#state === QUOTED) this.#fault("open");
		if (!isRunaway && (this.#hasBytes || this.#cell > 0 || this.#filled > 0)) this.#endRow(this.#bytes);
		return {
			bytes: this.#bytes,
			records: this.#records,
			isFilled: this.#isFilled,
			oneLineEnd: [this.#loneFeeds, this.#loneReturns, this.#pairs].filter((ends) => ends > 0).length <= 1,
			blankRows: this.#blankRows,
			faults: [...this.#faults].map(([kind, fault]) => ({ kind, ...fault })),
			spans: this.#spans,
		};
	}

	#special(kind: number, state: number, byte: number): number {
		const afterReturn = this.#afterReturn;
		this.#afterReturn = kind === CARRIAGE_RETURN;
		switch (kind) {
			case LINE_FEED:
			case CARRIAGE_RETURN:
				return this.#lineEnd(kind, state, afterReturn, byte);
			case BLANK:
				this.#hasBytes = true;
				return state === AT_QUOTE ? CLOSED : state;
			case SEPARATOR:
				if (state === QUOTED) this.#quotedSeparators++;
				else this.#endCell();
				return state === QUOTED ? QUOTED : START;
			default:
				if (state === START) return QUOTED;
				if (state === QUOTED) return AT_QUOTE;
				if (state === AT_QUOTE) {
					this.#filled = this.#cell + 1;
					return QUOTED;
				}
				if (state === CLOSED) this.#fault("quote");
				return PLAIN;
		}
	}

	#lineEnd(kind: number, state: number, afterReturn: boolean, byte: number): number {
		if (kind === LINE_FEED && afterReturn) {
			// The LF of a CRLF whose CR was counted as a lone return.
			this.#loneReturns--;
			this.#pairs++;
			if (state !== QUOTED) this.#firstByte = byte + 1;
			return state;
		}
		if (kind === LINE_FEED) this.#loneFeeds++;
		else this.#loneReturns++;
		if (state !== QUOTED) this.#endRow(byte);
		if (state !== QUOTED || !this.#linesAreRows) this.#line++;
		return state === QUOTED ? QUOTED : START;
	}

	#endCell(): void {
		if (this.#filled > this.#cell && this.#row >= this.#firstRecordRow && this.#isFilled[this.#cell] === 0) {
			this.#isFilled[this.#cell] = 1;
			this.#unfilled--;
		}
		this.#cell++;
	}

	/** @param byte the offset of its line end */
	#endRow(byte: number): void {
		if (byte - this.#firstByte > MAX_LINE_BYTES) this.#fault("long");
		this.#endCell();
		const row = this.#row++;
		const cells = this.#cell;
		if (row >= this.#firstRecordRow) {
			if (this.#filled === 0) {
				// The engine skips empty lines if there is more than one column.
				const skipped = cells === 1 && !this.#hasBytes && this.#cells > 1;
				if (cells < this.#cells && !skipped) this.#blankRows = "short";
				else if (!skipped && this.#blankRows === "none") this.#blankRows = "whole";
			} else this.#addRecord(cells);
		}
		this.#firstLine = this.#line + 1;
		this.#firstByte = byte + 1;
		this.#quotedSeparators = 0;
		this.#cell = 0;
		this.#filled = 0;
		this.#hasBytes = false;
	}

	#addRecord(cells: number): void {
		this.#records++;
		this.#onRecord?.(this.#records, this.#firstLine);
		if (cells < this.#cells || this.#filled > this.#cells) this.#fault("cells");
		if (this.#line > this.#firstLine && this.#quotedSeparators >= this.#swallowed)
			this.#spans.push([this.#firstLine, this.#line]);
	}

	#fault(kind: Fault["kind"]): void {
		if (this.#row < this.#headerRow && kind !== "long") return;
		const fault = this.#faults.getOrInsert(kind, { count: 0, lines: [] });
		fault.count++;
		if (fault.lines.length < NAMED_LINES) fault.lines.push(this.#firstLine);
	}
}
