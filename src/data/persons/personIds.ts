/**
 * Turns the cells of a person column into 128-bit hashes. The hash has no key, so that every reader finds the same
 * persons. It is as sensitive as the id: the train/test split and the sketches hash it again under their secret keys.
 *
 * The train/test split of stored datasets is a function of the normal form, so the normal form must not change.
 */
import { hash } from "node:crypto";
import { AlthingError } from "#crypto/error.ts";
import { type CellBytes, viewOf } from "../features/cellBytes.ts";
import { DIGIT, isPlainId, kindsIn, PLAIN_ID, UPPER } from "../features/idBytes.ts";
import { normalText } from "../features/text.ts";
import { AS_WRITTEN, readField } from "../keys/fields.ts";
import { restoredInteger } from "../keys/numbers.ts";

/** The 32-bit words of one person's hash. */
export const PERSON_WORDS = 4;

/** How a source stores its person column. */
export type IdType = "text" | "number" | "float32";

export interface PersonColumn {
	/** The source's name in errors. */
	readonly source: string;
	readonly name: string;
	readonly type: IdType;
}

const PREFIX = "althing/person-id/1\0";
const ZERO = 0x30;
const UUID_LENGTH = 36;
const PADDED_INTEGER = /^0+(?=\d+$)/;
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** In text, this may mean thousands. A typed column has no thousands separator. */
const THREE_ZERO_DECIMALS = /\.000$/;
/** From here on, float32 skips integers. */
const FLOAT32_INTEGERS = 2 ** 24;

const PROBLEMS = {
	missing: "is empty or a placeholder such as NA. Fill in the person, or remove the record",
	shortened:
		"is a floating-point number that has lost digits, so different persons may share it. Export the column as text",
	unreadable: "has characters that could not be decoded. Export the file as UTF-8",
} as const;

/**
 * Returns the form in which ids are compared, so that saving a table in another format moves nobody: `17`, `017`,
 * `17.0` and `1.7E+01` are one person, and so is a UUID in either case.
 */
function normalId(cell: string, type: IdType): string | { readonly problem: keyof typeof PROBLEMS } {
	let id = type === "text" ? normalText(cell) : cell.replace(THREE_ZERO_DECIMALS, "");
	if (type === "float32" && Math.abs(Number(id)) >= FLOAT32_INTEGERS) return { problem: "shortened" };
	if (!PLAIN_ID.test(id)) {
		const reading = readField(id, AS_WRITTEN, true);
		if (typeof reading !== "string") return reading;
		id = restoredInteger(id) ?? id;
	}
	const lower = id.toLowerCase();
	if (lower !== id && UUID.test(id)) return lower;
	return id.startsWith("0") ? id.replace(PADDED_INTEGER, "") : id;
}

export function isId(cell: string, type: IdType): boolean {
	return typeof normalId(cell, type) === "string";
}

/**
 * Hashes the ids of a chunk with SHA-256.
 * @param first the index of the chunk's first record in the source, for errors
 * @returns cells.length x {@link PERSON_WORDS}, row-major
 * @throws AlthingError `data.missing_person` for a cell that identifies nobody
 */
export function personHashes(cells: readonly string[], column: PersonColumn, first: number): Uint32Array {
	const words = new Uint32Array(cells.length * PERSON_WORDS);
	for (let row = 0; row < cells.length; row++) {
		const at = row * PERSON_WORDS;
		// A person's rows are often adjacent.
		if (row > 0 && cells[row] === cells[row - 1]) words.copyWithin(at, at - PERSON_WORDS, at);
		else
			writeDigest(hash("sha256", PREFIX + requireId(cells[row]!, column, first + row), "binary"), words, at);
	}
	return words;
}

/** The prefix, followed by room for an id. A view of each length spares an allocation for each id. */
const input = Buffer.from(PREFIX.padEnd(PREFIX.length + 64));
const inputs = Array.from({ length: 65 }, (_, length) => input.subarray(0, PREFIX.length + length));
const inputId = viewOf(input.subarray(PREFIX.length));
/** The id in {@link input}, which the next row often has too. */
const last = { length: 0, digest: "" };

/**
 * As {@link personHashes}, from the cells' bytes. An id whose normal form is plain to see needs no string.
 * @param cellAt returns a row's cell, valid until the next call
 */
export function personHashesOfBytes(
	cellAt: (row: number) => CellBytes,
	rows: number,
	column: PersonColumn,
	first: number,
): Uint32Array {
	const words = new Uint32Array(rows * PERSON_WORDS);
	for (let row = 0; row < rows; row++) {
		const cell = cellAt(row);
		if (column.type !== "float32" && hashPlainId(cell, words, row)) continue;
		const text = cell.bytes.toString("utf8", cell.start, cell.end);
		words.set(personHashes([text], column, first + row), row * PERSON_WORDS);
	}
	return words;
}

/** Writes the hash of row `row`. @returns false if the id may need normalizing */
function hashPlainId({ bytes, view, start, end }: CellBytes, words: Uint32Array, row: number): boolean {
	const kinds = kindsIn(view, start, end);
	let from = start;
	while (kinds === DIGIT && from < end - 1 && bytes[from] === ZERO) from++;
	const length = end - from;
	if (length >= inputs.length || !isPlainId(kinds) || (kinds & UPPER && length === UUID_LENGTH)) return false;

	let changes = length ^ last.length;
	let at = 0;
	for (; at + 4 <= length; at += 4) {
		const word = view.getInt32(from + at, true);
		changes |= inputId.getInt32(at, true) ^ word;
		inputId.setInt32(at, word, true);
	}
	for (; at < length; at++) {
		changes |= inputId.getUint8(at) ^ bytes[from + at]!;
		inputId.setUint8(at, bytes[from + at]!);
	}
	if (changes !== 0) last.digest = hash("sha256", inputs[length]!, "binary");
	last.length = length;
	writeDigest(last.digest, words, row * PERSON_WORDS);
	return true;
}

function requireId(cell: string, column: PersonColumn, index: number): string {
	const id = normalId(cell, column.type);
	if (typeof id !== "string") throw missingPerson(column, index + 1, PROBLEMS[id.problem]);
	return id;
}

function writeDigest(digest: string, words: Uint32Array, from: number): void {
	for (let at = 0; at < 4 * PERSON_WORDS; at += 4)
		words[from + (at >> 2)] =
			digest.charCodeAt(at) |
			(digest.charCodeAt(at + 1) << 8) |
			(digest.charCodeAt(at + 2) << 16) |
			(digest.charCodeAt(at + 3) << 24);
}

function missingPerson({ source, name }: PersonColumn, record: number, problem: string): AlthingError {
	return new AlthingError(
		"data.missing_person",
		`${source}, record ${record}: the cell in the person column "${name}" ${problem}.`,
		{ source, record, column: name },
	);
}

/** Whether the hashes that begin at two offsets, in words, are equal. */
export function isSamePerson(one: Uint32Array, at: number, other: Uint32Array, otherAt: number): boolean {
	for (let word = 0; word < PERSON_WORDS; word++) if (one[at + word] !== other[otherAt + word]) return false;
	return true;
}
