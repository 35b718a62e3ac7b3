/** Counts the records of JSON Lines or of one JSON array without the engine, and checks the limits. */

import { AlthingError } from "#crypto/error.ts";
import { MAX_COLUMNS, MAX_JSON_DEPTH, MAX_JSON_RECORD_BYTES, pastLimit, tooManyColumns } from "./limits.ts";
import { type PackedText, unpacked } from "./textBytes.ts";

const [LINE_FEED, QUOTE, COMMA, BACKSLASH] = [10, 34, 44, 92];
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [91, 93, 123, 125];

/** @throws AlthingError `data.past_limit`, `data.malformed` for a file that ends within a record, `data.unreadable` */
export async function countJsonRecords(file: PackedText): Promise<number> {
	const scan = new JsonScan(file.path);
	for await (const chunk of unpacked(file)) scan.add(chunk);
	return scan.end();
}

class JsonScan {
	readonly #path: string;
	/** The depth of a record's own braces: 1 in JSON Lines, 2 in an array. */
	#recordDepth: number | undefined;
	#depth = 0;
	#isInString = false;
	#isEscaped = false;
	#line = 1;
	#records = 0;
	/** State of the current record. */
	#firstLine = 1;
	#bytes = 0;
	#keys = 0;

	constructor(path: string) {
		this.#path = path;
	}

	add(chunk: Uint8Array): void {
		for (let i = 0; i < chunk.length; i++) {
			const byte = chunk[i]!;
			if (this.#depth >= (this.#recordDepth ?? 1) && ++this.#bytes > MAX_JSON_RECORD_BYTES)
				throw this.#pastLimit(
					`is longer than the limit of ${MAX_JSON_RECORD_BYTES / 2 ** 20} MiB`,
					MAX_JSON_RECORD_BYTES,
				);
			if (this.#isEscaped) this.#isEscaped = false;
			else if (byte === QUOTE) this.#isInString = !this.#isInString;
			else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
			else this.#structural(byte);
		}
	}

	end(): number {
		if (this.#depth === 0 && !this.#isInString) return this.#records;
		throw new AlthingError(
			"data.malformed",
			`Data file ${this.#path} cannot be read as JSON Lines: it ends within or after the record that begins in line ${this.#firstLine}. It may be cut short. Correct it or export it again.`,
			{ path: this.#path, line: this.#firstLine },
		);
	}

	#structural(byte: number): void {
		if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) this.#open(byte);
		else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) this.#depth--;
		else if (byte === LINE_FEED) this.#line++;
		else if (byte === COMMA && this.#depth === this.#recordDepth && ++this.#keys > MAX_COLUMNS)
			throw tooManyColumns(this.#path);
	}

	#open(byte: number): void {
		this.#recordDepth ??= byte === OPEN_ARRAY ? 2 : 1;
		if (++this.#depth === this.#recordDepth) {
			this.#records++;
			[this.#firstLine, this.#bytes, this.#keys] = [this.#line, 1, 1];
		} else if (this.#depth - this.#recordDepth >= MAX_JSON_DEPTH)
			throw this.#pastLimit(
				`is nested deeper than the limit of ${MAX_JSON_DEPTH.toLocaleString("en")} levels`,
				MAX_JSON_DEPTH,
			);
	}

	#pastLimit(what: string, limit: number): AlthingError {
		const line = this.#firstLine;
		return pastLimit(this.#path, `the record in line ${line} ${what}. Export one flat object per line`, {
			limit,
			line,
		});
	}
}
