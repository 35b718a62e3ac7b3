/**
 * A single-pass canonical CBOR decoder. It rejects non-canonical forms as it reads, so it never re-encodes to
 * compare. The canonical form is the one `encodeCanonical` writes: shortest integers and floats, whole
 * numbers as integers, and text keys sorted by their encodings.
 */
const MAJOR = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5 } as const;
/** The approximate length up to which a loop is faster than native decoding. */
const SHORT_TEXT = 24;
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * V8 stores typed arrays up to this size on its heap. Passing one to native code, or accessing its `buffer`
 * or a `subarray`, allocates a buffer, which costs ten times as much as reading it.
 */
export const SHORT_BYTES = 64;

/**
 * Whether byte strings longer than {@link SHORT_BYTES} are copied. A view keeps the whole input alive, and
 * the input must not change.
 */
export type ByteStrings = "copies" | "views";

/** @throws Error explaining why the bytes are not the canonical encoding of a single value */
export function readCanonical(
	bytes: Uint8Array,
	maximumDepth: number,
	byteStrings: ByteStrings,
	maxItems: number,
): unknown {
	const reader = new Reader(bytes, byteStrings, maxItems);
	const value = reader.value(maximumDepth);
	reader.end();
	return value;
}

class Reader {
	readonly #bytes: Uint8Array;
	readonly #view: DataView;
	readonly #byteStrings: ByteStrings;
	#at = 0;
	#itemsLeft: number;

	constructor(bytes: Uint8Array, byteStrings: ByteStrings, maxItems: number) {
		this.#itemsLeft = maxItems;
		this.#byteStrings = byteStrings;
		this.#bytes = bytes;
		this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
	}

	end(): void {
		if (this.#at !== this.#bytes.length) throw new Error("bytes follow its value");
	}

	/** @param depth the remaining nesting allowance for arrays and maps */
	value(depth: number): unknown {
		const initial = this.#byte();
		const major = initial >> 5;
		const minor = initial & 31;
		if (major === 7) return this.#simple(minor);
		const size = this.#argument(minor);
		switch (major) {
			case MAJOR.unsigned:
				return size;
			case MAJOR.negative:
				return negative(size);
			case MAJOR.bytes:
				return size > SHORT_BYTES && this.#byteStrings === "views"
					? this.#bytes.subarray(this.#take(size), this.#at)
					: this.#bytes.slice(this.#take(size), this.#at);
			case MAJOR.text:
				return this.#text(size);
			case MAJOR.array:
				return this.#array(size, depth);
			case MAJOR.map:
				return this.#map(size, depth);
			default:
				throw new Error("it has a tag");
		}
	}

	#countItems(size: number | bigint): void {
		this.#itemsLeft -= Number(size);
		if (this.#itemsLeft < 0) throw new Error("it has too many items");
	}

	#array(size: number | bigint, depth: number): unknown[] {
		requireDepth(depth);
		this.#countItems(size);
		const values: unknown[] = [];
		for (let i = 0; i < size; i++) values.push(this.value(depth - 1));
		return values;
	}

	#map(size: number | bigint, depth: number): object {
		requireDepth(depth);
		this.#countItems(size);
		const values: Record<string, unknown> = {};
		let previousAt = 0;
		let previousEnd = 0;
		for (let i = 0; i < size; i++) {
			const keyAt = this.#at;
			const initial = this.#byte();
			if (initial >> 5 !== MAJOR.text) throw new Error("a key is not text");
			const key = this.#text(this.#argument(initial & 31));
			if (i > 0 && !this.#isBefore(previousAt, previousEnd, keyAt, this.#at))
				throw new Error("its keys are repeated or out of order");
			previousAt = keyAt;
			previousEnd = this.#at;
			const value = this.value(depth - 1);
			// A plain assignment would set the object's prototype.
			if (key === "__proto__")
				Object.defineProperty(values, key, { value, configurable: true, enumerable: true, writable: true });
			else values[key] = value;
		}
		return values;
	}

