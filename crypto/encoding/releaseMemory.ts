/**
 * Frees a large array's memory immediately. The array must not be used afterward. Without this, every 64 MiB
 * would trigger a full garbage collection, and later allocations would need fresh pages from the system,
 * which cost more to obtain than to fill.
 */
export function releaseMemory(array: Uint8Array | Uint32Array | BigUint64Array): void {
	// Node's small buffers share a pool, which must not be freed.
	if (array.byteLength === array.buffer.byteLength) releaseBuffer(array);
}

/** Frees the array's entire underlying buffer, even if the array covers only part of it. */
export function releaseBuffer({ buffer }: ArrayBufferView): void {
	if (buffer instanceof ArrayBuffer && !buffer.detached) buffer.transfer(0);
}
