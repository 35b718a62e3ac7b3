/**
 * Encodes floating-point vectors as little-endian bytes, the only form in which they are hashed, stored and
 * exported.
 */
import { AlthingError } from "../../crypto/error.ts";

/** Whether the host byte order matches the stored one, which saves a copy of each vector. */
const IS_LITTLE_ENDIAN = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1;

/** Encodes each value as 4 little-endian bytes. */
export function float32ToBytes(values: Float32Array): Uint8Array {
	if (IS_LITTLE_ENDIAN) return memoryOf(values).slice();
	const bytes = new Uint8Array(values.length * 4);
	const view = new DataView(bytes.buffer);
	for (let i = 0; i < values.length; i++) view.setFloat32(4 * i, values[i]!, true);
	return bytes;
}

/** Like {@link float32ToBytes}, but read-only: the result usually shares memory with `values`. */
export function float32AsBytes(values: Float32Array): Uint8Array {
	return IS_LITTLE_ENDIAN ? memoryOf(values) : float32ToBytes(values);
}

/** @throws AlthingError `learning.invalid_bytes` when the length is not a multiple of 4. */
export function float32FromBytes(bytes: Uint8Array): Float32Array {
	const view = viewOf(bytes, 4);
	const values = new Float32Array(bytes.length / 4);
	if (IS_LITTLE_ENDIAN) memoryOf(values).set(bytes);
	else for (let i = 0; i < values.length; i++) values[i] = view.getFloat32(4 * i, true);
	return values;
}

/**
 * Like {@link float32FromBytes}, but shares memory with `bytes` where possible.
 * @throws AlthingError `learning.invalid_bytes` if the length is not a multiple of 4
 */
export function float32InBytes(bytes: Uint8Array): Float32Array {
	const { buffer, byteOffset, length } = bytes;
	if (!IS_LITTLE_ENDIAN || byteOffset % 4 !== 0 || length % 4 !== 0) return float32FromBytes(bytes);
	return new Float32Array(buffer, byteOffset, length / 4);
}

/** Encodes each value as 8 little-endian bytes. */
export function float64ToBytes(values: Float64Array): Uint8Array {
	if (IS_LITTLE_ENDIAN) return memoryOf(values).slice();
	const bytes = new Uint8Array(values.length * 8);
	const view = new DataView(bytes.buffer);
	for (let i = 0; i < values.length; i++) view.setFloat64(8 * i, values[i]!, true);
	return bytes;
}

/** @throws AlthingError `learning.invalid_bytes` when the length is not a multiple of 8. */
export function float64FromBytes(bytes: Uint8Array): Float64Array {
	const view = viewOf(bytes, 8);
	const values = new Float64Array(bytes.length / 8);
	if (IS_LITTLE_ENDIAN) memoryOf(values).set(bytes);
	else for (let i = 0; i < values.length; i++) values[i] = view.getFloat64(8 * i, true);
	return values;
}

function memoryOf({ buffer, byteOffset, byteLength }: Float32Array | Float64Array): Uint8Array {
	return new Uint8Array(buffer, byteOffset, byteLength);
}

function viewOf(bytes: Uint8Array, elementBytes: number): DataView {
	if (bytes.length % elementBytes !== 0) {
		throw new AlthingError(
			"learning.invalid_bytes",
			`${bytes.length} bytes is not a whole number of ${elementBytes}-byte values. The vector is truncated or damaged.`,
			{ sizeBytes: bytes.length, elementBytes },
		);
	}
	return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
