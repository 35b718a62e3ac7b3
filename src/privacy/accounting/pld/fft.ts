/**
 * A radix-2 FFT for convolving privacy loss distributions. Complex vectors are stored as separate real and
 * imaginary parts.
 */
export interface Complexes {
	readonly re: Float64Array;
	readonly im: Float64Array;
}

/**
 * An in-place complex FFT whose size is a power of two. The spectrum stays in bit-reversed order between the
 * forward and inverse transforms. Convolution treats all frequencies alike, and the permutation would take a
 * third of the time.
 */
export class Fft {
	readonly size: number;
	/** The cosines and sines of -2 pi i / size, for i < size / 2. */
	readonly cos: Float64Array;
	readonly sin: Float64Array;

	/** @param size a power of two, >= 2 */
	constructor(size: number) {
		this.size = size;
		this.cos = new Float64Array(size / 2);
		this.sin = new Float64Array(size / 2);
		for (let i = 0; i < size / 2; i++) {
			const angle = (-2 * Math.PI * i) / size;
			this.cos[i] = Math.cos(angle);
			this.sin[i] = Math.sin(angle);
		}
	}

	/** Natural order in, bit-reversed out. */
	forward(re: Float64Array, im: Float64Array): void {
		for (let half = this.size >> 1; half >= 1; half >>= 1) this.#split(re, im, half);
	}

	/** Bit-reversed order in, natural out, divided by the size. */
	inverse(re: Float64Array, im: Float64Array): void {
		for (let half = 1; half < this.size; half <<= 1) this.#join(re, im, half);
		for (const values of [re, im]) multiply(values, 1 / this.size);
	}

	/** The butterflies between positions `half` apart. */
	#split(re: Float64Array, im: Float64Array, half: number): void {
		const { cos, sin } = this;
		const stride = cos.length / half;
		for (let i = 0; i < cos.length; i++) {
			const j = i & (half - 1);
			const a = 2 * i - j;
			const b = a + half;
			const wr = cos[j * stride]!;
			const wi = sin[j * stride]!;
			const dr = re[a]! - re[b]!;
			const di = im[a]! - im[b]!;
			re[a] = re[a]! + re[b]!;
			im[a] = im[a]! + im[b]!;
			re[b] = dr * wr - di * wi;
			im[b] = dr * wi + di * wr;
		}
	}

	/** Inverts {@link #split}, up to a factor of two. */
	#join(re: Float64Array, im: Float64Array, half: number): void {
		const { cos, sin } = this;
		const stride = cos.length / half;
		for (let i = 0; i < cos.length; i++) {
			const j = i & (half - 1);
			const a = 2 * i - j;
			const b = a + half;
			const wr = cos[j * stride]!;
			const wi = -sin[j * stride]!;
			const tr = re[b]! * wr - im[b]! * wi;
			const ti = re[b]! * wi + im[b]! * wr;
			re[b] = re[a]! - tr;
			im[b] = im[a]! - ti;
			re[a] = re[a]! + tr;
			im[a] = im[a]! + ti;
		}
	}
}

function multiply(values: Float64Array, factor: number): void {
	for (let i = 0; i < values.length; i++) values[i]! *= factor;
}

/** Wraps the masses onto a circle of `points` positions, a power of two. */
export function folded(index: Float64Array, masses: Float64Array, points: number): Float64Array {
	const array = new Float64Array(points);
	for (let k = 0; k < index.length; k++) array[index[k]! & (points - 1)]! += masses[k]!;
	return array;
}

/**
 * Returns the position of frequency -k in bit-reversed order, given that of k. Each block [2^m, 2^(m+1)) maps
 * to itself in reverse. Positions 0 and 1 (frequencies 0 and size/2) are fixed.
 */
export function conjugatePosition(position: number): number {
	if (position < 2) return position;
	const block = 1 << (31 - Math.clz32(position));
	return 3 * block - 1 - position;
}

const ffts = new Map<number, Fft>();

/** Returns the transform of a size. Twiddle factors are cached for sizes up to 2^20. */
export function fftOf(size: number): Fft {
	let fft = ffts.get(size);
	if (fft === undefined) {
		fft = new Fft(size);
		if (size <= 1 << 20) ffts.set(size, fft);
	}
	return fft;
}
