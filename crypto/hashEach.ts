/**
 * The hashes of hash.ts for many messages of one shape, such as one for each neighbour in a cohort: four at a time in
 * WebAssembly (hashLanes.wat), for a third of what a call of node:crypto for each takes. Constant in time.
 */
import { type Column, column, columnOf, rowOf, textColumn } from "./columns.ts";
import { AlthingError } from "./error.ts";
import { domainField, encodedField, fieldPrefix, hashFields, hmacSha256, sha256 } from "./hash.ts";
import { HASH_LANES_BYTES } from "./hashLanesBytes.ts";
import { type WasmGlobal, wasmInstance } from "./wasmModule.ts";

/** Of every message: the same bytes, or a row of its own. */
export type MessagePart = Uint8Array | Column;
/** Of every list of fields: the same one, or one of its own. Texts are ASCII and of one length. */
export type EachField = MessagePart | string | number | readonly string[] | readonly number[];

const DIGEST_BYTES = 32;
const BLOCK_BYTES = 64;
/** Fewer messages do not earn back what compiling the kernel takes; nor, once that is done, what calling it does. */
const LEAST_TO_COMPILE = 16;
const LEAST_TOGETHER = 4;
/** Of a message, and from one row to the next: what the kernel has room for. */
const MOST_BYTES = 384;
/** The kernel copies 16 bytes at a time. */
const SLACK_BYTES = 16;

/**
 * {@link sha256} of each of so many messages.
 * @returns rows of 32 bytes without a gap
 * @throws AlthingError `crypto.bad_length` for a column with too few rows
 */
export function sha256OfEach(count: number, ...parts: readonly MessagePart[]): Column {
	let sizeBytes = 0;
	let fits = true;
	for (const part of parts) {
		sizeBytes += sizeOf(part);
		if (part instanceof Uint8Array) continue;
		fits &&= part.strideBytes <= MOST_BYTES;
		// Or the kernel would hash what it was given before.
		if (count > 0) rowOf(part, count - 1);
	}
	if (areFew(count) || !fits || sizeBytes > MOST_BYTES)
		return oneByOne(count, (i) => sha256(...parts.map((part) => rowIn(part, i))));
	lanes ??= new Lanes();
	return lanes.hash(count, [...parts, paddingOf(sizeBytes)]);
}

/**
 * {@link hashFields} of each of so many lists.
 * @throws AlthingError `crypto.bad_length` | `crypto.bad_field`
 */
export function hashFieldsOfEach(count: number, domain: string, ...fields: readonly EachField[]): Column {
	if (areFew(count))
		return oneByOne(count, (i) => hashFields(domain, ...fields.map((field) => fieldIn(field, i))));
	return sha256OfEach(count, domainField(domain), ...fields.flatMap(encoded));
}

/**
 * {@link hmacSha256} of each of so many messages.
 * @param keys of at most 64 bytes
 * @throws AlthingError `crypto.bad_length`
 */
export function hmacOfEach(count: number, keys: MessagePart, ...parts: readonly MessagePart[]): Column {
	if (sizeOf(keys) > BLOCK_BYTES)
		throw new AlthingError("crypto.bad_length", `These keys have at most ${BLOCK_BYTES} bytes.`);
	if (areFew(count))
		return oneByOne(count, (i) => hmacSha256(rowIn(keys, i), ...parts.map((part) => rowIn(part, i))));
	const masked =
		keys instanceof Uint8Array
			? column(new Uint8Array(keys), keys.length, 0)
			: column(new Uint8Array(keys.bytes), keys.sizeBytes, keys.strideBytes);
	const rest = BLOCK_BYTES - masked.sizeBytes;
	flip(masked.bytes, 0x36);
	const inner = sha256OfEach(count, masked, new Uint8Array(rest).fill(0x36), ...parts);
	flip(masked.bytes, 0x36 ^ 0x5c);
	const outer = sha256OfEach(count, masked, new Uint8Array(rest).fill(0x5c), inner);
	masked.bytes.fill(0);
	inner.bytes.fill(0);
	return outer;
}

function flip(bytes: Uint8Array, bits: number): void {
	for (let i = 0; i < bytes.length; i++) bytes[i] = (bytes[i] as number) ^ bits;
}

