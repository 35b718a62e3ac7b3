/**
 * The prime fields used for MPC: 2^61 - 1 and 2^127 - 1.
 *
 * A vector is a BigUint64Array with `words` words per element, low word first, always reduced to [0, p).
 * Matrices are row-major. Operations on elements execute the same instructions for all values (p61.wat,
 * p127.wat), except for conversions to and from integers. Factors, weights and points are public integers.
 * All methods are synchronous and modify no argument except `into`.
 */
import { createCipheriv, createSecretKey } from "node:crypto";
import { invert } from "@noble/curves/abstract/modular.js";
import { BoundedMap } from "../../boundedMap.ts";
import { AlthingError } from "../../error.ts";
import { P61_KERNEL } from "../../kernels/p61Bytes.ts";
import { P127_KERNEL } from "../../kernels/p127Bytes.ts";
import { type WasmGlobal, type WasmKernel, wasmInstance } from "../../kernels/wasmModule.ts";
import { randomBytes } from "../../primitives/random.ts";

/**
 * `p61` suits counts, sums and other exact integers. `p127` has room for fixed-point numbers and comparisons.
 */
export type FieldName = "p61" | "p127";

interface Kernel {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly leftAt: WasmGlobal;
	readonly rightAt: WasmGlobal;
	readonly totalAt: WasmGlobal;
	add(count: number, stride: number): void;
	subtract(count: number, stride: number): void;
	multiply(count: number, stride: number): void;
	multiplyAdd(count: number, stride: number): void;
	squareRepeatedly(count: number, times: number): void;
	multiplyMatrices(rows: number, inner: number, columns: number): void;
	addBits(rows: number, bytes: number, stride: number, maskLow: bigint, maskHigh: bigint): void;
	reduceBits(count: number): void;
	splitBits(count: number, first: number, bits: number): void;
	shiftRight(count: number, shift: number): void;
	countUnreduced(count: number): number;
	fromDoubles(count: number): void;
}

type PairOperation = "add" | "subtract" | "multiply";

/**
 * The size in words of the kernel's left operand. The right operand and the total are eight times as large.
 */
const LEFT_WORDS = 4096;
const RIGHT_WORDS = 8 * LEFT_WORDS;
/** Bytes of each vector per pass. Not a power of two, so that rows map to different cache sets. */
const COMBINED_BYTES = 2016;
const COMBINED_ROWS = 128;
/** The cache size for inverses and weights. */
const REMEMBERED = 1000;
/** Elements shared per chunk. Their polynomials need `threshold` times as much memory. */
const SHARED_AT_ONCE = 4096;

export class Field {
	readonly name: FieldName;
	/** The number of 64-bit words per element. */
	readonly words: 1 | 2;
	readonly modulus: bigint;
	readonly #source: WasmKernel;
	readonly #constants = new BoundedMap<string | bigint, unknown>(REMEMBERED);
	#kernel: Kernel | undefined;
	#left = new BigUint64Array();
	#factors = new Uint32Array();
	#right = new BigUint64Array();
	#rightBytes = new Uint8Array();
	#total = new BigUint64Array();

	constructor(name: FieldName, words: 1 | 2, modulus: bigint, source: WasmKernel) {
		this.name = name;
		this.words = words;
		this.modulus = modulus;
		this.#source = source;
	}

	add(a: BigUint64Array, b: BigUint64Array): BigUint64Array {
		return this.#eachPair(a, b, "add");
	}

	subtract(a: BigUint64Array, b: BigUint64Array): BigUint64Array {
		return this.#eachPair(a, b, "subtract");
	}

	/** Multiplies element-wise. */
	multiply(a: BigUint64Array, b: BigUint64Array): BigUint64Array {
		return this.#eachPair(a, b, "multiply");
	}

	scale(a: BigUint64Array, factor: bigint): BigUint64Array {
		return this.#eachWith(a, factor, "multiply");
	}

	/** Adds a constant to every element. */
	addConstant(a: BigUint64Array, constant: bigint): BigUint64Array {
		return this.#eachWith(a, constant, "add");
	}

