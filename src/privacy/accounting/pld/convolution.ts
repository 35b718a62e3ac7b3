/**
 * Convolves grid distributions by FFT. The upper and lower families share one complex transform, as its real
 * and imaginary parts.
 */
import type { ComposedPart } from "./cumulants.ts";
import { type Complexes, conjugatePosition, fftOf, folded } from "./fft.ts";

export interface Tilted {
	readonly part: ComposedPart;
	/** Masses are multiplied by exp(tilt * loss - logNorm). */
	readonly tilt: number;
	readonly logNorm: number;
}

/**
 * Composes the parts of each family, storing index J at position J mod `size`. Each part must have the same
 * count in both families. Frequencies with a relative modulus below e^-60 are dropped.
 */
export function convolved(
	families: readonly [readonly Tilted[], readonly Tilted[]],
	spacing: number,
	size: number,
): [Float64Array, Float64Array] {
	const fft = fftOf(size);
	const spectrum = () => ({ re: new Float64Array(size), im: new Float64Array(size) });
	const products = [spectrum(), spectrum()] as const;
	const onCircle = (tilted: Tilted) =>
		folded(tilted.part.distribution.index, tiltedMasses(tilted, spacing), size);
	for (const [i, tilted] of families[0].entries()) {
		const both = { re: onCircle(tilted), im: onCircle(families[1][i]!) };
		fft.forward(both.re, both.im);
		multiplyPowers(products[0], products[1], both, tilted.part.count, i === 0);
	}
	const { re, im } = spectrum();
	writeJoined(products[0], products[1], re, im);
	fft.inverse(re, im);
	return [re, im];
}

/**
 * Separates the two real sequences' spectra from `both`, and multiplies each product by the power of its own
 * spectrum.
 */
function multiplyPowers(
	one: Complexes,
	other: Complexes,
	both: Complexes,
	count: number,
	first: boolean,
): void {
	const { re, im } = both;
	for (let position = 0; position < re.length; position++) {
		const mirror = conjugatePosition(position);
		if (mirror < position) continue;
		const ar = re[position]!;
		const ai = im[position]!;
		const br = re[mirror]!;
		const bi = im[mirror]!;
		multiplyPower(one.re, one.im, position, 0.5 * (ar + br), 0.5 * (ai - bi), count, first);
		multiplyPower(other.re, other.im, position, 0.5 * (ai + bi), 0.5 * (br - ar), count, first);
	}
}

/** Writes the full spectrum of one + i other, given half of each real sequence's spectrum. */
function writeJoined(one: Complexes, other: Complexes, re: Float64Array, im: Float64Array): void {
	for (let position = 0; position < re.length; position++) {
		const mirror = conjugatePosition(position);
		if (mirror < position) continue;
		const ar = one.re[position]!;
		const ai = one.im[position]!;
		const br = other.re[position]!;
		const bi = other.im[position]!;
		// For a frequency that is its own negative, the last write wins.
		re[mirror] = ar + bi;
		im[mirror] = br - ai;
		re[position] = ar - bi;
		im[position] = ai + br;
	}
}

/** Returns the exponentially tilted masses of a part. */
export function tiltedMasses({ part, tilt, logNorm }: Tilted, spacing: number): Float64Array {
	const { index, mass } = part.distribution;
	if (tilt === 0) return mass;
	// Use a single exponential, because the mass or the factor alone could overflow or underflow.
	return mass.map((m, k) =>
		m === 0
			? 0
			: Math.sign(m) * Math.exp(Math.log(Math.abs(m)) + tilt * (part.offset + index[k]! * spacing) - logNorm),
	);
}

/** Multiplies the product at `position` by (re + i im)^count, or initializes it if `first`. */
function multiplyPower(
	productRe: Float64Array,
	productIm: Float64Array,
	position: number,
	re: number,
	im: number,
	count: number,
	first: boolean,
): void {
	let powerRe = 0;
	let powerIm = 0;
	const square = re * re + im * im;
	if (square > 0 && 0.5 * count * Math.log(square) > -60) {
		powerRe = 1;
		let baseRe = re;
		let baseIm = im;
		for (let exponent = count; ;) {
			if (exponent % 2 === 1) {
				const t = powerRe * baseRe - powerIm * baseIm;
				powerIm = powerRe * baseIm + powerIm * baseRe;
				powerRe = t;
			}
			exponent = Math.floor(exponent / 2);
			if (exponent === 0) break;
			const t = (baseRe - baseIm) * (baseRe + baseIm);
			baseIm = 2 * baseRe * baseIm;
			baseRe = t;
		}
	}
	if (first) {
		productRe[position] = powerRe;
		productIm[position] = powerIm;
	} else {
		const t = productRe[position]! * powerRe - productIm[position]! * powerIm;
		productIm[position] = productRe[position]! * powerIm + productIm[position]! * powerRe;
		productRe[position] = t;
	}
}
