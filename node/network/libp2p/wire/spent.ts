/**
 * Frees the buffers that a payload's bytes have passed through. V8 collects the whole heap for every few dozen megabytes of
 * them, which would cost more than encryption and hashing together.
 */
import { releaseBuffer } from "#crypto/encoding/releaseMemory.ts";
import { collectYoungGarbage } from "#node/workers/collectGarbage.ts";

/** Smaller buffers are not worth the call, and Node.js takes them from a shared pool. */
const LEAST_BYTES = 8 * 1024;

/** The socket and Noise leave about two copies of each received byte, which only a collection can free. */
const BYTES_PER_COLLECTION = 4 * 2 ** 20;
let uncollectedBytes = 0;

/** Counts received bytes, so that their copies do not pile up. V8 would wait until enough small objects have been made. */
export function countReceived(sizeBytes: number): void {
	uncollectedBytes += sizeBytes;
	if (uncollectedBytes < BYTES_PER_COLLECTION) return;
	uncollectedBytes = 0;
	setImmediate(collectYoungGarbage);
}

/**
 * Frees bytes that nothing will read again, unless their buffer holds anything else.
 * @param headerBytes how many bytes before them are spent too
 */
export function releaseSpent(bytes: Uint8Array, headerBytes = 0): void {
	if (bytes.length <= LEAST_BYTES || bytes.byteOffset > headerBytes) return;
	if (bytes.byteOffset + bytes.length === bytes.buffer.byteLength) releaseBuffer(bytes);
}
