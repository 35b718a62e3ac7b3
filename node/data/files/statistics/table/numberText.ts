/** Writes numbers as Python and NumPy do, because the text of a registered dataset must never change. */

const MIN_NORMAL_FLOAT32 = 2 ** -126;

/** Writes the shortest text that reads back as the same double, as Python's `repr`. */
export function formatDouble(value: number): string {
	const size = Math.abs(value);
	if (size < 1e-4 || !(size < 1e16)) return respellExponential(value.toExponential());
	return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** Writes the shortest text that reads back as the same 32-bit float, as NumPy 2.3 and later. */
export function formatFloat32(value: number): string {
	if (!Number.isFinite(value)) return formatDouble(value);
	const size = Math.abs(value);
	const shortest = Math.sign(value) * shortenFloat32(size);
	return size < 1e-4 || size >= 1e6 ? respellExponential(shortest.toExponential()) : formatDouble(shortest);
}

/** Writes seven digits and an exponent, as C's `%e`. */
export function formatExponential(value: number): string {
	return respellExponential(roundToDigits(value, 7));
}

export function roundHalfToEven(value: number): number {
	const rounded = Math.round(value);
	return rounded - value === 0.5 && rounded % 2 !== 0 ? rounded - 1 : rounded;
}

function respellExponential(text: string): string {
	return text.replace(/e[+-](?=\d$)/, "$&0").replace("Infinity", "inf");
}

function shortenFloat32(size: number): number {
	// A normal float that needs fewer than six digits rounds to those, followed by zeros.
	for (let digits = size < MIN_NORMAL_FLOAT32 ? 1 : 6; ; digits++) {
		const text = roundToDigits(size, digits);
		const nearest = Number(text);
		if (Math.fround(nearest) === size) return nearest;
		// Floats are twice as far apart above a power of two as below it, so the decimal above may still fit.
		if (nearest < size && Number.isInteger(Math.log2(size))) {
			const step = 10 ** (Number(text.split("e")[1]) - digits + 1);
			const above = Number((nearest + step).toPrecision(digits));
			if (Math.fround(above) === size) return above;
		}
	}
}

/** Like `toExponential`, but a tie goes to the even digit. */
function roundToDigits(value: number, digits: number): string {
	const longer = value.toExponential(digits);
	const mayBeTie = /[02468]\.?5e/.test(longer) && Number(longer) === value;
	if (mayBeTie && value.toExponential(100).replace(/0*e/, "e") === longer)
		return longer.replace(/\.?5e/, "e");
	return value.toExponential(digits - 1);
}
