/**
 * Exponentials, logarithms and powers that give every node the same bits. `Math.exp`, `Math.log` and `**` are not exactly
 * rounded, and their last bits differ between processors and engines. These functions use only +, -, *, / and square
 * roots. `exp` and `log` follow fdlibm (Sun Microsystems, 1993), and err by less than one unit in the last place.
 */

/** ln 2 in two parts. The first has 32 significant bits, so its multiples are exact. */
const LN2_HIGH = 0.6931471803691238;
const LN2_LOW = 1.9082149292705877e-10;

const E1 = 0.16666666666666602;
const E2 = -0.0027777777777015593;
const E3 = 6.613756321437934e-5;
const E4 = -1.6533902205465252e-6;
const E5 = 4.1381367970572385e-8;

const L1 = 0.6666666666666735;
const L2 = 0.3999999999940942;
const L3 = 0.2857142874366239;
const L4 = 0.22222198432149784;
const L5 = 0.1818357216161805;
const L6 = 0.15313837699209373;
const L7 = 0.14798198605116586;

const LEAST_NORMAL = 2.2250738585072014e-308;
/** Integer powers up to this are computed by multiplication. */
const MAX_MULTIPLIED = 64;

const bits = new DataView(new ArrayBuffer(8));
const POWERS_OF_TWO = Float64Array.from({ length: 2046 }, (_, index) => 2 ** (index - 1022));

/** @param exponent an integer from -1022 to 1023 */
function twoTo(exponent: number): number {
	return POWERS_OF_TWO[exponent + 1022]!;
}

export function exp(x: number): number {
	if (!(x < 710)) return x + Number.POSITIVE_INFINITY;
	if (x < -746) return 0;
	if (Math.abs(x) < 2 ** -28) return 1 + x;
	if (x === 1) return Math.E;
	const k = (x * Math.LOG2E + (x < 0 ? -0.5 : 0.5)) | 0;
	const high = x - k * LN2_HIGH;
	const low = k * LN2_LOW;
	const r = high - low;
	const t = r * r;
	const c = r - t * (E1 + t * (E2 + t * (E3 + t * (E4 + t * E5))));
	const y = 1 - (low - (r * c) / (2 - c) - high);
	return Math.abs(k) < 1022 ? y * twoTo(k) : y * twoTo(k >> 1) * twoTo(k - (k >> 1));
}

export function log(x: number): number {
	if (!(x > 0)) return x === 0 ? Number.NEGATIVE_INFINITY : Number.NaN;
	if (x === Number.POSITIVE_INFINITY) return x;
	const shift = x < LEAST_NORMAL ? 54 : 0;
	bits.setFloat64(0, shift === 0 ? x : x * twoTo(shift));
	// Writes x as 2^k (1 + f), with 1 + f between √2 / 2 and √2.
	const top = bits.getUint32(0);
	const fraction = top & 0xfffff;
	const carry = (fraction + 0x95f64) & 0x100000;
	const k = (top >> 20) - 1023 - shift + (carry >> 20);
	bits.setUint32(0, fraction | (carry ^ 0x3ff00000));
	const f = bits.getFloat64(0) - 1;
	if (((fraction + 2) & 0xfffff) < 3) return k * LN2_HIGH - (f * f * (0.5 - (1 / 3) * f) - k * LN2_LOW - f);
	const s = f / (2 + f);
	const z = s * s;
	const w = z * z;
	const rest = z * (L1 + w * (L3 + w * (L5 + w * L7))) + w * (L2 + w * (L4 + w * L6));
	if (fraction < 0x6147a || fraction > 0x6b851) return k * LN2_HIGH - (s * (f - rest) - k * LN2_LOW - f);
	const halfSquare = 0.5 * f * f;
	return k * LN2_HIGH - (halfSquare - (s * (halfSquare + rest) + k * LN2_LOW) - f);
}

/** Returns log(1 + x), which is accurate for small x too. */
export function log1p(x: number): number {
	const sum = 1 + x;
	return sum > 0 && Number.isFinite(sum) ? log(sum) + (x - (sum - 1)) / sum : log(sum);
}

/** Is exact at powers of two. */
export function log2(x: number): number {
	const whole = Math.round(log(x) * Math.LOG2E);
	return Math.abs(whole) <= 1022 ? whole + log(x / twoTo(whole)) * Math.LOG2E : log(x) * Math.LOG2E;
}

/** Is exact at powers of ten. */
export function log10(x: number): number {
	const whole = Math.round(log(x) * Math.LOG10E);
	return Math.abs(whole) <= 307 ? whole + log(x / Number(`1e${whole}`)) * Math.LOG10E : log(x) * Math.LOG10E;
}

/** Returns `base ** exponent`, with a relative error below 1e-12 unless it underflows. */
export function pow(base: number, exponent: number): number {
	if (Number.isInteger(exponent) && Math.abs(exponent) <= MAX_MULTIPLIED) {
		let product = 1;
		for (let left = Math.abs(exponent), factor = base; left > 0; left >>= 1, factor *= factor)
			if (left & 1) product *= factor;
		return exponent < 0 ? 1 / product : product;
	}
	// The language defines these results exactly.
	if (base === 0 || !Number.isFinite(base) || !Number.isFinite(exponent)) return base ** exponent;
	if (exponent === 0.5) return Math.sqrt(base);
	if (base < 0 && Number.isInteger(exponent)) return (exponent % 2 === 0 ? 1 : -1) * pow(-base, exponent);
	return exp(exponent * log(base));
}
