/**
 * Gives the memory of a large array back at once; nothing may use the array any more. Left to the garbage collector,
 * each 64 MiB would have it go through the whole heap, and what is allocated next would be new pages of the system,
 * which cost more than filling them does.
 */
export function releaseMemory(array: Uint8Array | Uint32Array | BigUint64Array): void {
	// Small buffers of Node share one array, which stays.
	if (array.byteLength === array.buffer.byteLength) releaseBuffer(array);
}

/** The same for all that lies in the memory of an array, which may be a part of it. */
export function releaseBuffer({ buffer }: ArrayBufferView): void {
	if (buffer instanceof ArrayBuffer) buffer.transfer(0);
}
