/**
 * Composition without a full FFT. A composition of many steps is smooth, so only its lowest few dozen
 * frequencies are significant. These are summed directly from the nodes, and the tail of the composed
 * distribution is one geometric series per frequency. The cost is independent of the grid size.
 *
 * A smaller transform proves that the other frequencies are negligible. Let f be the characteristic function
 * of a distribution with variance v. Then |f|^2 is that of the difference of two independent copies, so
 * g = 1 - |f|^2 satisfies 0 <= g, g'' <= 2v and |g'| <= sqrt(4 v g). Hence sqrt(g) is Lipschitz with constant
 * sqrt(v).
 */
import { type Tilted, tiltedMasses } from "./convolution.ts";
import { type Complexes, conjugatePosition, fftOf, folded } from "./fft.ts";

/**
 * Frequencies whose composed modulus is below e^-50 are dropped. Even 2^20 of them sum to less than 1e-15.
 */
const CUT = 50;
/**
 * The fraction of the required decay that the Lipschitz bound may lose between two frequencies of the smaller
 * transform.
 */
const LIPSCHITZ_SHARE = 0.3;
/** The number of frequencies between exact rotations, which limits the accumulated error. */
const BLOCK = 32;
/** With more terms per grid point, the full FFT is faster. */
const TERMS_PER_POINT = 12;

/** The lowest frequencies of one composed distribution on a window of `size` points. */
interface Spectrum {
	/** Frequencies 0, 1, ..., with phases relative to index 0 of the distribution. */
	readonly re: Float64Array;
	readonly im: Float64Array;
	readonly size: number;
}

/**
 * Composes both families on the window of `size` points from `firstIndex`. Returns undefined if there are too
 * many significant frequencies. Each part must have the same indices in both families.
 */
export function lowTails(
	families: Families,
	firstIndex: number,
	tilt: number,
	spacing: number,
	size: number,
): [SpectralTail, SpectralTail] | undefined {
	const spectra = lowSpectra(families, spacing, size);
	if (spectra === undefined) return undefined;
	const [upper, lower] = spectra;
	return [
		new SpectralTail(upper, firstIndex, tilt, spacing),
		new SpectralTail(lower, firstIndex, tilt, spacing),
	];
}

type Families = readonly [readonly Tilted[], readonly Tilted[]];

function lowSpectra(families: Families, spacing: number, size: number): [Spectrum, Spectrum] | undefined {
	const masses = families.map((parts) => parts.map((tilted) => tiltedMasses(tilted, spacing)));
	const moments = families.map((parts, f) =>
		parts.map(({ part }, i) => massAndDeviation(part.distribution.index, masses[f]![i]!)),
	);
	const counts = families[0].map(({ part }) => part.count);
	const deviations = moments.map((parts) =>
		Math.sqrt(parts.reduce((sum, { deviation }, i) => sum + counts[i]! * deviation * deviation, 0)),
	);
	let points = 256;
	const wanted = (Math.PI * Math.max(...deviations)) / (LIPSCHITZ_SHARE * Math.sqrt(2 * CUT));
	while (points < wanted) points *= 2;
	if (!(points <= size / 8)) return undefined;

	// For each family, a lower bound on -log |f| of the composition at each frequency.
	const loss = [new Float64Array(points / 2 + 1), new Float64Array(points / 2 + 1)] as const;
	const fft = fftOf(points);
	for (const [i, count] of counts.entries()) {
		const { index } = families[0][i]!.part.distribution;
		const re = folded(index, masses[0]![i]!, points);
		const im = folded(index, masses[1]![i]!, points);
		fft.forward(re, im);
		for (let position = 0; position < points; position++) {
			const frequency = reversed(position, points);
			if (frequency > points / 2) continue;
			const mirror = conjugatePosition(position);
			const ar = re[position]!;
			const ai = im[position]!;
			const br = re[mirror]!;
			const bi = im[mirror]!;
			const upper = 0.25 * ((ar + br) ** 2 + (ai - bi) ** 2);
			const lower = 0.25 * ((ai + bi) ** 2 + (br - ar) ** 2);
			loss[0][frequency] = loss[0][frequency]! + count * leastLoss(upper, moments[0]![i]!, points);
			loss[1][frequency] = loss[1][frequency]! + count * leastLoss(lower, moments[1]![i]!, points);
		}
	}
	let first = points / 2 + 1;
	while (first > 0 && loss[0][first - 1]! >= CUT && loss[1][first - 1]! >= CUT) first--;
	const frequencies = Math.ceil(((first + 0.5) * size) / points) + 1;
	const nodes = families[0].reduce((sum, { part }) => sum + part.distribution.index.length, 0);
	if (frequencies > size / 2 || frequencies * nodes > TERMS_PER_POINT * size) return undefined;

	const spectra = [0, 1].map(() => ({
		re: new Float64Array(frequencies).fill(1),
		im: new Float64Array(frequencies),
		size,
	}));
	for (const [i, count] of counts.entries()) {
		const { index } = families[0][i]!.part.distribution;
		const [own, other] = [masses[0]![i]!, masses[1]![i]!];
		const center = index[own.reduce((most, mass, k) => (mass > own[most]! ? k : most), 0)]!;
		const sums = differencesFromOne(index, [own, other], center, frequencies, size);
		for (const f of [0, 1]) {
			multiplyPower(spectra[f]!, sums[f]!, moments[f]![i]!.mass, center, count);
		}
	}
	return [spectra[0]!, spectra[1]!];
}