	/**
	 * Whether one encoded key sorts before another. Encodings start with the length, so shorter keys come
	 * first.
	 */
	#isBefore(at: number, end: number, otherAt: number, otherEnd: number): boolean {
		const bytes = this.#bytes;
		for (let i = 0; at + i < end && otherAt + i < otherEnd; i++) {
			const difference = bytes[at + i]! - bytes[otherAt + i]!;
			if (difference !== 0) return difference < 0;
		}
		return false;
	}

	#text(size: number | bigint): string {
		const bytes = this.#bytes;
		const from = this.#take(size);
		const end = this.#at;
		if (end - from > SHORT_TEXT) return utf8.decode(bytes.subarray(from, end));
		let text = "";
		for (let at = from; at < end; at++) {
			const byte = bytes[at] as number;
			if (byte > 127) return utf8.decode(bytes.subarray(from, end));
			text += String.fromCharCode(byte);
		}
		return text;
	}

	/** Reads the argument of a data item: its value or its length. */
	#argument(minor: number): number | bigint {
		if (minor < 24) return minor;
		const at = this.#at;
		switch (minor) {
			case 24:
				return shortest(this.#byte(), 24);
			case 25:
				this.#skip(2);
				return shortest(this.#view.getUint16(at), 2 ** 8);
			case 26:
				this.#skip(4);
				return shortest(this.#view.getUint32(at), 2 ** 16);
			case 27: {
				this.#skip(8);
				const high = this.#view.getUint32(at);
				shortest(high, 1);
				const value = high * 2 ** 32 + this.#view.getUint32(at + 4);
				return value <= Number.MAX_SAFE_INTEGER ? value : this.#view.getBigUint64(at);
			}
			default:
				throw new Error("it has an indefinite or reserved length");
		}
	}

	#simple(minor: number): boolean | null | number {
		const at = this.#at;
		switch (minor) {
			case 20:
				return false;
			case 21:
				return true;
			case 22:
				return null;
			case 25:
				this.#skip(2);
				return half(this.#view.getUint16(at));
			case 26:
				this.#skip(4);
				return single(this.#view.getFloat32(at), this.#view.getUint32(at));
			case 27: {
				this.#skip(8);
				const value = fraction(this.#view.getFloat64(at));
				if (Math.fround(value) === value) throw new Error("a number could be shorter");
				return value;
			}
			default:
				throw new Error("it holds a value that has no encoding here");
		}
	}

	#byte(): number {
		const byte = this.#bytes[this.#at];
		if (byte === undefined) throw new Error("it ends too early");
		this.#at += 1;
		return byte;
	}

	#skip(size: number): void {
		if (size > this.#bytes.length - this.#at) throw new Error("it ends too early");
		this.#at += size;
	}

	/** Skips `size` bytes and returns their offset. */
	#take(size: number | bigint): number {
		const at = this.#at;
		this.#skip(Number(size));
		return at;
	}
}

function requireDepth(depth: number): void {
	if (depth === 0) throw new Error("it is nested too deeply");
}

function shortest(value: number, least: number): number {
	if (value < least) throw new Error("a number could be shorter");
	return value;
}

function negative(value: number | bigint): number | bigint {
	const result = -1n - BigInt(value);
	return result >= Number.MIN_SAFE_INTEGER ? Number(result) : result;
}

/** Rejects floats that are not finite, and safe integers, which must be encoded as integers. */
function fraction(value: number): number {
	if (!Number.isFinite(value)) throw new Error("it holds a number that is not finite");
	if (Number.isSafeInteger(value)) throw new Error("a whole number is written as a float");
	return value;
}

function half(bits: number): number {
	const exponent = (bits >> 10) & 31;
	const mantissa = bits & 1023;
	if (exponent === 31) return fraction(Number.POSITIVE_INFINITY);
	const sign = bits & 0x8000 ? -1 : 1;
	if (exponent > 0) return fraction(sign * (1024 + mantissa) * 2 ** (exponent - 25));
	// Among subnormal half floats, the encoder writes only powers of two.
	if ((mantissa & (mantissa - 1)) !== 0) throw new Error("a number has another encoding");
	return fraction(sign * mantissa * 2 ** -24);
}

function single(value: number, bits: number): number {
	const exponent = ((bits >> 23) & 255) - 127;
	const mantissa = bits & 0x7fffff;
	const isHalf =
		exponent >= -14 ? exponent <= 15 && (mantissa & 0x1fff) === 0 : exponent >= -24 && mantissa === 0;
	if (isHalf) throw new Error("a number could be shorter");
	return fraction(value);
}