function areFew(count: number): boolean {
	return count < (lanes === undefined ? LEAST_TO_COMPILE : LEAST_TOGETHER);
}

function oneByOne(count: number, digestOf: (row: number) => Uint8Array): Column {
	const digests = new Uint8Array(count * DIGEST_BYTES);
	for (let i = 0; i < count; i++) digests.set(digestOf(i), i * DIGEST_BYTES);
	return column(digests, DIGEST_BYTES);
}

function sizeOf(part: MessagePart): number {
	return part instanceof Uint8Array ? part.length : part.sizeBytes;
}

function rowIn(part: MessagePart, row: number): Uint8Array {
	return part instanceof Uint8Array ? part : rowOf(part, row);
}

function fieldIn(field: EachField, row: number): Uint8Array | string | number {
	if (typeof field !== "object" || field instanceof Uint8Array) return field;
	const value = "bytes" in field ? rowOf(field, row) : field[row];
	if (value === undefined) throw new AlthingError("crypto.bad_length", `A field has no row ${row}.`);
	return value;
}

function encoded(field: EachField): MessagePart[] {
	if (typeof field !== "object" || field instanceof Uint8Array) return [encodedField(field)];
	if ("bytes" in field) return [fieldPrefix("bytes", field.sizeBytes), field];
	if (typeof field[0] === "string") {
		const texts = textColumn(field as readonly string[]);
		return [fieldPrefix("text", texts.sizeBytes), texts];
	}
	const numbers = field.map(encodedField);
	return [columnOf(numbers, numbers[0]?.length ?? 0)];
}

const paddings: Uint8Array[] = [];

/** What follows a message of this size (FIPS 180-4, section 5.1.1): a one, zeros, and its bits in eight bytes. */
function paddingOf(sizeBytes: number): Uint8Array {
	const known = paddings[sizeBytes];
	if (known !== undefined) return known;
	const padding = new Uint8Array(BLOCK_BYTES * Math.ceil((sizeBytes + 9) / BLOCK_BYTES) - sizeBytes);
	padding[0] = 0x80;
	new DataView(padding.buffer).setUint32(padding.length - 4, 8 * sizeBytes);
	paddings[sizeBytes] = padding;
	return padding;
}

interface Kernel {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly mostMessages: WasmGlobal;
	readonly digestsAt: WasmGlobal;
	readonly givenAt: WasmGlobal;
	spread(count: number, pitch: number, place: number, sizeBytes: number, strideBytes: number): void;
	hash(count: number, pitch: number, sizeBytes: number): void;
	wipe(givenBytes: number, messageBytes: number): void;
}

/** This thread's. Everything is synchronous, so callers never find it in use. */
let lanes: Lanes | undefined;

class Lanes {
	readonly #kernel = wasmInstance<Kernel>(HASH_LANES_BYTES);
	readonly #most = this.#kernel.mostMessages.value;
	readonly #given = new Uint8Array(this.#kernel.memory.buffer, this.#kernel.givenAt.value);
	readonly #digests = new Uint8Array(this.#kernel.memory.buffer, this.#kernel.digestsAt.value);

	/** @param parts of whole blocks together */
	hash(count: number, parts: readonly MessagePart[]): Column {
		const sizeBytes = parts.reduce((size, part) => size + sizeOf(part), 0);
		const pitch = sizeBytes + SLACK_BYTES;
		const digests = new Uint8Array(count * DIGEST_BYTES);
		let givenBytes = 0;
		for (let first = 0; first < count; first += this.#most) {
			const some = Math.min(this.#most, count - first);
			let place = 0;
			for (const part of parts) {
				const stride = part instanceof Uint8Array ? 0 : part.strideBytes;
				const size = sizeOf(part);
				const rows =
					part instanceof Uint8Array
						? part
						: part.bytes.subarray(first * stride, (first + some - 1) * stride + size);
				this.#given.set(rows);
				this.#kernel.spread(some, pitch, place, size, stride);
				givenBytes = Math.max(givenBytes, rows.length);
				place += size;
			}
			this.#kernel.hash(some, pitch, sizeBytes);
			digests.set(this.#digests.subarray(0, some * DIGEST_BYTES), first * DIGEST_BYTES);
		}
		this.#kernel.wipe(givenBytes, Math.min(this.#most, count) * pitch);
		return column(digests, DIGEST_BYTES);
	}
}