/**
 * Bounds -log |f| of the normalized distribution from below, within half a step of a frequency with
 * |f|^2 = `square`.
 */
function leastLoss(
	square: number,
	{ mass, deviation }: { readonly mass: number; readonly deviation: number },
	points: number,
): number {
	// A family without mass has a zero spectrum.
	if (!(mass > 0)) return CUT;
	const root = Math.sqrt(Math.max(0, 1 - square / (mass * mass))) - (deviation * Math.PI) / points;
	return root > 0 ? -0.5 * Math.log1p(-Math.min(root * root, 1 - 1e-12)) : 0;
}

function massAndDeviation(index: Float64Array, masses: Float64Array): { mass: number; deviation: number } {
	// Use compensated summation, because the mass is raised to the power of the count.
	let mass = 0;
	let missing = 0;
	let first = 0;
	for (let k = 0; k < masses.length; k++) {
		const value = masses[k]! - missing;
		const sum = mass + value;
		missing = sum - mass - value;
		mass = sum;
		first += masses[k]! * index[k]!;
	}
	const mean = first / mass;
	let second = 0;
	for (let k = 0; k < masses.length; k++) second += masses[k]! * (index[k]! - mean) ** 2;
	return mass > 0 ? { mass, deviation: Math.sqrt(second / mass) } : { mass: 0, deviation: 0 };
}

/** Returns the frequency at a position of a transform in bit-reversed order. */
export function reversed(position: number, points: number): number {
	let result = 0;
	for (let bit = 1, mirror = points >> 1; bit < points; bit <<= 1, mirror >>= 1) {
		if ((position & bit) !== 0) result |= mirror;
	}
	return result;
}

/**
 * For each family and frequency k, sums mass (e^(-2 pi i k (index - center) / size) - 1) over the nodes.
 * Subtracting 1 before summing preserves the precision of small values.
 */
function differencesFromOne(
	index: Float64Array,
	masses: readonly [Float64Array, Float64Array],
	center: number,
	frequencies: number,
	size: number,
): [Complexes, Complexes] {
	const [own, other] = masses;
	const ownRe = new Float64Array(frequencies);
	const ownIm = new Float64Array(frequencies);
	const otherRe = new Float64Array(frequencies);
	const otherIm = new Float64Array(frequencies);
	for (let n = 0; n < index.length; n++) {
		const distance = index[n]! - center;
		const a = own[n]!;
		const b = other[n]!;
		if (distance === 0 || (a === 0 && b === 0)) continue;
		const turn = (-2 * Math.PI * (distance % size)) / size;
		const half = Math.sin(0.5 * turn);
		const stepRe = -2 * half * half;
		const stepIm = Math.sin(turn);
		for (let start = 0; start < frequencies; start += BLOCK) {
			const angle = (-2 * Math.PI * ((distance * start) % size)) / size;
			const sine = Math.sin(0.5 * angle);
			let re = -2 * sine * sine;
			let im = Math.sin(angle);
			const end = Math.min(start + BLOCK, frequencies);
			for (let k = start; k < end; k++) {
				ownRe[k] = ownRe[k]! + a * re;
				ownIm[k] = ownIm[k]! + a * im;
				otherRe[k] = otherRe[k]! + b * re;
				otherIm[k] = otherIm[k]! + b * im;
				// (1 + u)(1 + step) - 1.
				const next = re + stepRe + (re * stepRe - im * stepIm);
				im = im + stepIm + (re * stepIm + im * stepRe);
				re = next;
			}
		}
	}
	return [
		{ re: ownRe, im: ownIm },
		{ re: otherRe, im: otherIm },
	];
}

/** Multiplies the spectrum by (mass + difference)^count, with the phase shifted back to index 0. */
function multiplyPower(
	{ re, im, size }: Spectrum,
	difference: Complexes,
	mass: number,
	center: number,
	count: number,
): void {
	const shift = multipliedModulo(center, count, size);
	for (let k = 0; k < re.length; k++) {
		const x = difference.re[k]! / mass;
		const y = difference.im[k]! / mass;
		const logModulus = count * (Math.log(mass) + 0.5 * Math.log1p(2 * x + x * x + y * y));
		const modulus = mass > 0 ? Math.exp(logModulus) : 0;
		if (!(modulus > 0)) {
			re[k] = im[k] = 0;
			continue;
		}
		const phase = count * Math.atan2(y, 1 + x) - (2 * Math.PI * ((k * shift) % size)) / size;
		const cos = modulus * Math.cos(phase);
		const sin = modulus * Math.sin(phase);
		const real = re[k]! * cos - im[k]! * sin;
		im[k] = re[k]! * sin + im[k]! * cos;
		re[k] = real;
	}
}

