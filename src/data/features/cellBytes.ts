/** A cell as the UTF-8 bytes in [start, end). */
export interface CellBytes {
	readonly bytes: Buffer;
	/** Of the same bytes, to read four at a time. */
	readonly view: DataView;
	readonly start: number;
	readonly end: number;
}

export function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
	return new DataView(buffer, byteOffset, length);
}
