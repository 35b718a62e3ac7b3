/**
 * A single-pass canonical CBOR encoder: shortest integers and floats, whole numbers as integers, and text
 * keys sorted by their encodings. `readCanonical` accepts exactly this output.
 */
import { joined } from "./byteParts.ts";

/** A value that has a canonical CBOR encoding. */
export type Encodable =
	| null
	| boolean
	| number
	| bigint
	| string
	| Uint8Array
	| readonly Encodable[]
	| { readonly [key: string]: Encodable | undefined };

const MAJOR = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5 } as const;
const SIMPLE = { false: 0xf4, true: 0xf5, null: 0xf6, half: 0xf9, single: 0xfa, double: 0xfb } as const;
const FIRST_BYTES = 4096;
/** Buffers up to this size are reused by the next writer. */
const KEPT_BYTES = 2 ** 20;
/** Byte strings of at least this size become separate parts, and are not copied into the buffer. */
const OWN_PART_BYTES = 2 ** 16;
/** The approximate length up to which a loop is faster than native encoding. */
const SHORT_TEXT = 48;
const FEW_KEYS = 16;

/** @throws Error if part of the value cannot be encoded */
export function writeCanonical(value: Encodable): Uint8Array {
	const writer = new Writer();
	writer.value(value);
	return joined(writer.written());
}

/** Like {@link writeCanonical}, but returns parts that alias the value's long byte strings. */
export function writeCanonicalParts(value: Encodable): readonly Uint8Array[] {
	const writer = new Writer();
	writer.value(value);
	return writer.written();
}

/**
 * A zeroed buffer for reuse. A writer takes ownership of it, so a nested encoding started by a getter
 * allocates its own.
 */
let spare: Buffer | undefined;

class Writer {
	readonly #parts: Uint8Array[] = [];
	#bytes = spare ?? Buffer.alloc(FIRST_BYTES);
	#at = 0;

	constructor() {
		spare = undefined;
	}

	/** Finishes writing. Parts that do not alias the value are exact-size copies. */
	written(): readonly Uint8Array[] {
		this.#endPart();
		if (this.#bytes.length <= KEPT_BYTES) spare = this.#bytes;
		return this.#parts;
	}

	#endPart(): void {
		const part = new Uint8Array(this.#bytes.buffer, 0, this.#at);
		this.#parts.push(new Uint8Array(part));
		part.fill(0);
		this.#at = 0;
	}

	value(value: Encodable | undefined): void {
		if (typeof value === "string") this.#text(value);
		else if (typeof value === "number") this.#number(value);
		else if (value === null) this.#byte(SIMPLE.null);
		else if (typeof value === "boolean") this.#byte(value ? SIMPLE.true : SIMPLE.false);
		else if (typeof value === "bigint") this.#integer(value);
		else if (typeof value !== "object") throw new Error(`${typeof value} has no encoding`);
		else if (ArrayBuffer.isView(value)) this.#binary(value);
		else if (Array.isArray(value)) this.#array(value);
		else this.#map(value as { readonly [key: string]: Encodable | undefined });
	}

	#integer(value: number | bigint): void {
		if (value >= 0) this.#head(MAJOR.unsigned, value);
		else this.#head(MAJOR.negative, typeof value === "bigint" ? -1n - value : -1 - value);
	}

