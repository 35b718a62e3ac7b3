/**
 * Encodes floating-point vectors as little-endian bytes, the only form in which they are hashed, stored and
 * exported. That is also the byte order of every supported processor.
 */

import { viewBytes } from "../../crypto/encoding/byteParts.ts";
import { AlthingError } from "../../crypto/error.ts";

/** Encodes each value as 4 little-endian bytes. */
export function float32ToBytes(values: Float32Array): Uint8Array {
	return viewBytes(values).slice();
}

/** Like {@link float32ToBytes}, but read-only: the result shares memory with `values`. */
export function float32AsBytes(values: Float32Array): Uint8Array {
	return viewBytes(values);
}

/** @throws AlthingError `learning.invalid_bytes` when the length is not a multiple of 4. */
export function float32FromBytes(bytes: Uint8Array): Float32Array {
	return new Float32Array(copyValues(bytes, 4));
}

/**
 * Like {@link float32FromBytes}, but shares memory with `bytes` where possible.
 * @throws AlthingError `learning.invalid_bytes` if the length is not a multiple of 4
 */
export function float32InBytes(bytes: Uint8Array): Float32Array {
	const { buffer, byteOffset, length } = bytes;
	if (byteOffset % 4 !== 0 || length % 4 !== 0) return float32FromBytes(bytes);
	return new Float32Array(buffer, byteOffset, length / 4);
}

/** Encodes each value as 8 little-endian bytes. */
export function float64ToBytes(values: Float64Array): Uint8Array {
	return viewBytes(values).slice();
}

/** @throws AlthingError `learning.invalid_bytes` when the length is not a multiple of 8. */
export function float64FromBytes(bytes: Uint8Array): Float64Array {
	return new Float64Array(copyValues(bytes, 8));
}

function copyValues(bytes: Uint8Array, elementBytes: number): ArrayBuffer {
	if (bytes.length % elementBytes !== 0) {
		throw new AlthingError(
			"learning.invalid_bytes",
			`${bytes.length} bytes is not a whole number of ${elementBytes}-byte values. The vector is truncated or damaged.`,
			{ sizeBytes: bytes.length, elementBytes },
		);
	}
	return new Uint8Array(bytes).buffer;
}
