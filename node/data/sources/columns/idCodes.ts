/**
 * The raw and canonical codes of identifiers and decimals, straight from their bytes. They seldom repeat, so no dictionary helps.
 * The results must equal those of the FROZEN files/legacyRawCode.ts and files/canonicalCell.ts.
 */
import type { CellBytes } from "#src/data/features/cellBytes.ts";
import { isPlainId, kindsIn } from "#src/data/features/idBytes.ts";
import { canonicalNumber, MONTHS } from "../../files/canonicalCell.ts";
import { LONG, LONG_DIGITS } from "../../files/legacyRawCode.ts";

export const RAW = 0;
export const CANONICAL = 1;
export type FrozenCode = typeof RAW | typeof CANONICAL;

const [MARK, HYPHEN, POINT, COLON, ZERO, B, E, O, X] = Buffer.from(`${LONG}-.:0beox`);
const LOWER_CASE = 0x20;
const MONTH_WORDS = new Set(MONTHS.map((name) => Buffer.from(name).readUIntBE(0, 3)));
/** Longer integers are not exact in a double. */
const MAX_DIGITS = 15;
const POWERS_OF_TEN = Array.from({ length: MAX_DIGITS }, (_, exponent) => Number(`1e${exponent}`));

/**
 * Reads a cell if it is a whole number, or letters and digits that are surely no word, number or date.
 * @param codes receives the codes at {@link RAW} and {@link CANONICAL}
 * @returns false for any other cell
 */
export function readId({ bytes, view, start, end }: CellBytes, codes: Float64Array): boolean {
	if (start === end) return false;
	const afterDigits = endOfDigits(bytes, start, end);
	if (afterDigits === end) return end - start <= MAX_DIGITS && readInteger(bytes, start, end, codes);
	if (afterDigits > start && bytes[afterDigits] === COLON)
		return isKeyWithColons(bytes, start, afterDigits, end) && readDigests(bytes, start, end, codes);
	const isShort = end - start <= 1 + LONG_DIGITS;
	if (afterDigits > start ? mayBeValue(bytes, start, afterDigits, end) : !isShort || bytes[start] === HYPHEN)
		return false;
	// No word for a missing value or a truth value has a digit.
	if (!isPlainId(kindsIn(view, bytes[start] === MARK ? start + 1 : start, end))) return false;
	return readDigests(bytes, start, end, codes);
}

/**
 * Reads a cell such as -12.5 of up to 15 digits, in a file whose decimal mark is the point.
 * @returns as {@link readId}
 */
export function readDecimal({ bytes, start, end }: CellBytes, codes: Float64Array): boolean {
	const first = bytes[start] === HYPHEN ? start + 1 : start;
	const point = endOfDigits(bytes, first, end);
	if (point === first || point >= end - 1 || bytes[point] !== POINT || end - first > MAX_DIGITS + 1)
		return false;
	if (endOfDigits(bytes, point + 1, end) < end) return false;

	let digits = 0;
	for (let at = first; at < end; at++) if (at !== point) digits = 10 * digits + bytes[at]! - ZERO!;
	// Both operands are exact, so the quotient is the nearest double, as a parser returns it.
	const value = (first > start ? -digits : digits) / POWERS_OF_TEN[end - point - 1]!;
	codes[RAW] = Math.fround(value);
	codes[CANONICAL] = canonicalNumber(value);
	return true;
}

/** Whether a cell with digits in [start, colon) has only digits and colons, and is no time such as 9:30 or 9:30:15. */
function isKeyWithColons(bytes: Uint8Array, start: number, colon: number, end: number): boolean {
	for (let at = colon; at < end; at = endOfDigits(bytes, at + 1, end)) if (bytes[at] !== COLON) return false;
	return (
		colon - start > 2 ||
		(end !== colon + 3 && end !== colon + 6) ||
		endOfDigits(bytes, colon + 1, end) !== colon + 3
	);
}

function readDigests(bytes: Uint8Array, start: number, end: number, codes: Float64Array): true {
	let high = 0x811c9dc5 | 0;
	let low = 0x9e3779b1 | 0;
	for (let at = start; at < end; at++) {
		const byte = bytes[at]!;
		high = Math.imul(high ^ byte, 0x01000193);
		low = Math.imul((low ^ (low >>> 15)) + byte, 0x85ebca6b);
	}
	codes[RAW] = (high ^ (high >>> 24)) & 0xffffff;
	codes[CANONICAL] = ((high >>> 12) * 2 ** 32 + (low >>> 0) + 1) * 2 ** 512;
	return true;
}

function readInteger(bytes: Uint8Array, start: number, end: number, codes: Float64Array): true {
	let value = 0;
	for (let at = start; at < end; at++) value = 10 * value + bytes[at]! - ZERO!;
	codes[RAW] = Math.fround(value);
	codes[CANONICAL] = canonicalNumber(value);
	return true;
}

/** Whether a cell with digits in [start, at) may be a number such as 0x1f or 1e-5, or a date such as 3-4-80 or 3apr80. */
function mayBeValue(bytes: Uint8Array, start: number, at: number, end: number): boolean {
	const digits = at - start;
	if (bytes[at] === HYPHEN) return digits <= 4 && endOfDigits(bytes, at + 1, end) < at + 4;
	const letter = bytes[at]! | LOWER_CASE;
	if (letter === E) return endOfDigits(bytes, bytes[at + 1] === HYPHEN ? at + 2 : at + 1, end) >= end;
	if (digits === 1 && bytes[start] === ZERO && (letter === B || letter === O || letter === X)) return true;
	if (digits > 2 || at + 3 > end) return false;
	return MONTH_WORDS.has((letter << 16) | ((bytes[at + 1]! | LOWER_CASE) << 8) | bytes[at + 2]! | LOWER_CASE);
}

function endOfDigits(bytes: Uint8Array, start: number, end: number): number {
	let at = start;
	while (at < end && (bytes[at]! - ZERO!) >>> 0 < 10) at++;
	return at;
}
