/**
 * A shortcut for format detection. All whole numbers give the same evidence about the decimal mark, as do all
 * numbers whose point cannot be a thousands separator, and all whose point can. Each class is replaced by a constant, which
 * avoids decoding most cells. None of these cells is a date in a column without a schema.
 */

export const ANY_WHOLE = "0";
export const ANY_FRACTION = "0.5";
export const ANY_GROUPED = "1.234";

const [MINUS, POINT, ZERO, NINE] = [0x2d, 0x2e, 0x30, 0x39];
const MAX_WHOLE_DIGITS = 18;
const GROUP_DIGITS = 3;
/** As in 19800304, which may be a date. */
const DATE_DIGITS = 8;

/** The stand-in for the ASCII bytes from `start` to before `end`; undefined for a cell that has none. */
export function standInFor(bytes: Uint8Array, start: number, end: number): string | undefined {
	const first = bytes[start] === MINUS ? start + 1 : start;
	const point = endOfDigits(bytes, first, end);
	if (point === first || point - first > MAX_WHOLE_DIGITS || point - first === DATE_DIGITS) return undefined;
	if (point === end) return ANY_WHOLE;
	const decimals = end - point - 1;
	if (bytes[point] !== POINT || decimals === 0 || endOfDigits(bytes, point + 1, end) < end) return undefined;
	const mayGroup = decimals === GROUP_DIGITS && bytes[first] !== ZERO && point - first <= GROUP_DIGITS;
	return mayGroup ? ANY_GROUPED : ANY_FRACTION;
}

const cellBytes = new Uint8Array(64);

/** Returns a cell's stand-in, or the cell if it has none. */
export function replaceByStandIn(cell: string): string {
	if (cell.length > cellBytes.length) return cell;
	for (let at = 0; at < cell.length; at++) {
		const unit = cell.charCodeAt(at);
		if (unit > NINE) return cell;
		cellBytes[at] = unit;
	}
	return standInFor(cellBytes, 0, cell.length) ?? cell;
}

function endOfDigits(bytes: Uint8Array, start: number, end: number): number {
	let at = start;
	while (at < end && bytes[at]! >= ZERO && bytes[at]! <= NINE) at++;
	return at;
}
