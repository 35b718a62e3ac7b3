/** Real and imaginary parts. */
export interface Complexes {
	readonly re: Float64Array;
	readonly im: Float64Array;
}

/**
 * Complex FFT of a power of two, in place. The forward transform leaves its output in bit-reversed
 * order and the inverse takes it so: between them every frequency is treated alike, and the
 * permutation would cost a third of the time.
 */
export class Fft {
	readonly size: number;
	/** Of the angles -2 pi i / size, for i < size / 2. */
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

	/** Undoes {@link #split}, but for a factor of two. */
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

/** The masses on a circle of `points` positions, a power of two. */
export function folded(index: Float64Array, masses: Float64Array, points: number): Float64Array {
	const array = new Float64Array(points);
	for (let k = 0; k < index.length; k++) array[index[k]! & (points - 1)]! += masses[k]!;
	return array;
}

/**
 * Where the frequency -k stands, given that k stands at `position`, in bit-reversed order. Blocks
 * [2^m, 2^(m+1)) map to themselves, reversed; 0 and 1 (frequencies 0 and size/2) to themselves.
 */
export function conjugatePosition(position: number): number {
	if (position < 2) return position;
	const block = 1 << (31 - Math.clz32(position));
	return 3 * block - 1 - position;
}

const ffts = new Map<number, Fft>();

/** The transform of a size, its twiddles computed once. Large ones are not kept. */
export function fftOf(size: number): Fft {
	let fft = ffts.get(size);
	if (fft === undefined) {
		fft = new Fft(size);
		if (size <= 1 << 20) ffts.set(size, fft);
	}
	return fft;
}