	/** into += factor a, in place. */
	addScaled(into: BigUint64Array, a: BigUint64Array, factor: bigint): void {
		this.#requireLength(a, this.lengthOf(into));
		const kernel = this.#start();
		const isSum = factor === 1n;
		if (!isSum) this.#right.set(this.fromIntegers([factor]));
		const operate = (count: number, at: number) => {
			const some = into.subarray(at, at + LEFT_WORDS);
			(isSum ? this.#right : this.#total).set(some);
			if (isSum) kernel.add(count, 8 * this.words);
			else kernel.multiplyAdd(count, 0);
		};
		this.#each(a, operate, into);
	}

	/** Sums each run of `group` consecutive elements. */
	sums(a: BigUint64Array, group: number): BigUint64Array {
		const ones = this.fromIntegers(new Array<number>(group).fill(1));
		return this.matmul(a, ones, this.lengthOf(a) / group, group, 1);
	}

	/** Multiplies a (rows x inner) by b (inner x columns). */
	matmul(a: BigUint64Array, b: BigUint64Array, rows: number, inner: number, columns: number): BigUint64Array {
		this.#requireLength(b, inner * columns);
		const width = columns * this.words;
		const product = new BigUint64Array(rows * width);
		this.#multiplyMatrices(a, rows, inner, columns, {
			read: (to, row, count, first, end) => {
				if (end - first === width) to.set(b.subarray(row * width, (row + count) * width));
				else
					for (let i = 0; i < count; i++)
						to.set(b.subarray((row + i) * width + first, (row + i) * width + end), i * (end - first));
			},
			write: (from, row, count, first, end) => {
				if (end - first === width) product.set(from.subarray(0, count * width), row * width);
				else
					for (let i = 0; i < count; i++)
						product.set(from.subarray(i * (end - first), (i + 1) * (end - first)), (row + i) * width + first);
			},
		});
		return product;
	}

	/**
	 * Returns one of the two values of 1 / sqrt(a) for each public element.
	 * @throws AlthingError `crypto.bad_value` if an element is zero or not a square
	 */
	inverseRoots(a: BigUint64Array): BigUint64Array {
		// a^((p - 3) / 4) is a square root of 1 / a. Because p + 1 is a power of two, the exponent is all ones in
		// binary.
		const exponentBits = this.modulus.toString(2).length - 2;
		let power = a;
		let bits = 1;
		for (const digit of exponentBits.toString(2).slice(1)) {
			power = this.multiply(this.#squared(power, bits), power);
			bits *= 2;
			if (digit === "1") {
				power = this.multiply(this.#squared(power, 1), a);
				bits++;
			}
		}
		const squares = this.multiply(this.#squared(power, 1), a);
		if (!squares.every((word, i) => word === (i % this.words === 0 ? 1n : 0n)))
			throw new AlthingError("crypto.bad_value", `An element of ${this.name} is zero or not a square.`);
		return power;
	}

	/** Returns random elements from the system CSPRNG, each within statistical distance 2^-61 of uniform. */
	random(length: number): BigUint64Array {
		return this.#fromBits(randomBytes(8 * this.words * length));
	}

	/**
	 * Like {@link random}, but from the AES-256-CTR keystream (NIST SP 800-38A) whose counter block starts with
	 * `counter` as a big-endian 64-bit integer. Use each counter of a key for one vector only.
	 * @param key 32 secret bytes
	 * @throws AlthingError `crypto.bad_key`
	 */
	expand(key: Uint8Array, counter: number, length: number): BigUint64Array {
		if (key.length !== 32 || !Number.isSafeInteger(counter) || counter < 0)
			throw new AlthingError(
				"crypto.bad_key",
				`Expansion requires a 32-byte key and a non-negative integer counter, not ${key.length} bytes and ${counter}.`,
			);
		const block = Buffer.alloc(16);
		block.writeBigUInt64BE(BigInt(counter));
		const cipher = createCipheriv("aes-256-ctr", createSecretKey(key), block);
		return this.#fromBits(cipher.update(new Uint8Array(8 * this.words * length)));
	}

	/**
	 * Shamir-shares each element. Any degree + 1 parties can reconstruct it, and fewer learn nothing.
	 * @returns each party's shares; party i gets the evaluations at i + 1
	 */
	share(secrets: BigUint64Array, degree: number, parties: number): BigUint64Array[] {
		if (!(degree >= 0 && degree < parties))
			throw new AlthingError(
				"crypto.bad_value",
				`A secret that requires ${degree + 1} shares cannot be shared among ${parties} parties.`,
			);
		const powers = this.#remembered(`share ${degree} ${parties}`, () => {
			const points = Array.from({ length: parties }, (_, i) => i + 1);
			return this.#transposed(this.powers(points, degree + 1), degree + 1);
		});
		const shares = Array.from({ length: parties }, () => new BigUint64Array(secrets.length));
		const chunk = SHARED_AT_ONCE * this.words;
		for (let at = 0; at < secrets.length; at += chunk) {
			const constants = secrets.subarray(at, at + chunk);
			const length = this.lengthOf(constants);
			const coefficients = [constants];
			for (let k = 0; k < degree; k++) coefficients.push(this.random(length));
			for (const [i, values] of this.combinations(coefficients, powers).entries())
				(shares[i] as BigUint64Array).set(values, at);
		}
		return shares;
	}

	/**
	 * Returns the Lagrange weights at x. For f of degree below the number of points, f(x) is the weighted sum
	 * of f at those points.
	 */
	weightsAt(x: number | bigint, points: readonly number[]): readonly bigint[] {
		const p = this.modulus;
		return this.#remembered(`weights ${x} ${points.join()}`, () => {
			const differences = points.map((point) => BigInt(x) - BigInt(point));
			// Prefix and suffix products of the differences avoid any inversion that depends on x.
			const before = [1n];
			for (const difference of differences) before.push(((before.at(-1) as bigint) * difference) % p);
			const weights = new Array<bigint>(points.length);
			let behind = 1n;
			for (const [i, denominator] of [...this.#denominators(points).entries()].reverse()) {
				weights[i] = this.#residue((((before[i] as bigint) * behind) % p) * denominator);
				behind = (behind * (differences[i] as bigint)) % p;
			}
			return weights;
		});
	}

	/**
	 * Returns the Vandermonde matrix of public points, with one row per power (from 0) and one column per
	 * point.
	 */
	powers(points: readonly number[], count: number): BigUint64Array {
		let row = points.map(() => 1n);
		const rows = [row];
		while (rows.length < count) {
			row = row.map((power, i) => (power * BigInt(points[i] as number)) % this.modulus);
			rows.push(row);
		}
		return this.fromIntegers(rows.flat());
	}

	/**
	 * Returns a weighted sum of vectors. Fastest with small weights, such as those for interpolation at zero.
	 */
	combine(vectors: readonly BigUint64Array[], weights: readonly bigint[]): BigUint64Array {
		const small = weights.map((weight) => Number(this.#centred(this.#residue(weight))));
		if (vectors.length === 0 || small.some((weight) => Math.abs(weight) >= 2 ** 31))
			return this.combinations(vectors, this.fromIntegers(weights))[0] as BigUint64Array;
		const sum = new BigUint64Array((vectors[0] as BigUint64Array).length);
		for (const vector of vectors) this.#requireLength(vector, this.lengthOf(sum));
		const bytes = vectors.map(
			({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength),
		);
		this.addBits(sum, bytes, small);
		return sum;
	}

	/**
	 * Returns several linear combinations of the same vectors.
	 * @param weights a matrix with one row per result and one column per vector
	 */
	combinations(vectors: readonly BigUint64Array[], weights: BigUint64Array): BigUint64Array[] {
		const [first] = vectors;
		if (first === undefined) throw new AlthingError("crypto.bad_length", "There are no vectors to combine.");
		const columns = this.lengthOf(first);
		for (const vector of vectors) this.#requireLength(vector, columns);
		const rows = this.lengthOf(weights) / vectors.length;
		const combined = Array.from({ length: rows }, () => new BigUint64Array(first.length));
		this.#multiplyMatrices(weights, rows, vectors.length, columns, {
			read: (to, row, count, start, end) => {
				for (let i = 0; i < count; i++)
					to.set((vectors[row + i] as BigUint64Array).subarray(start, end), i * (end - start));
			},
			write: (from, row, count, start, end) => {
				for (let i = 0; i < count; i++)
					(combined[row + i] as BigUint64Array).set(
						from.subarray(i * (end - start), (i + 1) * (end - start)),
						start,
					);
			},
		});
		return combined;
	}

	/**
	 * Adds a weighted sum of unreduced vectors, typically keystreams, to `into`.
	 * @param vectors little-endian, 8 (p61) or 16 (p127) bytes per element; the top 3 bits (p61) or top bit
	 *   (p127) are ignored
	 * @param factors between -2^31 and 2^31
	 * @param mask the bits of each element to use
	 */
	addBits(
		into: BigUint64Array,
		vectors: readonly Uint8Array[],
		factors: readonly number[],
		mask = this.modulus,
	): void {
		const kernel = this.#start();
		const bytes = 8 * into.length;
		const [maskLow, maskHigh] = [BigInt.asUintN(64, mask), this.words === 1 ? mask : mask >> 64n];
		const stride = COMBINED_BYTES * Math.max(1, Math.floor(COMBINED_ROWS / vectors.length));
		for (let at = 0; at < bytes; at += stride) {
			const width = Math.min(stride, bytes - at);
			this.#total.set(into.subarray(at / 8, (at + width) / 8));
			let rows = 0;
			let sumOfFactors = 0;
			for (const [i, vector] of vectors.entries()) {
				const factor = factors[i] as number;
				const size = Math.abs(factor);
				if (rows === COMBINED_ROWS || sumOfFactors + size >= 2 ** 31) {
					kernel.addBits(rows, width, stride, maskLow, maskHigh);
					rows = 0;
					sumOfFactors = 0;
				}
				this.#rightBytes.set(
					width === vector.length ? vector : vector.subarray(at, at + width),
					rows * stride,
				);
				this.#factors[2 * rows] = size;
				this.#factors[2 * rows + 1] = factor < 0 ? 2 ** 32 - 1 : 0;
				sumOfFactors += size;
				rows++;
			}
			if (rows > 0) kernel.addBits(rows, width, stride, maskLow, maskHigh);
			into.set(this.#total.subarray(0, width / 8), at / 8);
		}
	}

	/** Returns `count` bits of each element, starting at bit `first`, as field elements, lowest first. */
	splitBits(a: BigUint64Array, first: number, count: number): BigUint64Array {
		if (!(first >= 0 && count > 0 && first + count <= 64 * this.words))
			throw new AlthingError(
				"crypto.bad_value",
				`${this.name} has no bits ${first} to ${first + count - 1}.`,
			);
		const kernel = this.#start();
		const bits = new BigUint64Array(a.length * count);
		const step = this.words * Math.floor(LEFT_WORDS / count);
		for (let at = 0; at < a.length; at += step) {
			const some = a.subarray(at, at + step);
			this.#left.set(some);
			kernel.splitBits(this.lengthOf(some), first, count);
			bits.set(this.#total.subarray(0, some.length * count), at * count);
		}
		return bits;
	}

	/** Treats the elements as integers in [0, p), divides them by 2^shift and rounds down. */
	shiftRight(a: BigUint64Array, shift: number): BigUint64Array {
		if (!(shift >= 0 && shift < 64 * this.words - 1))
			throw new AlthingError(
				"crypto.bad_value",
				`Elements of ${this.name} cannot be shifted by ${shift} bits.`,
			);
		const kernel = this.#start();
		return this.#each(a, (count) => kernel.shiftRight(count, shift));
	}

	/** Encodes a vector as little-endian, with 8 or 16 bytes per element. */
	encode(a: BigUint64Array): Uint8Array {
		return new Uint8Array(a.slice().buffer);
	}

	/**
	 * Parses and validates a received vector.
	 * @param length the expected number of elements
	 * @throws AlthingError `crypto.bad_length`; `crypto.bad_value` if an element is not below p
	 */
	decode(bytes: Uint8Array, length: number): BigUint64Array {
		if (bytes.length !== 8 * this.words * length)
			throw new AlthingError(
				"crypto.bad_length",
				`${length} elements of ${this.name} have ${8 * this.words * length} bytes, not ${bytes.length}.`,
			);
		const decoded = new BigUint64Array(Uint8Array.from(bytes).buffer);
		const kernel = this.#start();
		for (let at = 0; at < decoded.length; at += LEFT_WORDS) {
			const some = decoded.subarray(at, at + LEFT_WORDS);
			this.#left.set(some);
			if (kernel.countUnreduced(this.lengthOf(some)) > 0)
				throw new AlthingError("crypto.bad_value", `An element of ${this.name} is not below its modulus.`);
		}
		return decoded;
	}

	/**
	 * Converts integers to field elements. Not constant time.
	 * @param values any integers, including negative ones
	 */
	fromIntegers(values: readonly (bigint | number)[]): BigUint64Array {
		const elements = new BigUint64Array(values.length * this.words);
		for (const [i, value] of values.entries()) {
			const residue = this.#residue(BigInt(value));
			elements[i * this.words] = residue;
			if (this.words === 2) elements[2 * i + 1] = residue >> 64n;
		}
		return elements;
	}

	/**
	 * Converts field elements to integers. Not constant time.
	 * @returns integers between -p / 2 and p / 2
	 */
	toIntegers(a: BigUint64Array): bigint[] {
		return Array.from({ length: this.lengthOf(a) }, (_, i) => {
			const low = a[i * this.words] as bigint;
			const value = this.words === 1 ? low : low + ((a[2 * i + 1] as bigint) << 64n);
			return this.#centred(value);
		});
	}

	/**
	 * Encodes numbers in fixed point: multiplies by `scale` and rounds to the nearest integer.
	 * @throws AlthingError `crypto.bad_value` if a result's absolute value reaches 2^60 (p61) or 2^63 (p127)
	 */
	fromFloat64(values: Float64Array, scale: number): BigUint64Array {
		const limit = this.words === 1 ? 2 ** 60 : 2 ** 63;
		const scaled = values.map((value) => Math.round(value * scale));
		if (!scaled.every((value) => Math.abs(value) < limit))
			throw new AlthingError(
				"crypto.bad_value",
				`A number scaled by ${scale} must be below ${limit} in absolute value to be encoded in ${this.name}.`,
			);
		const kernel = this.#start();
		const elements = new BigUint64Array(values.length * this.words);
		const words = new BigUint64Array(scaled.buffer);
		const step = LEFT_WORDS / this.words;
		for (let at = 0; at < words.length; at += step) {
			const some = words.subarray(at, at + step);
			this.#left.set(some);
			kernel.fromDoubles(some.length);
			elements.set(this.#total.subarray(0, some.length * this.words), at * this.words);
		}
		return elements;
	}

	/** Returns the number of elements in a vector. */
	lengthOf(a: BigUint64Array): number {
		return a.length / this.words;
	}

	/**
	 * The inverse of a public integer.
	 * @throws AlthingError `crypto.bad_value` for zero
	 */
	invert(a: bigint): bigint {
		const residue = this.#residue(a);
		if (residue === 0n) throw new AlthingError("crypto.bad_value", "Zero has no inverse.");
		return this.#remembered(residue, () => invert(residue, this.modulus));
	}

	/** Returns the inverted denominators of the Lagrange weights. */
	#denominators(points: readonly number[]): readonly bigint[] {
		return this.#remembered(`denominators ${points.join()}`, () => {
			if (new Set(points).size < points.length)
				throw new AlthingError(
					"crypto.bad_value",
					`The interpolation points must be distinct: ${points.join(", ")}.`,
				);
			return points.map((point) =>
				this.invert(
					points.reduce(
						(product, other) =>
							other === point ? product : (product * BigInt(point - other)) % this.modulus,
						1n,
					),
				),
			);
		});
	}

	#transposed(matrix: BigUint64Array, rows: number): BigUint64Array {
		const { words } = this;
		const columns = this.lengthOf(matrix) / rows;
		const transposed = new BigUint64Array(matrix.length);
		for (let row = 0; row < rows; row++)
			for (let column = 0; column < columns; column++) {
				const at = (row * columns + column) * words;
				transposed.set(matrix.subarray(at, at + words), (column * rows + row) * words);
			}
		return transposed;
	}

	/** Memoizes public constants. */
	#remembered<Value>(key: string | bigint, compute: () => Value): Value {
		return this.#constants.getOrInsertComputed(key, compute) as Value;
	}

	#centred(residue: bigint): bigint {
		return residue > this.modulus >> 1n ? residue - this.modulus : residue;
	}

	#residue(value: bigint): bigint {
		const rest = value % this.modulus;
		return rest < 0n ? rest + this.modulus : rest;
	}

	#fromBits(bytes: Uint8Array): BigUint64Array {
		const aligned = bytes.byteOffset % 8 === 0 ? bytes : Uint8Array.from(bytes);
		const words = new BigUint64Array(aligned.buffer, aligned.byteOffset, aligned.length / 8);
		const kernel = this.#start();
		return this.#each(words, (count) => kernel.reduceBits(count));
	}

	/** a^(2^times) */
	#squared(a: BigUint64Array, times: number): BigUint64Array {
		const kernel = this.#start();
		return this.#each(a, (count) => kernel.squareRepeatedly(count, times));
	}

	#eachPair(a: BigUint64Array, b: BigUint64Array, operation: PairOperation): BigUint64Array {
		this.#requireLength(b, this.lengthOf(a));
		const kernel = this.#start();
		return this.#each(a, (count, at) => {
			this.#right.set(b.subarray(at, at + LEFT_WORDS));
			kernel[operation](count, 8 * this.words);
		});
	}

	#eachWith(a: BigUint64Array, b: bigint, operation: PairOperation): BigUint64Array {
		const kernel = this.#start();
		this.#right.set(this.fromIntegers([b]));
		return this.#each(a, (count) => kernel[operation](count, 0));
	}

	/** Runs `operate` block by block, and collects its results from the kernel's `total` area. */
	#each(
		a: BigUint64Array,
		operate: (count: number, at: number) => void,
		result: BigUint64Array = new BigUint64Array(a.length),
	): BigUint64Array {
		for (let at = 0; at < a.length; at += LEFT_WORDS) {
			const some = a.subarray(at, at + LEFT_WORDS);
			this.#left.set(some);
			operate(this.lengthOf(some), at);
			result.set(this.#total.subarray(0, some.length), at);
		}
		return result;
	}

	/** Multiplies matrices one tile at a time. */
	#multiplyMatrices(
		left: BigUint64Array,
		rows: number,
		inner: number,
		columns: number,
		right: RightMatrix,
	): void {
		if (!Number.isInteger(rows))
			throw new AlthingError(
				"crypto.bad_length",
				`${this.lengthOf(left)} elements cannot be divided into rows of ${inner}.`,
			);
		this.#requireLength(left, rows * inner);
		const kernel = this.#start();
		const { words } = this;
		const columnsAtOnce = Math.min(columns, words === 1 ? 512 : 128);
		const innerAtOnce = Math.min(inner, columnsAtOnce > 8 ? 64 : 512);
		const rowsAtOnce = Math.min(
			rows,
			Math.floor(LEFT_WORDS / words / Math.max(4, innerAtOnce)),
			Math.floor(RIGHT_WORDS / words / columnsAtOnce),
		);
		for (let column = 0; column < columns; column += columnsAtOnce) {
			const width = Math.min(columnsAtOnce, columns - column);
			for (let row = 0; row < rows; row += rowsAtOnce) {
				const height = Math.min(rowsAtOnce, rows - row);
				this.#total.fill(0n, 0, height * width * words);
				for (let k = 0; k < inner; k += innerAtOnce) {
					const depth = Math.min(innerAtOnce, inner - k);
					if (depth === inner)
						this.#left.set(left.subarray(row * inner * words, (row + height) * inner * words));
					else
						for (let i = 0; i < height; i++) {
							const at = (row + i) * inner + k;
							this.#left.set(left.subarray(at * words, (at + depth) * words), i * depth * words);
						}
					right.read(this.#right, k, depth, column * words, (column + width) * words);
					kernel.multiplyMatrices(height, depth, width);
				}
				right.write(this.#total, row, height, column * words, (column + width) * words);
			}
		}
	}

	#requireLength(a: BigUint64Array, length: number): void {
		if (a.length !== length * this.words)
			throw new AlthingError(
				"crypto.bad_length",
				`A vector has ${this.lengthOf(a)} elements of ${this.name}, but ${length} were expected.`,
			);
	}

	/** Returns this thread's kernel, creating it on first use. */
	#start(): Kernel {
		if (this.#kernel === undefined) {
			const kernel = wasmInstance<Kernel>(this.#source);
			const { buffer } = kernel.memory;
			this.#left = new BigUint64Array(buffer, kernel.leftAt.value, LEFT_WORDS);
			this.#factors = new Uint32Array(buffer, kernel.leftAt.value, 2 * LEFT_WORDS);
			this.#right = new BigUint64Array(buffer, kernel.rightAt.value, RIGHT_WORDS);
			this.#rightBytes = new Uint8Array(buffer, kernel.rightAt.value, 8 * RIGHT_WORDS);
			this.#total = new BigUint64Array(buffer, kernel.totalAt.value, RIGHT_WORDS);
			this.#kernel = kernel;
		}
		return this.#kernel;
	}
}

/** Reads and writes the tiles of a matrix product. Offsets within a row are in words. */
interface RightMatrix {
	/** Copies words `start` to `end` of `count` rows, beginning at `row`, into `to`. */
	readonly read: (to: BigUint64Array, row: number, count: number, start: number, end: number) => void;
	/** Stores a result tile that has the same layout. */
	readonly write: (from: BigUint64Array, row: number, count: number, start: number, end: number) => void;
}

export const FIELDS: Readonly<Record<FieldName, Field>> = {
	p61: new Field("p61", 1, 2n ** 61n - 1n, P61_KERNEL),
	p127: new Field("p127", 2, 2n ** 127n - 1n, P127_KERNEL),
};
