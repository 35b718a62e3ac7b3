/** Restores identifiers that a spreadsheet or program has treated as numbers. */

const ZERO_DECIMALS = /^(-?\d+)[.,]0+$/;
/** Matches text that means one thousand or one, depending on the locale. */
const MAYBE_THOUSANDS = /^-?\d{1,3}[.,]000$/;
const SCIENTIFIC = /^(-?)([1-9])(?:[.,](\d+))?([eE])(\+?)(\d{1,3})$/;
/** Programs print a double below 10^16 without an exponent. */
const PLAIN_DOUBLE_DIGITS = 16;

/**
 * Restores an integer that was written as a floating-point number: `101.0` and `1.01E+02` give `101`.
 * @returns any other text unchanged; undefined if digits may have been lost, as in `1.10101E+17`
 */
export function restoredInteger(text: string): string | undefined {
	const integer = MAYBE_THOUSANDS.test(text) ? undefined : ZERO_DECIMALS.exec(text)?.[1];
	if (integer !== undefined) return isRoundedDouble(integer.replace("-", "")) ? undefined : integer;
	const scientific = SCIENTIFIC.exec(text);
	return scientific === null ? text : fromScientific(scientific);
}

/** From 2^53 on, doubles skip the odd integers, so an even one may be a rounded neighbor. */
function isRoundedDouble(digits: string): boolean {
	return digits.length === PLAIN_DOUBLE_DIGITS && BigInt(digits) >= 2n ** 53n && BigInt(digits) % 2n === 0n;
}

function fromScientific([text, sign, first, decimals = "", letter, plus, power]: string[]):
	| string
	| undefined {
	const exponent = Number(power);
	// `1E5` is a code, and `1.2345E+02` is not an integer.
	if ((plus === "" && decimals === "") || /[1-9]/.test(decimals.slice(exponent))) return text;
	const integer = `${sign}${first}${decimals.slice(0, exponent).padEnd(exponent, "0")}`;
	// Spreadsheets round in this notation. R (`1e+05`) and Java (`1.234E7`) only omit zeros.
	const isWhole = decimals.length >= exponent || plus === "" || (letter === "e" && decimals === "");
	return isWhole && Number.isSafeInteger(Number(integer)) ? integer : undefined;
}

/** Removes the zeros that begin a group of digits, except after a decimal mark: `AB-007` gives `AB-7`. */
export function withoutLeadingZeros(text: string): string {
	return text.replace(/(?<![\d.,])0+(?=\d)/g, "");
}

const DIGIT = /\p{Nd}/u;

/** Writes the decimal digits of any script as 0 to 9. Unicode encodes each script's digits in order, from zero. */
export function withAsciiDigits(text: string): string {
	return text.replace(/[^\P{Nd}0-9]/gu, (digit) => {
		const code = digit.codePointAt(0) as number;
		let before = 0;
		while (DIGIT.test(String.fromCodePoint(code - before - 1))) before++;
		return String(before % 10);
	});
}
