/** Recognizes ordinary identifiers, which need no normalization and are never a placeholder. */

/** Matches most ids, and no placeholder or floating-point number. */
export const PLAIN_ID = /^[A-Za-z_-]*\d[\w-]*$/;

export const DIGIT = 1;
export const UPPER = 2;
const OTHER = 8;

/** The kind of each byte, as one bit. */
const KINDS = Uint8Array.from({ length: 256 }, (_, byte) => {
	const kind = [/\d/, /[A-Z]/, /[a-z_-]/].findIndex((letters) => letters.test(String.fromCharCode(byte)));
	return kind < 0 ? OTHER : 2 ** kind;
});

/** Returns the union of the kinds of the bytes in [start, end). */
export function kindsIn(view: DataView, start: number, end: number): number {
	let kinds = 0;
	let at = start;
	for (; at + 4 <= end; at += 4) {
		const word = view.getInt32(at, true);
		kinds |=
			KINDS[word & 255]! | KINDS[(word >> 8) & 255]! | KINDS[(word >> 16) & 255]! | KINDS[word >>> 24]!;
	}
	for (; at < end; at++) kinds |= KINDS[view.getUint8(at)]!;
	return kinds;
}

/** Whether bytes of these kinds match {@link PLAIN_ID}. */
export function isPlainId(kinds: number): boolean {
	return (kinds & (DIGIT | OTHER)) === DIGIT;
}
