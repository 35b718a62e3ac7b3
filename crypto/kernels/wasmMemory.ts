/** The memory of a kernel whose caller chooses the layout. */

export interface WasmMemory {
	readonly buffer: ArrayBuffer;
	grow(pages: number): number;
}

const PAGE_BYTES = 65_536;

/** Returns the memory's buffer, with at least this size. If it has to grow, all earlier views of it become empty. */
export function growMemory(memory: WasmMemory, sizeBytes: number): ArrayBuffer {
	const missingBytes = sizeBytes - memory.buffer.byteLength;
	if (missingBytes > 0) memory.grow(Math.ceil(missingBytes / PAGE_BYTES));
	return memory.buffer;
}