	#array(values: readonly Encodable[]): void {
		this.#head(MAJOR.array, values.length);
		for (const value of values) this.value(value);
	}

	#binary(value: ArrayBufferView): void {
		const bytes =
			value.constructor === Uint8Array
				? (value as Uint8Array)
				: new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
		this.#head(MAJOR.bytes, bytes.length);
		if (bytes.length >= OWN_PART_BYTES) {
			this.#endPart();
			this.#parts.push(bytes);
			return;
		}
		this.#reserve(bytes.length);
		this.#bytes.set(bytes, this.#at);
		this.#at += bytes.length;
	}

	#map(values: { readonly [key: string]: Encodable | undefined }): void {
		if (values.constructor !== Object) {
			const tag = Object.prototype.toString.call(values);
			if (tag !== "[object Object]") throw new Error(`${tag} has no encoding`);
		}
		const keys = Object.keys(values);
		let size = keys.length;
		for (const key of keys) if (values[key] === undefined) size -= 1;
		this.#head(MAJOR.map, size);
		for (const key of sorted(keys)) {
			const value = values[key];
			if (value === undefined) continue;
			this.#text(key);
			this.value(value);
		}
	}

	#text(text: string): void {
		if (text.length <= SHORT_TEXT && isAscii(text)) {
			this.#head(MAJOR.text, text.length);
			this.#reserve(text.length);
			const at = this.#at;
			const bytes = this.#bytes;
			for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
			this.#at = at + text.length;
			return;
		}
		const size = Buffer.byteLength(text);
		this.#head(MAJOR.text, size);
		this.#reserve(size);
		this.#at += this.#bytes.write(text, this.#at);
	}

	#number(value: number): void {
		if (Number.isSafeInteger(value)) {
			this.#integer(value);
			return;
		}
		if (!Number.isFinite(value)) throw new Error(`${value} is not a finite number`);
		this.#reserve(9);
		if (Math.fround(value) !== value) {
			this.#byte(SIMPLE.double);
			this.#at = this.#bytes.writeDoubleBE(value, this.#at);
			return;
		}
		const half = halfOf(value);
		this.#byte(half === undefined ? SIMPLE.single : SIMPLE.half);
		this.#at =
			half === undefined
				? this.#bytes.writeFloatBE(value, this.#at)
				: this.#bytes.writeUInt16BE(half, this.#at);
	}

	/** Writes a data item's initial byte and its shortest argument. */
	#head(major: number, size: number | bigint): void {
		this.#reserve(9);
		const bytes = this.#bytes;
		const type = major << 5;
		if (size < 24) bytes[this.#at++] = type | Number(size);
		else if (size < 2 ** 8) {
			bytes[this.#at++] = type | 24;
			bytes[this.#at++] = Number(size);
		} else if (size < 2 ** 16) {
			bytes[this.#at++] = type | 25;
			this.#at = bytes.writeUInt16BE(Number(size), this.#at);
		} else if (size < 2 ** 32) {
			bytes[this.#at++] = type | 26;
			this.#at = bytes.writeUInt32BE(Number(size), this.#at);
		} else {
			bytes[this.#at++] = type | 27;
			this.#at = bytes.writeBigUInt64BE(BigInt(size), this.#at);
		}
	}

	#byte(byte: number): void {
		this.#reserve(1);
		this.#bytes[this.#at++] = byte;
	}

	#reserve(size: number): void {
		const needed = this.#at + size;
		if (needed <= this.#bytes.length) return;
		const grown = Buffer.alloc(Math.max(needed + FIRST_BYTES, 2 * this.#bytes.length));
		grown.set(this.#bytes.subarray(0, this.#at));
		this.#bytes = grown;
	}
}

function isAscii(text: string): boolean {
	for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 127) return false;
	return true;
}

/** Sorts in place. For a few keys, insertion sort beats the setup cost of `sort`. */
function sorted(keys: string[]): string[] {
	if (keys.length > FEW_KEYS || !keys.every(isAscii)) return keys.sort(byEncoding);
	for (let i = 1; i < keys.length; i++) {
		const key = keys[i] as string;
		let at = i;
		for (; at > 0 && byAscii(key, keys[at - 1] as string) < 0; at--) keys[at] = keys[at - 1] as string;
		keys[at] = key;
	}
	return keys;
}

function byAscii(a: string, b: string): number {
	return a.length - b.length || (a < b ? -1 : 1);
}

/** Orders keys as their encodings would sort: by length, then by bytes. */
function byEncoding(a: string, b: string): number {
	if (isAscii(a) && isAscii(b)) return byAscii(a, b);
	const [first, second] = [Buffer.from(a), Buffer.from(b)];
	return first.length - second.length || Buffer.compare(first, second);
}

/**
 * Returns the float16 bits of a float32, or undefined if it has none. Among subnormals, only powers of two
 * qualify.
 */
function halfOf(value: number): number | undefined {
	const magnitude = Math.abs(value);
	const sign = value < 0 ? 0x8000 : 0;
	if (magnitude >= 2 ** 16 || magnitude < 2 ** -24) return undefined;
	const exponent = Math.floor(Math.log2(magnitude));
	if (exponent < -14) return magnitude === 2 ** exponent ? sign | (2 ** (exponent + 24)) : undefined;
	const mantissa = (magnitude / 2 ** exponent - 1) * 1024;
	return Number.isInteger(mantissa) ? sign | ((exponent + 15) << 10) | mantissa : undefined;
}