/** a b mod size, for integers a and b >= 0 whose product may have more than 53 bits; 0 <= result < size < 2^26. */
function multipliedModulo(a: number, b: number, size: number): number {
	let factor = a % size;
	if (factor < 0) factor += size;
	let result = 0;
	for (let rest = b; rest > 0; rest = Math.floor(rest / 2)) {
		if (rest % 2 === 1) result = (result + factor) % size;
		factor = (2 * factor) % size;
	}
	return result;
}

/** Computes exponentially weighted tail sums over a window directly from a spectrum. */
export class SpectralTail {
	readonly #spectrum: Spectrum;
	readonly #tilt: number;
	readonly #spacing: number;
	/** For each frequency, 1 / (1 - e^(-rate) z) at both rates, where z rotates by one index. */
	readonly #slow: Complexes;
	readonly #fast: Complexes;
	/** The spectrum relative to the window's first index, with positive and negative frequencies combined. */
	readonly #re: Float64Array;
	readonly #im: Float64Array;

	/** @param firstIndex the window covers the indices from firstIndex to firstIndex + size - 1 */
	constructor(spectrum: Spectrum, firstIndex: number, tilt: number, spacing: number) {
		const { re, im, size } = spectrum;
		this.#spectrum = spectrum;
		this.#tilt = tilt;
		this.#spacing = spacing;
		this.#slow = inverses(re.length, size, tilt * spacing);
		this.#fast = inverses(re.length, size, (tilt + 1) * spacing);
		this.#re = new Float64Array(re.length);
		this.#im = new Float64Array(re.length);
		for (let k = 0; k < re.length; k++) {
			const angle = (2 * Math.PI * ((k * (firstIndex % size)) % size)) / size;
			const weight = (k === 0 ? 1 : 2) / size;
			const cos = weight * Math.cos(angle);
			const sin = weight * Math.sin(angle);
			this.#re[k] = re[k]! * cos - im[k]! * sin;
			this.#im[k] = re[k]! * sin + im[k]! * cos;
		}
	}

	/**
	 * Sum over j >= from of mass_j e^(-tilt (l_j - l_from)) (1 - share e^(l_from - l_j)), counted from the
	 * first index of the window.
	 */
	excess(from: number, share: number): number {
		const { size } = this.#spectrum;
		const left = size - from;
		if (left <= 0) return 0;
		const slowRate = this.#tilt * this.#spacing;
		const fastRate = (this.#tilt + 1) * this.#spacing;
		const slowEnd = Math.exp(-slowRate * left);
		const fastEnd = Math.exp(-fastRate * left);
		const slowSum = slowRate === 0 ? left : Math.expm1(-slowRate * left) / Math.expm1(-slowRate);
		const fastSum = Math.expm1(-fastRate * left) / Math.expm1(-fastRate);
		let sum = this.#re[0]! * (slowSum - share * fastSum);
		const slow = this.#slow;
		const fast = this.#fast;
		for (let k = 1; k < this.#re.length; k++) {
			const angle = (2 * Math.PI * ((k * from) % size)) / size;
			const cos = Math.cos(angle);
			const sin = Math.sin(angle);
			// (z^from - e^(-rate left)) / (1 - e^(-rate) z): a geometric series that ends with the window.
			const real =
				(cos - slowEnd) * slow.re[k]! -
				sin * slow.im[k]! -
				share * ((cos - fastEnd) * fast.re[k]! - sin * fast.im[k]!);
			const imaginary =
				(cos - slowEnd) * slow.im[k]! +
				sin * slow.re[k]! -
				share * ((cos - fastEnd) * fast.im[k]! + sin * fast.re[k]!);
			sum += this.#re[k]! * real - this.#im[k]! * imaginary;
		}
		return sum;
	}
}

/** Returns 1 / (1 - e^(-rate) z^k) for z = e^(2 pi i / size). Frequency 0 is unused. */
export function inverses(frequencies: number, size: number, rate: number): Complexes {
	const re = new Float64Array(frequencies);
	const im = new Float64Array(frequencies);
	const fall = Math.exp(-rate);
	for (let k = 1; k < frequencies; k++) {
		const half = Math.sin((Math.PI * k) / size);
		const x = -Math.expm1(-rate) + 2 * fall * half * half;
		const y = -fall * Math.sin((2 * Math.PI * k) / size);
		const norm = x * x + y * y;
		re[k] = x / norm;
		im[k] = -y / norm;
	}
	return { re, im };
}
